import { once } from 'node:events'
import fs from 'node:fs'
import http from 'node:http'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { watchAddon } from '../../../../sim/service/guard/databases.ts'
import { Cluster } from '../../../../src/index.ts'
import { answersNode, hosts } from '../hosts.ts'
import { deployed, project } from '../projects.ts'
import { collectWarnings } from '../warnings.ts'

answersNode()
const warnings = collectWarnings()

/** Real timers fire in order, so the simulator's shorter one has fired by then. */
const idle = () => sleep(120)

/** A program that exports an object with these members. */
async function exporting(members: string) {
  const root = project({
    shipped: 'shipped',
    'entry.cjs': `const fs = require('fs'), net = require('net'), { once } = require('events')
      process.chdir(__dirname)
      require('http').createServer((_, response) => response.end(require('os').hostname())).listen(80)
      exports.nested = { ${members} }
      exports.wait = async (ms) => ms && new Promise((resolve) => setTimeout(resolve, ms))`,
  })
  const sim = await deployed(root, { env: { ROLE: 'host' } })
  onTestFinished(() => sim[Symbol.asyncDispose]())
  return { sim, root, nested: sim.service('m0').nested }
}

describe('A direct call', () => {
  it("uses its host's files between two runs, without waiting", async () => {
    const { sim, root, nested } = await exporting(`
      save: (text) => fs.promises.writeFile(require('path').resolve('saved'), text),
      read: (name) => fs.promises.readFile(name, 'utf8'),
      stream: (name) => fs.createReadStream(name, 'utf8'),
      first: () => new Promise((resolve) => fs.opendirSync('.').read((_, entry) => resolve(entry.isFile())))`)
    await nested.save('a')
    expect([await nested.read('saved'), await nested.stream('shipped').toArray()]).toEqual(['a', ['shipped']])
    expect(await nested.first()).toBe(true)
    expect(fs.existsSync(join(root, 'saved'))).toBe(false)
    await idle()
    await sim[Symbol.asyncDispose]()
    expect(await nested.read('shipped')).toBe('shipped')
    expect(warnings).toEqual([])
  })

  it('closes a file between two runs', async () => {
    const { nested } = await exporting("open: () => fs.promises.open('shipped')")
    await expect((await nested.open()).close()).resolves.toBeUndefined()
  })

  it("leaves the test's callbacks, listeners and continuations on the real machine", async () => {
    const { root, nested } = await exporting(`
      now: (then) => then(),
      callback: (then) => fs.readFile('shipped', then),
      promise: (then) => fs.promises.readFile('shipped').then(then),
      listener: (then) => fs.createReadStream('shipped').on('open', then),
      finish: (then) => fs.createWriteStream('other').end('a', then)`)
    for (const name of Object.keys(nested)) {
      await new Promise((resolve) => nested[name](() => resolve(fs.writeFileSync(join(root, name), ''))))
      expect(fs.readdirSync(root)).toContain(name)
    }
  })

  it("can answer on the test's own server", async () => {
    const { nested } = await exporting('handle: (_, response) => fs.createReadStream("shipped").pipe(response)')
    const server = http.createServer(nested.handle).listen(0, '127.0.0.1')
    onTestFinished(() => void server.close())
    await once(server, 'listening')
    expect(await (await fetch(`http://127.0.0.1:${Object(server.address()).port}`)).text()).toBe('shipped')
  })

  it("has its host's process", async () => {
    const { sim, nested } = await exporting(`
      role: () => process.env.ROLE, move: process.chdir, stop: () => process.exit(3)`)
    const before = process.cwd()
    nested.move('..')
    expect([nested.role(), process.cwd()]).toEqual(['host', before])
    expect(nested.stop).toThrow('has ended')
    expect(sim.process('m0').exitCode).toBe(3)
  })

  it('reaches other hosts while time passes', async () => {
    const { sim, nested } = await exporting(`
      get: async () => (await fetch('http://m1')).text(), find: () => require('dns').promises.lookup('localhost', 4)`)
    expect(await sim.settle(nested.get())).toBe('m1')
    expect(await sim.settle(nested.find())).toMatchObject({ address: '127.0.0.1' })
    await idle()
    expect(warnings).toEqual([])
  })

  it('lets a client reconnect on its host after the test destroys its socket', async () => {
    const { sim, nested } = await exporting(`socket: net.connect(80, '127.0.0.1').on('close', function () {
      this.next = once(new net.Socket().connect(80, '127.0.0.1'), 'connect') })`)
    await sim.settle(once(nested.socket.destroy(), 'close'))
    expect(await sim.settle(nested.socket.next)).toEqual([])
  })

  it('cannot open a real file with a native database', async () => {
    const { nested } = await exporting('open: (addon) => addon.databaseOpen(process.execPath)')
    const module = { exports: { databaseOpen: () => {} } }
    watchAddon(module, '/app/node_modules/libsql/addon.node')
    expect(() => nested.open(module.exports)).toThrow(/through the native addon libsql outside its host/)
  })

  it('cannot create a real member', async () => {
    const { nested } = await exporting('make: (Cluster) => new Cluster({})')
    expect(() => nested.make(Cluster)).toThrow('sim.call()')
  })

  it("removes its host's temporary folder", async () => {
    const { sim, nested } = await exporting('folder: fs.mkdtempDisposableSync("a")')
    nested.folder.remove()
    expect(await sim.call('m0', () => fs.existsSync(nested.folder.path))).toBe(false)
  })

  it.each([
    ['fetch', 'use: () => fetch("http://m1")'],
    ['a TCP socket', 'socket: net.connect(80, "127.0.0.1"), use() { this.socket.write("a") }'],
    ['a server', 'server: net.createServer().listen(81), use() { this.server.close() }'],
  ])('warns if %s waits while no time passes', async (what, members) => {
    const { nested } = await exporting(members)
    void nested.use()
    await idle()
    expect(warnings).toEqual([expect.stringMatching(`m0 directly, and ${what} now waits.*sim.call`)])
  })

  it('warns of a top-level method only while its promise is pending', async () => {
    const { sim } = await exporting('')
    await sim.service('m0').wait(0)
    await idle()
    expect(warnings).toEqual([])
    void sim.service('m0').wait(7)
    await idle()
    expect(warnings).toEqual([expect.stringContaining('a method now waits')])
  })

  it("warns of a nested method only while it waits for its host's timer", async () => {
    const { sim, nested } = await exporting(`timer: setInterval(() => exports.wake?.(), 731),
      next: () => new Promise((resolve) => (exports.wake = resolve)), now: async () => {}`)
    void nested.next()
    await sim.run(13)
    await nested.now()
    await sleep(1020)
    expect(warnings).toEqual([])
    void nested.next()
    await sleep(1020)
    expect(warnings).toEqual([expect.stringMatching(/its promise may be waiting.*sim\.call/)])
  })

  it.each(['Date.now()', 'new Date()', 'new Promise((resolve) => setTimeout(resolve, 1))'])(
    'warns that %s is real',
    async (use) => {
      const { sim } = await exporting(`use: () => ${use}`)
      await sleep(Date.now() % 2)
      expect(warnings).toEqual([])
      await sim.service('m0').nested.use()
      expect(warnings).toEqual([expect.stringMatching(/used the real clock.*sim\.call/)])
    },
  )
})

