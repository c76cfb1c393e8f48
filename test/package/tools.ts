/**
 * Tries the package with the tools and runtimes that people have: `node dist/test/package/tools.js [WORD]`, after a build. The tools
 * come from the npm registry. In each, two members on 127.0.0.1 find each other, one says something, and they leave. Prints a line
 * for each tool, and ends with 1 if one fails. With a word, only tools whose title has it are tried.
 *
 * What the page "Where it runs" promises is tried here. A new version of a tool is a new number below.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from '../repository.ts'
import { type Ended, pack, Project, run } from './packed.ts'
import { current } from './pinned-tools.ts'

const DONE = 'joined, heard and left'

/** `load` binds `Cluster`. */
const program = (load: string): string => `${load}
async function main() {
  const options = { host: '127.0.0.1', port: 0, keys: ['${Buffer.alloc(32, 7).toString('base64')}'] }
  const one = new Cluster({ ...options, name: 'one', metadata: { http: 8080 } })
  await one.start()
  const two = new Cluster({ ...options, name: 'two', seeds: [one.self.address] })
  const heard = new Promise((resolve) => two.once('message', resolve))
  const { joined } = await two.start()
  if (!joined) throw new Error('not joined')
  await one.waitFor('two', { timeoutMs: 5000 })
  await one.broadcast('hello')
  await heard
  await two.leave()
  await one.waitFor((members) => members.length === 1, { timeoutMs: 5000 })
  if (one.departed()[0]?.reason !== 'left') throw new Error('it failed and did not leave')
  await one.leave()
  console.log('${DONE}')
}
`
const IMPORTED = `${program("import { Cluster } from 'rollcall'")}main()\n`
const REQUIRED = `${program("const { Cluster } = require('rollcall')")}main()\n`
const IMPORTED_LATER = `${program('let Cluster')}import('rollcall').then((rollcall) => { Cluster = rollcall.Cluster; return main() })\n`

/** The tests that the pages show, as JavaScript; Jest has `it` and `expect` without an import. */
const TESTS = readFileSync(join(ROOT, 'dist/examples/testing.js'), 'utf8')
const TESTS_OF_JEST = TESTS.replace(/^import .* from "vitest";.*\n/m, '')

/** An ordinary server on one simulated host, and a client on another, through a partition and a crash: each run is the same. */
const simulated = (load: string, serve: string): string => `import 'rollcall/sim/node'
import { Simulation } from 'rollcall/sim'
${load}
async function once() {
  const statuses = []
  const sim = new Simulation({ seed: 1, members: ['server', 'client'], network: { loss: 0.05 }, service: async ({ name }) => {
    if (name === 'server') ${serve}
    else setInterval(() => fetch('http://server:3000/items', { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"name":"tea"}', signal: AbortSignal.timeout(500) })
      .then((response) => response.json()).then(({ name }) => statuses.push(name), (error) => statuses.push(error.name)), 300)
  } })
  await sim.run(3000)
  sim.partition(['server'])
  await sim.run(2000)
  sim.heal()
  sim.restart('server')
  await sim.run(5000)
  return [...new Set(statuses)].sort().join() + sim.traceHash
}
const [first, second] = [await once(), await once()]
if (first !== second || !/TimeoutError,tea/.test(first)) throw new Error(first + ' ' + second)
console.log('the same twice')
process.exit()
`
const FASTIFY = simulated("import Fastify from 'fastify'", "{ const app = Fastify(); app.post('/items', async ({ body }) => body); await app.listen({ port: 3000, host: '0.0.0.0' }) }")
const EXPRESS = simulated("import express from 'express'", "express().use(express.json()).post('/items', (request, response) => void response.json(request.body)).listen(3000)")

interface Tool {
  readonly title: string
  readonly files: Readonly<Record<string, string>>
  /** Commands, one after the other; each has to succeed. */
  readonly steps: readonly (readonly string[])[]
  /** What the last one prints if all is well. */
  readonly prints?: RegExp
}

const npx = (tool: string, ...words: readonly string[]): readonly string[] => ['npx', '--yes', tool, ...words]
/** Jest leaves ES modules to Node only with this option of Node. */
const jest = (folder: string): readonly string[] =>
  ['npx', '--yes', '--package', 'jest@30.5.2', '--node-options=--experimental-vm-modules', 'jest', '--rootDir', folder]
const here = (...words: readonly string[]): readonly string[] => [process.execPath, ...words]

const threaded = (text: string): string => text.replace('port: 0,', 'port: 0, thread: true,')
/** A late event loop, and a lookup that has to wait for its turn, make a member read the system's settings. */
const delayed = (text: string): string => `const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))
setInterval(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 150), 200).unref()
${text}`
  .replace('[one.self.address]', "['localhost:' + one.self.port]")
  .replace('const two', "globalThis[Symbol.for('rollcall.dns.lastTurn')] = sleep(1000); $&")
  .replace('await one.broadcast', 'await sleep(3000); $&')
