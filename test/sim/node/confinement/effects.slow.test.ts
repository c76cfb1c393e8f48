/** Crosses the ways in which a test can call a program's code with the effects that this code can have. */
import dgram from 'node:dgram'
import { once } from 'node:events'
import fs from 'node:fs'
import net from 'node:net'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { causeChain } from '../../../../sim/kernel/errors.ts'
import { answersNode } from '../hosts.ts'
import { deployed, project } from '../projects.ts'
import { collectWarnings } from '../warnings.ts'

answersNode()
collectWarnings()

const FILES = {
  'node_modules/effects/index.js': fs.readFileSync(new URL('effects.cjs', import.meta.url), 'utf8'),
  'scratch/kept': 'kept',
  'entry.mjs': `
    import { EventEmitter } from 'node:events'
    import effects from 'effects'
    export { effects }
    export const ways = {
      returnObject: (effect) => ({ run: effect }),
      returnFunction: (effect) => () => effect(),
      withGetter: (effect) => ({ get value() { return effect() } }),
      bus: new EventEmitter().on('run', (effect, resolve) => resolve(effect())),
      async afterAwait(effect) { await null; return effect() },
      inTick: (effect) => new Promise((resolve) => process.nextTick(() => resolve((async () => effect())()))),
    }
    setInterval(() => {}, 1e6)`,
}

type Sim = Awaited<ReturnType<typeof deployed>>
type Way = (effect: () => unknown, ways: any, sim: Sim) => unknown

const WAYS: Record<string, Way> = {
  'a nested method': (effect) => effect(),
  'a returned object': (effect, ways) => ways.returnObject(effect).run(),
  'a returned function': (effect, ways) => ways.returnFunction(effect)(),
  'a getter': (effect, ways) => ways.withGetter(effect).value,
  'an emitted event': (effect, ways) => new Promise((resolve) => ways.bus.emit('run', effect, resolve)),
  'an await': (effect, ways) => ways.afterAwait(effect),
  'a tick': (effect, ways) => ways.inTick(effect),
}
const inHandler: Way = (effect, _, sim) =>
  new Promise((resolve) => sim.at(sim.now + 7, () => resolve((async () => effect())())))

const REFUSED = /sim\.call\(\)/
const ON_HOST = {
  files: /^done$/,
  connections: /ECONNREFUSED/,
  sockets: /^done$/,
  processes: /ENOENT/,
  classes: REFUSED,
}
const AFTER_END = {
  files: REFUSED,
  connections: REFUSED,
  sockets: REFUSED,
  processes: /sim\.call\(\)|spawnSync .* ENOENT/,
  classes: REFUSED,
}

/** `count` first makes one real contact of each kind, so that any earlier one has arrived. */
async function realListeners() {
  let contacts = 0
  const tcp = net.createServer((socket) => socket.end(String(++contacts)).resume()).listen(0, '127.0.0.1')
  const udp = dgram.createSocket('udp4', () => contacts++).bind(0, '127.0.0.1')
  await Promise.all([once(tcp, 'listening'), once(udp, 'listening')])
  onTestFinished(() => void tcp.close())
  onTestFinished(() => void udp.close())
  const { port } = tcp.address() as net.AddressInfo
  const count = async () => {
    udp.send('own', udp.address().port, '127.0.0.1')
    await Promise.all([once(udp, 'message'), once(net.connect(port, '127.0.0.1').resume(), 'close')])
    return contacts - 2
  }
  return { ports: { TCP_PORT: String(port), UDP_PORT: String(udp.address().port) }, count }
}

async function cross(way: Way, end?: (sim: Sim) => unknown): Promise<void> {
  const root = project(FILES)
  const folder = join(root, 'scratch')
  const { ports, count } = await realListeners()
  await using sim = await deployed(root, { entry: 'entry.mjs', env: { FOLDER: folder, ...ports } })
  const { effects, ways } = sim.service('m0')
  await end?.(sim)
  for (const [kind, expected] of Object.entries(end === undefined ? ON_HOST : AFTER_END)) {
    for (const [name, effect] of Object.entries<() => unknown>(effects[kind])) {
      const outcome = (async () => way(effect, ways, sim))().then(
        () => 'done',
        (error: unknown) => [...causeChain(error)].map(String).join(),
      )
      expect.soft(await (end === undefined ? sim.settle(outcome) : outcome), name).toMatch(expected)
    }
  }
  expect(await count()).toBe(0)
  expect(fs.readdirSync(folder)).toEqual(['kept'])
  expect(fs.readFileSync(join(folder, 'kept'), 'utf8')).toBe('kept')
  if (end !== undefined) return
  const keptOn = (host: string) => sim.call(host, () => fs.readFileSync(join(folder, 'kept'), 'utf8'))
  expect([await keptOn('m0'), await keptOn('m1')]).toEqual(['changedchanged', 'kept'])
}

describe("A program's code has no real effect", () => {
  describe.each(Object.entries(WAYS))('through %s', (_, way) => {
    it('while its process runs', () => cross(way))
    it('after a crash', () => cross(way, (sim) => sim.crash('m0')))
    it('after the simulation', () => cross(way, (sim) => sim[Symbol.asyncDispose]()))
  })

  it('in a handler of the test', () => cross(inHandler))
})
