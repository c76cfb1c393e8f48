/** The simulator with the real test runners, TypeScript compilers and coverage tool, which come from the npm registry. */
import { cpSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ROOT } from '../repository.ts'
import { LIMIT_MS, output, Project, run } from './packed.ts'
import { current } from './pinned-tools.ts'

const tools = new Project()
const tool = (path: string): string => join(tools.folder, 'node_modules', path)

beforeAll(async () => {
  const packages = ['jest@30.5.2', current('tsx'), 'typescript@5.9.3', 'c8@12.0.0']
  await output(
    tools.folder,
    'npm',
    'install',
    '--prefer-offline',
    '--ignore-scripts',
    '--no-audit',
    '--no-fund',
    ...packages,
  )
}, LIMIT_MS)

afterAll(() => tools[Symbol.dispose]())

/** It resolves only the built rollcall and the named tools, but not their dependencies, as under pnpm. */
function projectWith(files: Record<string, string>, ...names: string[]): Project {
  const project = new Project()
  for (const [path, text] of Object.entries(files)) project.write(path, text)
  mkdirSync(join(project.folder, 'node_modules'), { recursive: true })
  symlinkSync(ROOT, join(project.folder, 'node_modules/rollcall'))
  for (const name of names) symlinkSync(tool(name), join(project.folder, 'node_modules', name))
  return project
}

const node = (project: Project, ...args: string[]): Promise<string> => output(project.folder, process.execPath, ...args)

const simulating = (entry: string): string => `import 'rollcall/sim/node'
  import { Simulation } from 'rollcall/sim'
  const sim = new Simulation({ seed: 1, members: 2, program: () => ({ entry: '${entry}' }) })
  await sim.run(100)
  process.stdout.write(sim.process('m1').stdout)`

describe('Test runners', () => {
  const test = (name: string, fake: string, restore: string): string => `it('observes', async () => {
    const { observe } = await import('./observe.mjs')
    await observe('${name}.json', { fake: () => ${fake}, restore: () => ${restore} })
  }${name === 'node' ? '' : `, ${LIMIT_MS}`})`
  const jestTest = (name: string): string => test(name, 'jest.useFakeTimers()', 'jest.useRealTimers()')

  it(
    'give programs and services the same runs, and the same verdicts on properties',
    async () => {
      using project = projectWith({
        'package.json': JSON.stringify({ jest: { transform: {}, testMatch: ['**/*.jest.?js'] } }),
        'node.mjs': `import { it, mock } from 'node:test'\n${test('node', 'mock.timers.enable()', 'mock.timers.reset()')}`,
        'a.test.mjs': test('vitest', 'vi.useFakeTimers()', 'vi.useRealTimers()'),
        'a.jest.mjs': `import { jest } from '@jest/globals'\nimport './observe.mjs'\n${jestTest('jest-esm')}`,
        'dom.jest.cjs': `globalThis.document = {}
        it('refuses', () => expect(import('rollcall/sim/node')).rejects.toThrow('@jest-environment node'))`,
        'b.jest.cjs': jestTest('jest-commonjs'),
      })
      cpSync(join(ROOT, 'test/package/runners'), project.folder, { recursive: true })
      const [, , jest] = await Promise.all([
        node(project, '--test', 'node.mjs'),
        node(project, join(ROOT, 'node_modules/vitest/vitest.mjs'), 'run', '--globals'),
        // In one process, so that the second file meets the patches of the first.
        run(project.folder, process.execPath, '--experimental-vm-modules', tool('jest/bin/jest.js'), '--runInBand'),
      ])
      expect(jest.code, jest.errors).toBe(0)
      expect(jest.errors).not.toContain('Do not start tracers')

      const seenBy = (name: string) => JSON.parse(readFileSync(join(project.folder, `${name}.json`), 'utf8'))
      const verdicts = { passing: 'passed', failing: expect.stringContaining('every fetch succeeds') }
      expect(seenBy('node')).toMatchObject({
        program: { stdout: expect.stringMatching(/^{ NAME: 'm1' } 1767225600000 [^]*message { from: 'm0' }/) },
        programProperties: verdicts,
        serviceProperties: verdicts,
        moduleProperty: [[true, 'PROPERTY_FAILED', 'm1 is down', expect.any(String)], seenBy('node').moduleProperty[0]],
        besideModule: { searches: ['passed', 'passed'], directCall: expect.stringContaining('outside its host') },
        rejection: expect.stringContaining('lost'),
        fakeTimers: expect.stringContaining('cannot work with fake timers'),
      })
      for (const name of ['vitest', 'jest-esm', 'jest-commonjs']) expect(seenBy(name), name).toEqual(seenBy('node'))
    },
    LIMIT_MS,
  )

  it(
    'search a TypeScript module on workers',
    async () => {
      const body = `import { checkProperty } from 'rollcall/sim'
      it('searches', async () => {
        const { runs } = await checkProperty(new URL('./property.sim.ts', import.meta.url), { workers: 2 })
        if (runs !== 2) throw new Error(runs + ' runs')
      }`
      using project = projectWith({
        'package.json': JSON.stringify({ type: 'module', jest: { transform: {}, testMatch: ['**/*.jest.js'] } }),
        'property.sim.ts': 'const runs: number = 2\nexport default { members: 2, runs }',
        'node.js': `import { it } from 'node:test'\n${body})`,
        'a.test.js': `${body}, ${LIMIT_MS})`,
        'a.jest.js': `${body}, ${LIMIT_MS})`,
      })
      const runners = [
        ['--test', 'node.js'],
        [join(ROOT, 'node_modules/vitest/vitest.mjs'), 'run', '--globals'],
        ['--experimental-vm-modules', tool('jest/bin/jest.js')],
      ]
      for (const args of runners)
        expect(await run(project.folder, process.execPath, ...args)).toMatchObject({ code: 0 })
    },
    LIMIT_MS,
  )
})

