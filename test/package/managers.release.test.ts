/** The manual's install commands with the current package managers, in a project that has the current test tools. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { blocksIn, expectTwoTerminals } from '../readme/programs.ts'
import { read } from '../repository.ts'
import { LIMIT_MS, output, pack, Project } from './packed.ts'
import { CURRENT, pathWithManagers } from './pinned-tools.ts'
import { TYPED_SCENARIOS, USE_OF_ARBITRARIES } from './programs.ts'

vi.setConfig({ testTimeout: LIMIT_MS, hookTimeout: 3 * LIMIT_MS })

const readme = read('README.md')
const manual = readme + read('src/docs/deployment.md')
const { 'fast-check': fastCheck, vitest, vite, typescript } = CURRENT
const FILES = {
  'package.json': JSON.stringify({
    name: 'service',
    private: true,
    devDependencies: { 'fast-check': fastCheck, vitest, vite, typescript, '@types/node': CURRENT['@types/node'] },
  }),
  'member.mjs': blocksIn(readme).find(({ text }) => text.includes('process.argv')).text,
  'scenarios.mts': TYPED_SCENARIOS,
  'arbitraries.mjs': USE_OF_ARBITRARIES,
  'manual.mts': read('examples/guide/fast-check.ts'),
  'a.test.mjs': "import { it } from 'vitest'\nit('generates', () => import('./arbitraries.mjs'), 120_000)",
}

describe.runIf(process.platform === 'linux')('With the current tools', () => {
  const parent = new Project()
  let environment = []

  beforeAll(async () => {
    mkdirSync(join(parent.folder, 'rollcall'))
    await pack(join(parent.folder, 'rollcall'))
    // Yarn does not read npm's settings.
    const registry = (await output(parent.folder, 'npm', 'config', 'get', 'registry')).trim()
    environment = [await pathWithManagers(), `YARN_NPM_REGISTRY_SERVER=${registry}`]
  })
  afterAll(() => parent[Symbol.dispose]())

  /** Installs into a new folder beside the tarball, and returns a shell there. */
  async function installed(name, manager, files) {
    for (const [path, text] of Object.entries(files)) parent.write(`${name}/${path}`, text)
    const shell = (script) => output(join(parent.folder, name), 'env', ...environment, 'sh', '-ec', script)
    const [command] = new RegExp(`\\b${manager} (?:add|install) [^\\n\`]*\\.tgz`).exec(manual)
    await shell(`unset CI; ${command}`)
    return shell
  }

  describe.each([
    { manager: 'npm', later: 'npm ci', files: {} },
    { manager: 'pnpm', later: 'pnpm install --frozen-lockfile', files: {} },
    {
      manager: 'yarn',
      later: 'yarn install --immutable',
      files: { 'yarn.lock': '', '.yarnrc.yml': 'nodeLinker: node-modules' },
    },
    { manager: 'bun', later: 'bun install --frozen-lockfile', files: {} },
  ])('$manager installs the tarball, and again in CI:', ({ manager, later, files }) => {
    let shell
    beforeAll(async () => {
      shell = await installed(manager, manager, { ...FILES, ...files })
      await shell(`rm -r node_modules; CI=true ${later}`)
    })

    it("the README's two members join and leave", async () => {
      await expectTwoTerminals(readme, join(parent.folder, manager, 'member.mjs'))
    })

    it('the types compile', async () => {
      const flags = '--ignoreConfig --noEmit --strict --module nodenext --types node'
      expect(await shell(`node_modules/.bin/tsc ${flags} scenarios.mts`)).toBe('')
    })

    it('the arbitraries work in Vitest', async () => {
      expect(await shell('NO_COLOR=1 node_modules/.bin/vitest run')).toContain('1 passed')
    })

    it("the manual's fast-check example passes", async () => {
      expect(await shell('node --test-reporter=tap manual.mts')).toContain('# pass 1\n')
    })
  })

  it("Yarn's default linker, which makes no node_modules, loads the library and the arbitraries", async () => {
    const manifest = JSON.stringify({ devDependencies: { 'fast-check': fastCheck } })
    const shell = await installed('pnp', 'yarn', { ...FILES, 'package.json': manifest, 'yarn.lock': '' })
    expect(await shell('test ! -e node_modules; yarn node arbitraries.mjs')).toBe('')
  })
})
