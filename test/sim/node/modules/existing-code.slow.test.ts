/** What frameworks, loggers, drivers and test runners expect of the loader. */
import { once } from 'node:events'
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { describe, expect, it, vi } from 'vitest'
import { watchSharp } from '../../../../sim/node/addons/sharp.ts'
import { watchAddon } from '../../../../sim/service/guard/databases.ts'
import { answersNode } from '../hosts.ts'
import { deployed, outcomeOf, project } from '../projects.ts'
import { collectWarnings } from '../warnings.ts'

answersNode()
const warnings = collectWarnings()

function write(files: Readonly<Record<string, string>>, host = ''): void {
  for (const [path, text] of Object.entries(files)) {
    fs.mkdirSync(dirname(path), { recursive: true })
    fs.writeFileSync(path, text.replace('HOST', host))
  }
}

describe('A module that a program wrote', () => {
  const [CJS, ESM] = ['exports.name = "HOST"', 'export const name = "HOST"']
  const SHIPPED = {
    'shipped.js': 'exports.name = "shipped"',
    'settings.json': '{ "name": "shipped" }',
    'node_modules/client/index.js': 'module.exports = require(".generated/client")',
  }
  const DUAL = {
    'node_modules/dual/package.json': '{ "exports": { "import": "./a.mjs", "require": "./a.cjs" } }',
  }

  it.each<[how: 'require' | 'load', specifier: string, files: Record<string, string>]>([
    ['require', '/data/settings.cjs', { '/data/settings.cjs': CJS }],
    ['require', './new', { 'new.json': '{ "name": "HOST" }' }],
    ['require', './new', { 'new/package.json': '{ "main": "lib" }', 'new/lib/index.js': CJS }],
    ['require', './shipped', { 'shipped.js': CJS }],
    ['require', './settings', { 'settings.js': CJS }],
    ['require', 'client', { 'node_modules/.generated/client.js': CJS }],
    ['require', 'single', { 'node_modules/single.js': CJS }],
    ['require', 'dual', { ...DUAL, 'node_modules/dual/a.cjs': CJS }],
    ['load', 'dual', { ...DUAL, 'node_modules/dual/a.mjs': ESM }],
    ['load', './shipped.js', { 'shipped.js': ESM }],
    ['load', './new/a.js?t=1', { 'new/a.js': 'import "../shipped.js"; export * from "./b.js"', 'new/b.js': ESM }],
  ])('belongs to its host: %s %s', async (how, specifier, files) => {
    const root = project(SHIPPED)
    const nameOf = (program) => outcomeOf(async () => (await program[how](specifier)).name)
    await using sim = await deployed(root)
    for (const host of ['m0', 'm1']) {
      await sim.call(host, () => write(files, host))
      expect(await sim.call(host, nameOf)).toBe(host)
    }
    await using next = await deployed(root)
    expect(await next.call('m0', nameOf)).toMatch(/^shipped$|MODULE_NOT_FOUND$/)
  })

  it('is not found once it is deleted', async () => {
    await using sim = await deployed(project(SHIPPED))
    const outcomes = await sim.call('m0', async ({ require, load }) => {
      fs.renameSync('shipped.js', 'moved.js')
      return [
        require('./moved').name,
        await outcomeOf(() => require('./shipped')),
        await outcomeOf(() => load('./shipped.js')),
      ]
    })
    expect(outcomes).toEqual(['shipped', 'MODULE_NOT_FOUND', 'ERR_MODULE_NOT_FOUND'])
  })

  it('does not change the error for an optional dependency', async () => {
    await using sim = await deployed(project())
    await sim.call('m0', () => write({ log: '' }))
    for (const name of ['none', './none', '#none', 'bun:sqlite'])
      expect(await sim.call('m0', ({ require }) => outcomeOf(() => require(name)))).toBe('MODULE_NOT_FOUND')
  })

  it('cannot be a native addon', async () => {
    await using sim = await deployed(project())
    await sim.call('m0', () => write({ 'a.node': '' }))
    expect(await sim.call('m0', ({ require }) => outcomeOf(() => require('./a.node')))).toBe('ERR_DLOPEN_FAILED')
    expect(warnings).toEqual([expect.stringContaining('native addon')])
  })
})