describe('Under Jest', () => {
  /** Runs the files of test/package/jest that match, in one process. Only the tests with FAILS in their title may fail. */
  async function failuresOf(files: string): Promise<{ failures: string[]; out: string }> {
    const jest = { transform: {}, testRegex: files, testSequencer: './sequencer.cjs', testTimeout: LIMIT_MS }
    const next = "import { isUnaffected } from './timeouts.mjs'\nisUnaffected()"
    using project = projectWith({
      'package.json': JSON.stringify({ jest }),
      ...Object.fromEntries([2, 4, 6].map((position) => [`${position}-next.jest.mjs`, next])),
    })
    cpSync(join(ROOT, 'test/package/jest'), project.folder, { recursive: true })
    const flags = ['--runInBand', '--json', '--outputFile=results.json']
    const { code, out, errors } = await run(
      project.folder,
      process.execPath,
      '--experimental-vm-modules',
      tool('jest/bin/jest.js'),
      ...flags,
    )
    expect(code, errors).toBe(1)
    const results = JSON.parse(readFileSync(join(project.folder, 'results.json'), 'utf8'))
    const tests = results.testResults.flatMap(({ assertionResults }) => assertionResults)
    expect(results.numRuntimeErrorTestSuites, errors).toBe(0)
    expect(tests.filter(({ title, status }) => title.startsWith('FAILS') !== (status === 'failed'))).toEqual([])
    return { failures: tests.flatMap(({ failureMessages }) => failureMessages.slice(0, 1)), out }
  }

  it(
    'simulations that overlap a search keep their errors and their isolation',
    async () => {
      expect(await failuresOf('overlap.jest')).toEqual({
        failures: [expect.stringContaining('a bug between runs')],
        out: expect.stringContaining('the search passed'),
      })
    },
    LIMIT_MS,
  )

  it(
    'a run or a search that has timed out does not affect the next file',
    async () => {
      const pair = [expect.stringContaining('Exceeded timeout'), expect.stringContaining('its own error')]
      expect((await failuresOf('\\d-\\w+.jest')).failures).toEqual([...pair, ...pair, ...pair])
    },
    LIMIT_MS,
  )
})