const THREAD_FILES = {
  'delayed-thread.mjs': delayed(threaded(IMPORTED)),
  'thread.mjs': threaded(IMPORTED),
  'refused.mjs': threaded(IMPORTED).replace(/main\(\)\n$/, 'main().catch((error) => console.log(error.code, error.message))'),
  'forked.mjs': `import cluster from 'node:cluster'\n${threaded(IMPORTED)}`
    .replace(/main\(\)\n$/, 'if (cluster.isPrimary) cluster.fork(); else main().then(() => process.disconnect())'),
  'jest-thread/package.json': '{}',
  'jest-thread/a.test.js': `${threaded(program('let Cluster'))}it('joins', async () => { ({ Cluster } = await import('rollcall')); await main() }, 60000)`,
}
const bundled = (source: string, out: string, ...flags: readonly string[]): Tool['steps'] =>
  [npx('esbuild@0.28.2', source, '--bundle', '--platform=node', `--outfile=${out}`, ...flags), here(out)]
/** Has no `node_modules`, so a bundle that runs here is complete. */
using deployment = new Project()
const deployed = (path: string): string => join(deployment.folder, path)
const webpack = (source: string, folder: string): Tool['steps'] => [
  ['npx', '--yes', '--package', 'webpack@5.114.6', '--package', 'webpack-cli@8.1.2', 'webpack', 'build', source, '--target', 'node', '--mode', 'production', '--output-path', folder],
  here(join(folder, 'main.js')),
]
/** Deno prompts for a permission only in a terminal, which `script` provides. Each prompt is answered with no. */
const deno = (...words: readonly string[]): readonly string[] => {
  const command = npx(current('deno'), 'run', '--allow-net', '--allow-sys', ...words).join(' ')
  const script = process.platform === 'linux' ? `script -qec '${command}' /dev/null` : `script -q /dev/null ${command}`
  return ['sh', '-c', `while sleep 1 && echo n; do :; done | env -u DENO_NO_PROMPT ${script}`]
}
const DONE_WITHOUT_PROMPT = new RegExp(`^(?![^]*Deno requests)[^]*${DONE}`)
const restricted = (...words: readonly string[]): readonly string[] => here('--permission', '--allow-fs-read=*', '--allow-net', ...words)

const WITH_THREAD: readonly Omit<Tool, 'files'>[] = [
  { title: 'node:cluster', steps: [here('forked.mjs')] },
  { title: 'Bun', steps: [npx(current('bun'), 'thread.mjs')] },
  { title: 'Deno', steps: [deno('thread.mjs')], prints: DONE_WITHOUT_PROMPT },
  { title: 'Deno, with delays', steps: [deno('delayed-thread.mjs')], prints: DONE_WITHOUT_PROMPT },
  { title: 'Jest', steps: [jest('jest-thread')], prints: /1 passed/ },
  { title: 'esbuild, external', steps: bundled('thread.mjs', 'external.mjs', '--format=esm', '--external:rollcall') },
  { title: 'esbuild', steps: bundled('thread.mjs', deployed('esbuild.mjs'), '--format=esm') },
  { title: 'esbuild, to minified CommonJS', steps: bundled('thread.mjs', deployed('esbuild.cjs'), '--minify') },
  { title: 'webpack', steps: webpack('./thread.mjs', deployed('webpack')) },
  { title: 'ncc', steps: [npx('@vercel/ncc@0.45.0', 'build', 'thread.mjs', '--out', deployed('ncc')), here(deployed('ncc/index.mjs'))] },
  {
    title: 'bun build',
    steps: [npx(current('bun'), 'build', 'thread.mjs', '--target=bun', '--outdir', deployed('bun')), npx(current('bun'), '--no-install', deployed('bun/thread.js'))],
  },
  { title: 'permission granted', steps: [restricted('--allow-worker', 'thread.mjs')] },
  { title: 'the error without permission', steps: [restricted('refused.mjs')], prints: /ROLLCALL_THREAD.*--allow-worker/ },
]