it.each([
  ['main.ts', ['ts', 'ts', 'ts', 'js']],
  ['entry.cjs', ['ts', 'ERR_MODULE_NOT_FOUND', 'MODULE_NOT_FOUND', 'js']],
])('JavaScript finds config.ts for config.js, with the entry %s', async (entry, expected) => {
  const root = project({
    // These files have no types to remove, and a real compiler takes long to load.
    'node_modules/esbuild/index.js': 'exports.transformSync = (code) => ({ code })',
    'main.ts': 'module.exports = require("./entry.cjs")',
    'config.ts': 'exports.from = "ts"',
    'built.ts': 'exports.from = "ts"',
    'built.js': 'exports.from = "js"',
  })
  await using sim = await deployed(root, { entry })
  const urlOf = (name: string) => pathToFileURL(join(root, name)).href
  const found = await sim.call('m0', ({ require, load }) => {
    const requests = [
      [load, urlOf('config.js')],
      [load, './config.js'],
      [require, join(root, 'config.js')],
      [load, urlOf('built.js')],
    ]
    return Promise.all(requests.map(([get, name]) => outcomeOf(async () => (await get(name)).from)))
  })
  expect(found).toEqual(expected)
})

it.each([
  ['--import ./a.mjs --require=./b.cjs', './a.mjs and ./b.cjs'],
  ['--import runner -r "a b"', 'a b'],
  ['--loader a', 'a'],
  ['--require-module --max-old-space-size=99 --import runner', undefined],
])('NODE_OPTIONS=%s warns of %s', async (NODE_OPTIONS, modules) => {
  vi.stubEnv('NODE_OPTIONS', '--import runner')
  await using sim = await deployed(project(), { env: { NODE_OPTIONS } }).finally(() => vi.unstubAllEnvs())
  expect(sim.process('m0').running).toBe(true)
  expect(warnings).toEqual(modules === undefined ? [] : [expect.stringContaining(`runs without ${modules}, because`)])
})

describe('A proxy in the environment', () => {
  const PROXY = 'http://127.0.0.1:3128'
  const NO_PROXIES = { NODE_USE_ENV_PROXY: '', http_proxy: '', HTTP_PROXY: '', https_proxy: '', HTTPS_PROXY: '' }

  it.each([
    [{ NODE_USE_ENV_PROXY: '1', HTTP_PROXY: PROXY }, {}, 'NODE_USE_ENV_PROXY'],
    [{ NODE_USE_ENV_PROXY: '1', HTTP_PROXY: PROXY }, { HTTP_PROXY: PROXY }, 'NODE_USE_ENV_PROXY'],
    [{ NODE_OPTIONS: '--use-env-proxy', https_proxy: PROXY }, {}, '--use-env-proxy'],
    [{ NODE_USE_ENV_PROXY: '1', HTTP_PROXY: PROXY }, { NODE_USE_ENV_PROXY: '1', HTTP_PROXY: PROXY }, undefined],
    [{ NODE_USE_ENV_PROXY: '1', HTTP_PROXY: '' }, {}, undefined],
    [{ NODE_USE_ENV_PROXY: '0', HTTP_PROXY: PROXY }, {}, undefined],
    [{ HTTP_PROXY: PROXY }, {}, undefined],
  ])('%j, in a test with %j, warns of %s', async (env, testEnv, setting) => {
    for (const [name, value] of Object.entries({ ...NO_PROXIES, ...testEnv })) vi.stubEnv(name, value)
    await using sim = await deployed(project(), { env }).finally(() => vi.unstubAllEnvs())
    expect(sim.process('m0').running).toBe(true)
    expect(warnings).toEqual(setting === undefined ? [] : [expect.stringContaining(`program ignores ${setting}.`)])
  })

  it('is used by the agent that the warning advises', async () => {
    const source = `const http = require('http')
      http.createServer((request) => console.log(request.url)).listen(3128)
      http.get('http://m1/price', { agent: new http.Agent({ proxyEnv: process.env }) })`
    await using sim = await deployed(project({ 'entry.cjs': source }), { env: { HTTP_PROXY: PROXY } })
    expect(sim.process('m0').stdout).toBe('http://m1/price\n')
  })
})

it("A test runner's stack formatter draws none of a host's random numbers", async ({ onTestFinished }) => {
  const format = Reflect.get(Error, 'prepareStackTrace')
  onTestFinished(() => void (Error.prepareStackTrace = format))
  let cached: number | undefined
  Error.prepareStackTrace = () => (cached ??= Math.random())
  const root = project()
  const run = async () => {
    await using sim = await deployed(root)
    return await sim.call('m0', () => [new Error('logged').stack, Math.random()])
  }
  expect(await run()).toEqual(await run())
})

