/** A property module in TypeScript, in projects that `tsc --init` has made, with the real compilers from the npm registry. */
import { mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ROOT } from '../repository.ts'
import { LIMIT_MS, output, Project, run } from './packed.ts'
import { current } from './pinned-tools.ts'

const tools = new Project()

beforeAll(async () => {
  const flags = ['--prefer-offline', '--ignore-scripts', '--no-audit', '--no-fund']
  await output(tools.folder, 'npm', 'install', ...flags, current('tsx'), 'typescript@5.9.3')
}, LIMIT_MS)

afterAll(() => tools[Symbol.dispose]())

const SEARCH = `import { checkProperty } from 'rollcall/sim'
const { runs } = await checkProperty(new URL('store.sim.ts', import.meta.url), { workers: 2 })
console.log(runs, 'runs')`

const SMALL = "members: 2, runs: 2, faults: ['crash']"

/** Each run also checks what the module sees, in whichever thread it is. */
const STORE = {
  'store.sim.ts': `import 'rollcall/sim/node'
    import assert from 'node:assert'
    import { Simulation } from 'rollcall/sim'
    import { redis } from 'rollcall/sim/backends'
    import './settings.js'
    import { setting } from 'modern'
    import { legacy } from 'legacy'
    import { type Store, store } from './store.js'
    assert.deepEqual([typeof redis, setting, legacy], ['function', 'set first', 1])
    const isRight = (one: Store) => one.limit === 3 && one.pid !== process.pid
    export default { ${SMALL}, service: store,
      finally: { right: (sim: Simulation<Store>) => sim instanceof Simulation && [...sim.services.values()].every(isRight) } }`,
  'settings.ts': "process.env['SETTING'] = 'set first' as string",
  'store.ts': `import { limit } from './limit.js'
    export interface Store { limit: number, pid: number }
    export const store = (): Store => ({ limit, pid: process.pid })`,
  'limit.ts': 'export const limit: number = 3',
  'node_modules/modern/package.json': '{ "type": "module", "exports": "./index.js" }',
  'node_modules/modern/index.js': 'export const setting = process.env.SETTING',
  'node_modules/legacy/index.js': 'exports.legacy = 1',
}

async function projectWith(files: Record<string, string>, type?: string, compiler?: string): Promise<Project> {
  const project = new Project()
  mkdirSync(join(project.folder, 'node_modules'))
  symlinkSync(ROOT, join(project.folder, 'node_modules/rollcall'))
  if (compiler)
    symlinkSync(join(tools.folder, 'node_modules', compiler), join(project.folder, 'node_modules', compiler))
  await output(project.folder, process.execPath, join(ROOT, 'node_modules/typescript/bin/tsc'), '--init')
  const all = { 'package.json': JSON.stringify({ type }), 'search.mjs': SEARCH, ...files }
  for (const [path, text] of Object.entries(all)) project.write(path, text)
  return project
}

/** On a busy machine, a search prints its progress. */
const PASSED = { code: 0, out: '2 runs\n', errors: expect.stringMatching(/^(?:rollcall: \d+ s, .*\n)*$/) }

describe('A TypeScript property module', { timeout: LIMIT_MS }, () => {
  const search = (project: Project, ...env: string[]) =>
    run(project.folder, 'env', ...env, process.execPath, 'search.mjs')

  it.each(['module', 'commonjs', undefined])('loads through tsx in a package of type %s', async (type) => {
    using project = await projectWith(STORE, type, 'tsx')
    expect(await search(project)).toEqual(PASSED)
  })

  it("loads with NODE_OPTIONS='--import tsx'", async () => {
    using project = await projectWith(STORE, 'module', 'tsx')
    expect(await search(project, 'NODE_OPTIONS=--import tsx')).toEqual(PASSED)
  })

  it('loads through TypeScript 5, with enums, paths, folders and JSON', async () => {
    const files = {
      'tsconfig.json': '{ "compilerOptions": { "paths": { "@/*": ["./lib/*"] } } }',
      'store.sim.ts': `import { Runs } from '@/runs'\nimport { members } from './lib'
        export default { ${SMALL}, members, runs: Runs.Few }`,
      'lib/runs.ts': 'export enum Runs { Few = 2 }',
      'lib/index.ts': "import sizes from './sizes.json'\nexport const members: number = sizes[0]",
      'lib/sizes.json': '[2]',
    }
    using project = await projectWith(files, 'module', 'typescript')
    expect(await search(project)).toEqual(PASSED)
  })

  it.each(['@config', '#lib/config'])('loads with the alias %s, which is no package name', async (alias) => {
    const files = {
      'tsconfig.json': JSON.stringify({ compilerOptions: { paths: { [alias]: ['./config.ts'] } } }),
      'store.sim.ts': `import { members } from '${alias}'\nexport default { ${SMALL}, members }`,
      'config.ts': 'export const members: number = 2',
    }
    using project = await projectWith(files, 'module', 'tsx')
    expect(await search(project)).toEqual(PASSED)
  })

  it('may use import.meta and await in a CommonJS package, and share a file with its program', async () => {
    const files = {
      'store.sim.ts': `import { createMember } from './member.js'
        await createMember().close()
        export default { ${SMALL}, program: () => ({ entry: new URL('main.ts', import.meta.url) }),
          finally: { "this is no program's code": () => createMember().state === 'idle' } }`,
      'member.ts': `import { Cluster } from 'rollcall'
        export const createMember = (): Cluster => new Cluster({ host: '127.0.0.1', port: 0 })`,
      'main.ts': "import './member.js'\nsetInterval(() => {}, 60_000)",
    }
    using project = await projectWith(files, 'commonjs', 'tsx')
    expect(await search(project)).toMatchObject({ code: 0, out: PASSED.out })
  })

  it('may use __dirname in a package without a type', async () => {
    using project = await projectWith(
      { 'store.sim.ts': `__dirname.length\nexport default { ${SMALL} }` },
      undefined,
      'tsx',
    )
    expect(await search(project)).toEqual(PASSED)
  })

  it('needs no compiler', async () => {
    using project = await projectWith(STORE, 'module')
    expect(await search(project)).toMatchObject(PASSED)
  })

  it.each([
    ["import './limit.js'\n\ninterface A {}\nthrow new Error('planted')", /Error: planted\n.*store\.sim\.ts:4:/],
    ["import '@/store'", /Cannot find package '@\/store'[^]*Set paths in tsconfig\.json/],
    ["import './limit.js'\nconst = 1", /store\.sim\.ts:2/],
  ])('says why it cannot load %j', async (code, message) => {
    using project = await projectWith({ ...STORE, 'store.sim.ts': code }, 'module', 'tsx')
    const { errors } = await search(project)
    expect(errors.split('[cause]')[0]).toMatch(message)
  })
})

it('A module that Node can load is the instance that the test has imported', { timeout: LIMIT_MS }, async () => {
  const files = {
    'store.sim.ts': `console.log('loaded' as string)\nexport default { ${SMALL} }`,
    'search.mjs': `import './store.sim.ts'\n${SEARCH}`,
  }
  using project = await projectWith(files, 'module', 'tsx')
  expect(await output(project.folder, process.execPath, 'search.mjs')).toBe('loaded\n2 runs\n')
})