const TYPESCRIPT = {
  'base.json': '{ "compilerOptions": { "experimentalDecorators": true, "paths": { "@/*": ["./lib/*"] } } }',
  'tsconfig.json': '{ "extends": "./base", /* comment */ "compilerOptions": { "jsx": "react", "jsxFactory": "h", }, }',
  'main.ts': `import { State, type Unused } from './state.js'
    import view from './view'
    import { fail } from './lib'
    import { modern } from '@/modern.mjs'
    import legacy from './legacy.cjs'
    import data from './data.json'
    const logged = (_: object, key: string) => console.log('decorated', key)
    class Job { constructor(readonly state: State) {} @logged run() {} }
    console.log(new Job(State.Ready).state, view, modern, legacy, data)
    try { fail() } catch (error) { console.log(/index\\.ts:\\d+/.exec(error.stack)?.[0]) }`,
  'state.ts': 'export enum State { Ready = "ready" }\nexport type Unused = 1',
  'view.tsx': 'const h = (tag: string) => tag\nexport default <p />',
  'lib/index.ts': 'interface A {\n  a: 1\n}\n\nexport function fail(): never {\n  throw new Error()\n}',
  'lib/modern.mts': 'export const modern: string = typeof import.meta.url',
  'legacy.cts': 'export = typeof __dirname',
  'data.json': '[1]',
  'simulate.mjs': simulating('main.ts'),
}

describe.concurrent('A TypeScript project', () => {
  const cases = ['tsx', 'typescript'].flatMap((compiler) =>
    ['module', undefined].map((type) => [compiler, type] as const),
  )

  it.each(cases)(
    'runs through %s with type %s',
    async (compiler, type) => {
      using project = projectWith({ ...TYPESCRIPT, 'package.json': JSON.stringify({ type }) }, compiler)
      expect(await node(project, 'simulate.mjs')).toBe('decorated run\nready p string string [ 1 ]\nindex.ts:6\n')
    },
    LIMIT_MS,
  )

  it.each(['tsx', 'typescript'])(
    'may use import.meta and top-level await without a type, through %s',
    async (compiler) => {
      const files = {
        'main.ts': "import value from './lib'\nimport './meta'\nconsole.log(await value)",
        'lib.ts': 'export default 1 as number',
        'meta.ts': 'console.log(typeof import.meta.url)',
      }
      using project = projectWith({ ...files, 'simulate.mjs': simulating('main.ts') }, compiler)
      expect(await node(project, 'simulate.mjs')).toBe('string\n1\n')
    },
    LIMIT_MS,
  )

  it(
    'is compiled by TypeScript 7, and is told what to install without it',
    async () => {
      using project = projectWith({ 'main.ts': 'enum State { Ready }', 'simulate.mjs': simulating('main.ts') })
      expect((await run(project.folder, process.execPath, 'simulate.mjs')).errors).toContain('install tsx or esbuild')
      project.link('typescript')
      expect(await run(project.folder, process.execPath, 'simulate.mjs')).toMatchObject({ code: 0 })
    },
    LIMIT_MS,
  )

  it(
    'has its uncovered lines reported by c8',
    async () => {
      const main = 'interface A {\n  a: 1\n}\nfunction never(): void {\n  console.log(1)\n}\nconsole.log(never.name)\n'
      using project = projectWith({ 'main.ts': main, 'simulate.mjs': simulating('main.ts') }, 'tsx')
      expect(await node(project, tool('c8/bin/c8.js'), process.execPath, 'simulate.mjs')).toMatch(/main\.ts .*\| 4-6 /)
    },
    LIMIT_MS,
  )
})