describe('A pino transport', () => {
  const PACKAGE = {
    'node_modules/thread-stream/package.json': '{ "name": "thread-stream" }',
    'node_modules/thread-stream/index.js': 'throw new Error("would start a thread")',
  }

  it.each(['require', 'load'])('writes to stdout, with one warning: %s', async (how) => {
    await using sim = await deployed(project(PACKAGE))
    for (const host of ['m0', 'm1']) {
      await sim.call(host, async (program) => {
        const exports = await program[how]('thread-stream')
        const stream = new (how === 'load' ? exports.default : exports)()
        await once(stream, 'ready')
        stream.write(host)
        await new Promise((resolve) => stream.flush(resolve))
        stream.end()
        await once(stream, 'close')
      })
      expect(sim.process(host).stdout).toBe(host)
    }
    expect(warnings).toEqual([expect.stringContaining('pino transport')])
  })

  it('is closed at an early exit, where pino would block', async () => {
    const entry = `const stream = new (require('thread-stream'))()
      process.on('exit', () => stream.write(String(stream.closed))).exit()`
    await using sim = await deployed(project({ ...PACKAGE, 'entry.cjs': entry }))
    expect(sim.process('m0').stdout).toBe('true')
  })
})

/** A file that is older than the test. The addons below are stubs, and open nothing. */
const KEPT = process.execPath

it.each<[string, boolean, (addon) => unknown]>([
  ['better-sqlite3', true, ({ Database }) => new Database(KEPT, KEPT, false, false).open()],
  ['better-sqlite3', false, ({ Database }) => new Database(KEPT, KEPT, false, true).open()],
  ['sqlite3', true, ({ Database }) => new Database(KEPT, 6).open()],
  ['sqlite3', false, ({ Database }) => new Database(KEPT, 1).open()],
  ['sqlite3', false, ({ Database }) => new Database(':memory:').open()],
  ['libsql', true, (addon) => addon.databaseOpen(`${pathToFileURL(KEPT).href}?cache=shared`)],
  ['libsql', false, (addon) => addon.databaseOpen(`${pathToFileURL(KEPT).href}?mode=memory`)],
  ['classic-level', true, (addon) => addon.db_open({}, KEPT)],
  ['lmdb', true, ({ Env }) => new Env().open({ path: KEPT })],
])('A native database like %s is refused only a writable file: %s', async (name, isRefused, use) => {
  const open = vi.fn(() => 'opened')
  class Database {
    open = open
  }
  const module = { exports: Object.freeze({ Database, Env: Database, databaseOpen: open, db_open: open }) }
  watchAddon(module, `/app/node_modules/${name}/addon.node`)
  expect(use(module.exports)).toBe('opened')
  await using sim = await deployed(project())
  const outcome = await sim.call('m0', () => use(module.exports)).catch(({ message }) => message)
  expect(outcome).toContain(isRefused ? `the real file ${KEPT} through the native addon ${name}` : 'opened')
  expect([open.mock.calls.length, warnings]).toEqual([isRefused ? 1 : 2, []])
})

it.each([
  [{ input: {}, fileOut: '' }, 'works'],
  [{ input: { file: KEPT } }, 'works'],
  [{ input: { file: '/data/upload' } }, 'warns'],
  [{ input: { file: 'entry.cjs' } }, 'warns'],
  [{ composite: [{ input: { file: '/data/upload' } }] }, 'warns'],
  [{ fileOut: join(tmpdir(), 'thumbnail') }, 'warns'],
  [{ fileOut: KEPT }, 'is refused'],
])("sharp, which bypasses the host's disk, with %j %s", async (options, expected) => {
  const addon = { pipeline: (given: object) => given }
  watchSharp(addon, '/app/node_modules/@img/sharp-linux-x64/lib/sharp-linux-x64.node')
  await using sim = await deployed(project())
  const outcome = await sim.call('m0', () => addon.pipeline(options)).catch(({ code }) => code)
  expect(outcome).toBe(expected === 'is refused' ? 'SIMULATION_OUTSIDE' : options)
  expect(warnings).toEqual(expected === 'warns' ? [expect.stringContaining('toBuffer()')] : [])
})

it('require adds an extension to a path in a package, but not to a target of its exports', async () => {
  await using sim = await deployed(
    project({ 'node_modules/strict/package.json': '{ "exports": { "./*": "./*" } }', 'node_modules/strict/a.js': '' }),
  )
  await sim.call('m0', async ({ require }) => {
    write({ 'node_modules/loose/a.js': 'module.exports = 1' })
    expect(require('loose/a')).toBe(1)
    expect(await outcomeOf(() => require('strict/a'))).toBe('MODULE_NOT_FOUND')
  })
})

it.each(['setTimeout', 'setInterval', 'setImmediate', 'JSON'])(
  'A queue that a package keeps on %s belongs to its process',
  async (holder) => {
    const source = `${holder}.queue ??= []; exports.add = (job) => (globalThis.${holder}.queue.push(job), ${holder}.queue)`
    await using sim = await deployed(project({ 'queue.js': source }))
    for (const host of ['m0', 'm1'])
      expect(await sim.call(host, (program) => program.require('./queue').add(host))).toEqual([host])
    expect(globalThis[holder]).not.toHaveProperty('queue')
  },
)
