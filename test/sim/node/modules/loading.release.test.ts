import { readdirSync, readFileSync } from 'node:fs'
import type { Profiler } from 'node:inspector'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { output, Project } from '../../../package/packed.ts'
import { ROOT } from '../../../repository.ts'
import { answersNode } from '../hosts.ts'
import { CASES } from './cases.ts'

answersNode()

/** Writes the files, runs the first on two hosts, and returns what each printed. */
async function simulate(project: Project, files: Record<string, string>, main = Object.keys(files)[0] ?? '') {
  for (const [path, text] of Object.entries(files)) project.write(path, text)
  const entry = join(project.folder, main)
  await using sim = new Simulation({
    seed: 1,
    members: 2,
    program: (name) => ({ entry, env: { NAME: name }, argv: [name] }),
  })
  await sim.run(2000)
  return ['m0', 'm1'].map((name) => sim.process(name).stdout)
}

it.each(Object.entries(CASES))('each host prints what Node prints: %s', async (_, files) => {
  using project = new Project()
  const simulated = await simulate(project, files)
  const real = await output(project.folder, process.execPath, ...Object.keys(files).slice(0, 1))
  expect(real).not.toBe('')
  expect(simulated).toEqual([real, real])
})

it('named imports of node:process belong to the host', async () => {
  using project = new Project()
  const main = `import { env, argv, pid, exit } from 'node:process'
    console.log(env.NAME, argv[2], pid === process.pid, import.meta.main); exit(0); console.log('unreachable')`
  expect(await simulate(project, { 'main.mjs': main })).toEqual(['m0 m0 true true\n', 'm1 m1 true true\n'])
})

it('rollcall is the running copy, however it is reached', async () => {
  using project = new Project()
  const files = {
    'main.cjs': `console.log(require('rollcall').Cluster === require(${JSON.stringify(join(ROOT, 'src/index.ts'))}).Cluster)`,
    'node_modules/rollcall/package.json': '{ "name": "rollcall", "exports": "./dist/src/index.js" }',
    'node_modules/rollcall/dist/src/index.js': 'throw new Error()',
  }
  expect(await simulate(project, files)).toEqual(['true\n', 'true\n'])
})

it('a rewritten file is read again', async () => {
  using project = new Project()
  for (const value of [1, 22])
    expect(await simulate(project, { 'main.mjs': `console.log(${value})` })).toContain(`${value}\n`)
})

it('TypeScript runs without a compiler', async () => {
  using project = new Project()
  const printed = await simulate(project, { 'main.mts': 'export const n: number = 1; console.log(n)' })
  expect(printed).toEqual(['1\n', '1\n'])
})

it.each([
  ['a missing entry', {}, /main\.mjs/],
  ['a syntax error', { 'main.mjs': `import {\n} from 'node:fs'\nlet = = 1` }, /main\.mjs:3/],
  ['a malformed import', { 'main.mjs': `\nimport { a b } from 'node:fs'` }, /Unexpected token 'b'.*main\.mjs:2/],
  ['a missing package', { 'main.mjs': `import 'absent'` }, /Cannot find package 'absent' imported from .*main\.mjs/],
])('%s fails the run and names the file', async (_, files, message) => {
  using project = new Project()
  await expect(simulate(project, files, 'main.mjs')).rejects.toThrow(message)
})

it.each(['mjs', 'cjs'])('stacks follow the source map of an .%s file', async (extension) => {
  using project = new Project()
  const files = {
    [`out/main.${extension}`]: `console.log(new Error().stack.split('\\n')[1])\n//# sourceMappingURL=main.map`,
    'out/main.map': JSON.stringify({ version: 3, sources: ['../src/main.ts'], names: [], mappings: 'AAAA,YAyCE,IACA' }),
  }
  expect(await simulate(project, files)).toContainEqual(expect.stringContaining(`${project.folder}/src/main.ts:42:3`))
})

it.each([
  ['mjs', "import { ok } from 'node:assert'; export default () => ok(0)"],
  ['cjs', "const { ok } = require('node:assert'); exports.a = () => import('node:os')"],
])('V8 coverage of an .%s file has the ranges that Node gives it', async (extension, head) => {
  using project = new Project()
  const entry = `main.${extension}`
  project.write(
    entry,
    `${head}\nfunction used(n) { ok(1); if (n) { ok(2) } else { ok(3) } }\nfunction never() { ok(4) }\nused(0)\n`,
  )
  const dist = (path: string): string => pathToFileURL(join(ROOT, 'dist/sim', path)).href
  project.write(
    'simulate.mjs',
    `import '${dist('node/index.js')}'
    import { Simulation } from '${dist('index.js')}'
    await new Simulation({ seed: 1, members: 1, program: () => ({ entry: '${entry}' }) }).run(10)`,
  )
  async function ranges(file: string) {
    const directory = join(project.folder, `coverage-${file}`)
    await output(project.folder, 'env', `NODE_V8_COVERAGE=${directory}`, process.execPath, file)
    return readdirSync(directory)
      .flatMap((name): Profiler.ScriptCoverage[] => JSON.parse(readFileSync(join(directory, name), 'utf8')).result)
      .filter(({ url }) => url.endsWith(entry))
      .flatMap(({ functions }) => functions.map((each) => each.ranges))
  }
  const real = await ranges(entry)
  expect(real).toHaveLength(4)
  expect(await ranges('simulate.mjs')).toEqual(real)
})