const TOOLS: readonly Tool[] = [
  ...WITH_THREAD.map((tool) => ({ ...tool, title: `thread: ${tool.title}`, files: THREAD_FILES })),
  { title: 'Node, import', files: { 'main.mjs': IMPORTED }, steps: [here('main.mjs')] },
  { title: 'Node, require()', files: { 'main.cjs': REQUIRED }, steps: [here('main.cjs')] },
  { title: 'Node, import() in CommonJS', files: { 'later.cjs': IMPORTED_LATER }, steps: [here('later.cjs')] },
  { title: 'Node, TypeScript as it is', files: { 'main.mts': IMPORTED }, steps: [here('main.mts')] },
  { title: 'tsx', files: { 'main.mts': IMPORTED }, steps: [npx(current('tsx'), 'main.mts')] },
  { title: 'tsx, CommonJS', files: { 'main.ts': IMPORTED }, steps: [npx(current('tsx'), 'main.ts')] },
  {
    title: 'TypeScript 5.9, module: commonjs',
    files: { 'old.ts': IMPORTED },
    steps: [
      ['npx', '--yes', '--package', 'typescript@5.9.3', 'tsc', '--strict', '--module', 'commonjs', '--target', 'es2022', '--types', 'node', '--outDir', 'old', 'old.ts'],
      here('old/old.js'),
    ],
  },
  {
    title: 'TypeScript 5.9, module: nodenext',
    files: { 'new.mts': IMPORTED },
    steps: [
      ['npx', '--yes', '--package', 'typescript@5.9.3', 'tsc', '--strict', '--module', 'nodenext', '--target', 'es2022', '--types', 'node', '--outDir', 'new', 'new.mts'],
      here('new/new.mjs'),
    ],
  },
  { title: 'Vitest', files: { 'vitest/cache.test.js': TESTS }, steps: [npx(current('vitest'), 'run', '--dir', 'vitest')], prints: /2 passed/ },
  {
    title: 'Jest',
    files: { 'jest/package.json': '{ "type": "module", "jest": { "transform": {} } }', 'jest/cache.test.js': TESTS_OF_JEST },
    steps: [jest('jest')],
    prints: /2 passed/,
  },
  {
    title: 'Jest, import() in CommonJS',
    files: {
      'jest-import/package.json': '{}',
      'jest-import/cache.test.js': `${program('let Cluster')}it('joins', async () => { ({ Cluster } = await import('rollcall')); await main() })\n`,
    },
    steps: [jest('jest-import')],
    prints: /1 passed/,
  },
  {
    title: 'Jest, require()',
    files: { 'jest-require/package.json': '{}', 'jest-require/cache.test.js': `${program("const { Cluster } = require('rollcall')")}it('joins', main)\n` },
    steps: [jest('jest-require')],
    prints: /1 passed/,
  },
  { title: 'esbuild', files: { 'main.mjs': IMPORTED }, steps: [npx('esbuild@0.28.2', 'main.mjs', '--bundle', '--platform=node', '--format=esm', '--outfile=esbuild.mjs'), here('esbuild.mjs')] },
  { title: 'esbuild, to CommonJS', files: { 'main.mjs': IMPORTED }, steps: [npx('esbuild@0.28.2', 'main.mjs', '--bundle', '--platform=node', '--outfile=esbuild.cjs'), here('esbuild.cjs')] },
  {
    title: 'Rollup',
    files: { 'main.mjs': IMPORTED },
    steps: [
      ['npx', '--yes', '--package', 'rollup@5.2.1', '--package', '@rollup/plugin-node-resolve@16.1.0', '--package', '@rollup/plugin-commonjs@29.1.2', 'rollup',
        'main.mjs', '--plugin', 'node-resolve', '--plugin', 'commonjs', '--file', 'rollup.mjs'],
      here('rollup.mjs'),
    ],
  },
  {
    title: 'webpack',
    files: { 'main.mjs': IMPORTED },
    steps: webpack('./main.mjs', 'webpack'),
  },
  { title: 'Bun', files: { 'main.mjs': IMPORTED }, steps: [npx(current('bun'), 'main.mjs')] },
  { title: 'Deno', files: { 'main.mjs': IMPORTED }, steps: [deno('main.mjs')], prints: DONE_WITHOUT_PROMPT },
  { title: 'Deno, with delays', files: { 'delayed.mjs': delayed(IMPORTED) }, steps: [deno('delayed.mjs')], prints: DONE_WITHOUT_PROMPT },
  { title: 'Deno, a prompt is noticed', files: { 'prompt.mjs': 'try { Deno.env.toObject() } catch {}' }, steps: [deno('prompt.mjs')], prints: /Deno requests/ },
  // These install something, and npm then links what is installed already: Deno does not follow such links.
  ...Object.entries({ 'fastify@5.12.10': FASTIFY, 'express@5.3.0': EXPRESS }).map(([name, text]) => ({
    title: `rollcall/sim/node with ${name}`, files: { 'service.mjs': text },
    steps: [['npm', 'install', '--no-save', '--no-audit', '--no-fund', name], here('service.mjs')], prints: /the same twice/,
  })),
]

/** What went wrong, or undefined. */
async function problemOf(project: Project, { files, steps, prints = new RegExp(DONE) }: Tool): Promise<string | undefined> {
  for (const [path, text] of Object.entries(files)) project.write(path, text)
  let last: Ended | undefined
  for (const [command = '', ...words] of steps) {
    last = await run(project.folder, command, ...words)
    if (last.code !== 0) return `${words.join(' ')} ended with ${last.code}\n${last.out}${last.errors}`
  }
  const printed = `${last?.out}${last?.errors}`
  return prints.test(printed) ? undefined : `it did not print ${prints}:\n${printed}`
}

using project = new Project()
await project.install(await pack(project.folder))
project.link('@types/node')

const [word = ''] = process.argv.slice(2)
for (const tool of TOOLS.filter(({ title }) => title.includes(word))) {
  const problem = await problemOf(project, tool)
  console.log(`${tool.title}: ${problem === undefined ? 'works' : `FAILS\n${problem.slice(0, 4000)}`}`)
  if (problem !== undefined) process.exitCode = 1
}
