/** Both ways to install, from an unbuilt repository into an empty folder. npm fetches the dependencies itself. */
import { cpSync, existsSync, readFileSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { IS_FULL, sample } from '../full.ts'
import { HAS_SIGNALS } from '../platform.ts'
import { blocksIn, expectTwoTerminals } from '../readme/programs.ts'
import { read, repositoryFiles, ROOT } from '../repository.ts'
import { LIMIT_MS, output, Project, run } from './packed.ts'
import { pathWithManagers } from './pinned-tools.ts'
import { LIFE_IN_ESM, LIFE_OF_ONE } from './programs.ts'

vi.setConfig({ testTimeout: LIMIT_MS, hookTimeout: 2 * LIMIT_MS })

const readme = readFileSync(join(ROOT, 'README.md'), 'utf8')
const clone = new Project()
/** For the further installs from git. It has the same hook, but its build copies this checkout's, unless the run is full. */
const prebuilt = new Project()

const npm = (folder, ...words) => output(folder, 'npm', ...words, '--prefer-offline', '--no-audit', '--no-fund')

/** The README's program that contains `text`, and the block that follows it. */
function example(text) {
  const blocks = blocksIn(readme)
  const index = blocks.findIndex((block) => block.language === 'js' && block.text.includes(text))
  if (index === -1) throw new Error(`README.md has no program that contains ${text}`)
  return { program: blocks[index].text, printed: blocks[index + 1]?.text }
}

/** A repository of its own, so that uncommitted changes are tested too and no build touches the dist/ of other tests. */
async function snapshot(project, scripts = {}) {
  for (const path of repositoryFiles()) cpSync(join(ROOT, path), join(project.folder, path))
  const manifest = JSON.parse(read('package.json'))
  project.write('package.json', JSON.stringify({ ...manifest, scripts: { ...manifest.scripts, ...scripts } }))
  const settings = ['user.name=test', 'user.email=test@example.invalid', 'commit.gpgsign=false']
  for (const words of [['init'], ['add', '.'], ['commit', '--quiet', '--message', 'Snapshot']]) {
    await output(project.folder, 'git', ...settings.flatMap((setting) => ['-c', setting]), ...words)
  }
}

beforeAll(async () => {
  await snapshot(clone)
  const copyBuild = `mkdir -p dist && cp -R '${ROOT}dist/src' '${ROOT}dist/sim' dist && true`
  await snapshot(prebuilt, IS_FULL ? {} : { build: copyBuild })
})

afterAll(() => [clone, prebuilt].forEach((project) => project[Symbol.dispose]()))

async function tarball() {
  await npm(clone.folder, 'ci', '--ignore-scripts')
  const printed = await npm(clone.folder, 'pack', '--silent')
  return join(clone.folder, printed.trim())
}

describe.each([
  ['a git URL', async () => `git+${pathToFileURL(clone.folder).href}`],
  ['the tarball', tarball],
])('Installed from %s', (_title, source) => {
  const project = new Project()
  beforeAll(async () => {
    await npm(project.folder, 'install', await source())
  })
  afterAll(() => project[Symbol.dispose]())

  it.runIf(HAS_SIGNALS)("the README's two members find each other", async () => {
    project.write('member.mjs', example('process.argv').program)
    await expectTwoTerminals(readme, join(project.folder, 'member.mjs'))
  })

  it("the README's partition simulation prints what the README shows", async () => {
    const { program, printed } = example('.partition(')
    project.write('partition.mjs', program)
    expect((await output(project.folder, process.execPath, 'partition.mjs')).trimEnd()).toBe(printed)
  })

  it.each(['rollcall', 'rollcall-sim'])('the command %s runs', async (command) => {
    expect(await output(project.folder, join(project.folder, 'node_modules/.bin', command), '--help')).toContain(
      command,
    )
  })

  it('stack traces lead to the TypeScript sources', async () => {
    project.write('mistake.mjs', "import { Cluster } from 'rollcall'\nnew Cluster({ port: -1 })")
    const { errors } = await run(project.folder, process.execPath, '--enable-source-maps', 'mistake.mjs')
    expect(errors).toMatch(/node_modules.rollcall.src.\S+\.ts:\d+/)
  })
})

describe.runIf(process.platform === 'linux')("The manual's command for a git URL", () => {
  const blocks = blocksIn(read('src/docs/reference/git-install.md')).filter(({ text }) => text.includes('git+file:'))
  const shell = async (project, script) =>
    output(
      project.folder,
      'env',
      await pathWithManagers(),
      'sh',
      '-ec',
      script.replace('../rollcall', `../${basename(prebuilt.folder)}`),
    )

  const managers = [
    ['pnpm add', 'pnpm install --frozen-lockfile'],
    ['npm install', 'echo allow-git=root > .npmrc; npm ci'],
  ]

  it.each(sample(managers))(
    'works with the current %s, and so does a later install in CI',
    { timeout: 3 * LIMIT_MS },
    async (command, later) => {
      using project = new Project()
      await shell(project, blocks.find(({ text }) => text.includes(command)).text)
      await shell(project, `rm -r node_modules; export CI=true; ${later}`)
      project.write('member.mjs', example('process.argv').program)
      await expectTwoTerminals(readme, join(project.folder, 'member.mjs'))
    },
  )

  it('needs its flag for npm', async () => {
    using project = new Project()
    await expect(shell(project, 'npm install "git+file://$PWD/../rollcall"')).rejects.toThrow('EALLOWGIT')
  })
})

it('pnpm 10 installs a git URL with the flag that the manual names', async () => {
  using project = new Project()
  const commit = await output(prebuilt.folder, 'git', 'rev-parse', 'HEAD')
  const url = `git+${pathToFileURL(prebuilt.folder).href}#${commit.trim()}`
  const flags = [`--allow-build=rollcall@${url}`, '--store-dir=store']
  await output(project.folder, 'npx', '--yes', 'pnpm@10.34.10', 'add', ...flags, url)
  expect(await project.program('life.mjs', LIFE_IN_ESM)).toEqual(LIFE_OF_ONE)
})

describe('The prepare hook', () => {
  /** A built package with this hook, whose build only leaves a marker file. */
  function builtPackage() {
    const project = new Project()
    const { prepare } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')).scripts
    const scripts = { prepare, build: 'echo > rebuilt' }
    project.write('package.json', JSON.stringify({ name: 'built', version: '1.0.0', scripts }))
    project.write('dist/src/index.js', '')
    cpSync(join(ROOT, '.ci'), join(project.folder, '.ci'), { recursive: true })
    return project
  }

  it.each([
    ['pack', true],
    ['pack --ignore-scripts', false],
    ['run prepare --ignore-scripts', false],
  ])('in `npm %s` replaces an existing build: %s', async (command, rebuilds) => {
    using project = builtPackage()
    project.link('typescript')
    await npm(project.folder, ...command.split(' '))
    expect(existsSync(join(project.folder, 'rebuilt'))).toBe(rebuilds)
  })

  it('refuses to pack with neither a build nor a compiler', async () => {
    using project = builtPackage()
    rmSync(join(project.folder, 'dist'), { recursive: true })
    await expect(npm(project.folder, 'pack')).rejects.toThrow('npm ci --include=dev')
  })
})
