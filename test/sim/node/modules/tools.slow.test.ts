/** Programs under Node's own options, in a project that has no compiler. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, it, onTestFinished } from 'vitest'
import { ROOT } from '../../../repository.ts'

const built = (path: string) => JSON.stringify(pathToFileURL(join(ROOT, 'dist', path)))

/** The first file is the entry. */
async function simulate(files: Record<string, string>, flags: string[] = [], env = {}) {
  const cwd = realpathSync(mkdtempSync(join(tmpdir(), 'rollcall-tools-')))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const test = `import ${built('sim/node/index.js')}
    import { Simulation } from ${built('sim/index.js')}
    const sim = new Simulation({ seed: 1, members: 2, program: () => ({ entry: '${Object.keys(files)[0]}' }) })
    console.log(await sim.run(1000).then(() => sim.process('m0').stdout, (error) => error.message))
    process.emitWarning('of the test')`
  for (const [name, text] of Object.entries({ ...files, 'test.mjs': test })) writeFileSync(join(cwd, name), text)
  const child = spawn(process.execPath, [...flags, 'test.mjs'], {
    cwd,
    env: { ...process.env, NODE_PATH: '', ...env },
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
  })
  const result = { stdout: '', stderr: '', watched: [] as string[] }
  for (const name of ['stdout', 'stderr'] as const) child[name].on('data', (data) => (result[name] += data))
  child.on('message', (message) =>
    result.watched.push(...(message['watch:require'] ?? []).map((path) => basename(String(path)))),
  )
  await once(child, 'close')
  return result
}

it("reports a program's files in watch mode only, even one that does not compile", async () => {
  const files = {
    'entry.mjs': `import './imported.mjs'; setTimeout(() => import('./broken.mjs'), 10)`,
    'imported.mjs': `import './common.cjs'`,
    'common.cjs': `require('./data.json')`,
    'data.json': '{}',
    'broken.mjs': 'const = 1',
  }
  const { watched } = await simulate(files, [], { WATCH_REPORT_DEPENDENCIES: '1' })
  expect(watched).toEqual(expect.arrayContaining(Object.keys(files)))
  expect((await simulate(files)).watched).toEqual([])
})

it('reports a missing import in watch mode', async () => {
  const { watched } = await simulate({ 'entry.mjs': `import './later.mjs'` }, [], { WATCH_REPORT_DEPENDENCIES: '1' })
  expect(watched).toContain('later.mjs')
})

it('reports the file of a const enum in watch mode, although the program never loads it', async () => {
  const files = {
    'entry.mts': `import { Port } from './port.mjs'; console.log(Port.Http)`,
    'port.mts': `console.log('loaded'); export const enum Port { Http = 80 }`,
    'tsconfig.json': '{ "compilerOptions": { "module": "nodenext", "outDir": "out" } }',
  }
  const env = { WATCH_REPORT_DEPENDENCIES: '1', NODE_PATH: join(ROOT, 'node_modules') }
  const { stdout, watched } = await simulate(files, [], env)
  expect(stdout.trim()).toBe('80')
  expect(watched).toContain('port.mts')
})

it('does not warn of type stripping, and leaves other warnings on', async () => {
  const { stdout, stderr } = await simulate({ 'entry.mts': `console.log('stripped' as string)` })
  expect(stdout).toContain('stripped')
  expect(stderr).not.toContain('stripTypeScriptTypes')
  expect(stderr).toContain('of the test')
})

it('runs a program without the permission to start threads', async () => {
  const { stdout, stderr } = await simulate({ 'entry.mjs': `console.log('ran')` }, [
    '--permission',
    '--allow-fs-read=*',
  ])
  expect(stdout.trim(), stderr).toBe('ran')
})

it("does not send a host's requests to the proxy of the test's machine", async () => {
  const entry = `const http = require('http')
    http.createServer((_, response) => response.end()).listen(80)
    setTimeout(async () => {
      const { status } = await fetch('http://m1')
      http.get('http://m1', ({ statusCode }) => console.log(status, statusCode))
    }, 100)`
  const env = { NODE_USE_ENV_PROXY: '1', http_proxy: 'http://127.0.0.1:1', no_proxy: '', NO_PROXY: '' }
  expect((await simulate({ 'entry.cjs': entry }, [], env)).stdout.trim()).toBe('200 200')
})

it("gives the remedy for pino's thread", async () => {
  const { stdout } = await simulate({ 'entry.cjs': `new (require('worker_threads').Worker)('', { eval: true })` })
  expect(stdout).toMatch(/used a real thread.*pino.*transport/)
})