describe("A program's references to Node", () => {
  it('keep their identity and their properties', async () => {
    const { nested } = await exporting(`check: async () => [
      fs.rm === (await import('fs')).rm, fs.promises === require('fs/promises'), fetch === globalThis.fetch,
      new net.Socket().constructor === net.Socket, fs.rm.name === 'rm', fs.realpathSync.native('.') === __dirname,
      await require('util').promisify(fs.exists)('shipped')]`)
    expect(await nested.check()).toEqual(Array(7).fill(true))
  })

  it("follow the test's stub of fetch, and the program's own wrapper", async () => {
    const { sim, nested } = await exporting(`get: () => fetch('http://m1'),
      wrap() { const inner = fetch; globalThis.fetch = (url) => 'wrapped ' + inner(url) }`)
    vi.stubGlobal('fetch', () => 'stub')
    onTestFinished(() => void vi.unstubAllGlobals())
    expect(await sim.call('m0', nested.get)).toBe('stub')
    await sim.call('m0', nested.wrap)
    expect([await sim.call('m0', nested.get), sim.service('m1').nested.get()]).toEqual(['wrapped stub', 'stub'])
  })
})

it("A service's setter runs on its host, and its fields keep their identity", async () => {
  const times: number[] = []
  const set = () => times.push(Date.now())
  await using sim = hosts({ a: () => Object.defineProperty({ times }, 'value', { set }) })
  await sim.run(137)
  const service = Object.assign(sim.service('a') as { times: number[] }, { value: 1 })
  expect(service.times).toBe(times)
  expect(times).toEqual([await sim.call('a', () => Date.now())])
})
