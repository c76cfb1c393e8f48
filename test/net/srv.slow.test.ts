/** `srv:` seeds against mock name servers on loopback. The zone is the first label of the name asked, so the tests run side by side. */
import { createSocket } from 'node:dgram'
import dns from 'node:dns'
import { once } from 'node:events'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { createServer } from 'node:net'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { reasonOf } from '../../src/errors.ts'
import { resolveSrv } from '../../src/net/srv.ts'
import { SrvTargets } from '../../src/runtime/joining/member-names.ts'
import { parseSeed } from '../../src/runtime/seeds.ts'
import { systemError } from '../cluster/fakes.ts'
import { restoreSystem } from './system.ts'

vi.setConfig({ maxConcurrency: 20, testTimeout: 30_000 })

const [SERVFAIL, NXDOMAIN, REFUSED] = [2, 3, 5]
const [A, SRV] = [1, 33]

/** Undefined is silence. */
type Reply = { code?: number; ports?: number[]; delayMs?: number; truncated?: boolean; cut?: number } | undefined
/** `isFull` is false for a name with a search domain. */
type Zone = (query: { server: number; type: number; isFull: boolean; name: string }) => Reply

const zones = new Map<string, Zone>()
const sockets = [createSocket('udp4'), createSocket('udp4')]
const timers: NodeJS.Timeout[] = []
/** The first server accepts TCP and never answers; the second refuses it. */
const tcp = createServer((connection) => connection.on('error', () => {}).resume())
const originalServers = dns.getServers()
let resolvConf: string | Error = 'search one two three\noptions ndots:5'

function answer(query: Buffer, server: number, send: (message: Buffer) => void) {
  const end = query.indexOf(0, 12) + 5
  const labels = query
    .toString('latin1', 13, end - 5)
    .toLowerCase()
    .split(/[^\w-]/)
  const type = query.readUInt16BE(end - 4)
  const reply = zones.get(labels[0]!)?.({ server, type, isFull: labels.at(-1) === 'test', name: labels.join('.') })
  if (reply === undefined) return
  const { code = 0, ports = [7001], delayMs = 0, truncated = false, cut = 0 } = reply
  const target = (port: number) => [5, ...Buffer.from(`n${port}`), 4, ...Buffer.from('test'), 0]
  const srv = ports.map((port) => [
    0,
    0,
    0,
    0,
    port >> 8,
    port & 255,
    ...query.subarray(12, 13 + query[12]!),
    ...target(port),
  ])
  const data = code !== 0 ? [] : type === SRV ? srv : type === A ? [[127, 0, 0, 1]] : []
  const records = data.flatMap((bytes) => [0xc0, 12, 0, type, 0, 1, 0, 0, 0, 0, 0, bytes.length, ...bytes])
  const flags = [truncated && type === SRV ? 0x87 : 0x85, 0x80 | code]
  const header = [...query.subarray(0, 2), ...flags, 0, 1, 0, data.length, 0, 0, 0, 0]
  const message = Buffer.from([
    ...header,
    ...query.subarray(12, end),
    ...records.slice(0, records.length - (type === SRV ? cut : 0)),
  ])
  timers.push(setTimeout(send, delayMs, message))
}

beforeAll(async () => {
  await once(tcp.listen(0, '127.0.0.1'), 'listening')
  for (const [server, socket] of sockets.entries()) {
    socket.on('message', (query, from) =>
      answer(query, server, (message) => socket.send(message, from.port, from.address)),
    )
    await once(socket.bind(server === 0 ? (tcp.address() as { port: number }).port : 0, '127.0.0.1'), 'listening')
  }
  const [first, second] = sockets.map((socket) => `127.0.0.1:${socket.address().port}`)
  dns.setServers([first!])
  // The second stands for the system's servers, so that no query leaves the machine.
  vi.spyOn(dns.Resolver.prototype, 'getServers').mockReturnValue([second!])
  vi.stubEnv('LOCALDOMAIN', undefined).stubEnv('RES_OPTIONS', undefined)
  const read = fs.readFileSync
  vi.spyOn(fs, 'readFileSync').mockImplementation((path, options) => {
    if (!String(path).startsWith('/etc/')) return read(path, options)
    if (resolvConf instanceof Error) throw resolvConf
    return path === '/etc/resolv.conf' ? resolvConf : ''
  })
  syncBuiltinESMExports()
})

afterAll(() => {
  timers.forEach(clearTimeout)
  for (const server of [...sockets, tcp]) server.close()
  restoreSystem()
  dns.setServers(originalServers)
})

function portsOf(zone: Zone, suffix = '', signal?: AbortSignal) {
  const label = `zone${zones.size}`
  zones.set(label, zone)
  return resolveSrv(`${label}.test${suffix}`, signal).then((found) => found.map(({ port }) => port), reasonOf)
}

it.concurrent.each([16, 90])('looks up few of %i targets that are members, and each in its turn', async (count) => {
  const label = `zone${zones.size}`
  const ports = Array.from({ length: count }, (_, index) => 7001 + index)
  const asked: string[] = []
  zones.set(label, ({ type, name }) => (type === A && asked.push(name), { ports }))
  const members = new Set(ports.map((port) => `127.0.0.1:${port}`))
  const known = new SrvTargets(parseSeed(`srv:${label}.test.`), () => members)
  const round = async () => {
    expect(await resolveSrv(`${label}.test.`, undefined, undefined, known)).toHaveLength(Math.min(count, 64))
    return asked.splice(0)
  }
  const seen = new Set(await round())
  while (seen.size < count) for (const name of await round()) seen.add(name)
  if (count > 64) return expect((await round()).length).toBeLessThan(16)
  const rounds = []
  for (let index = 0; index < 6; index++) rounds.push(await round())
  expect(rounds.map(({ length }) => length)).toEqual([3, 3, 3, 3, 3, 3])
  expect(new Set(rounds.flat())).toEqual(seen)
  members.delete('127.0.0.1:7009')
  expect([await round(), await round()]).toEqual(Array(2).fill(expect.arrayContaining([`${label}.n7009.test`])))
  members.clear()
  expect(await round()).toHaveLength(count)
})

function losingOne(): Zone {
  let count = 0
  return ({ server }) => (server === 1 ? { code: NXDOMAIN } : count++ === 0 ? undefined : {})
}

it.concurrent.each<[string, Zone, string?]>([
  ['a first server that fails', ({ server }) => (server === 0 ? { code: SERVFAIL } : {})],
  ['a first server that refuses', ({ server }) => (server === 0 ? { code: REFUSED } : {})],
  ['a silent first server', ({ server, isFull }) => (server === 0 ? undefined : isFull ? {} : { code: NXDOMAIN })],
  ['search domains that all servers refuse', ({ isFull }) => (isFull ? {} : { code: REFUSED })],
  [
    'a server for one zone',
    ({ server, isFull }) => (server === 1 ? { code: NXDOMAIN } : isFull ? {} : { code: REFUSED }),
  ],
  [
    'a slow answer after quick ones',
    ({ server, isFull, type }) => (server === 0 && isFull ? { delayMs: type === SRV ? 2200 : 0 } : { code: NXDOMAIN }),
  ],
  [
    'a server that is always slow',
    ({ server, isFull, type }) =>
      server === 1 ? { code: NXDOMAIN } : { code: isFull ? 0 : NXDOMAIN, delayMs: type === SRV ? 1700 : 0 },
  ],
  ['a slow target', ({ server, type }) => (server === 0 ? { delayMs: type === SRV ? 0 : 2200 } : { code: NXDOMAIN })],
  ['a lost query', losingOne(), '.'],
  ['a target that hangs', ({ name }) => (name.includes('n7002') ? undefined : { ports: [7001, 7002] })],
  ['unanswered IPv6 queries', ({ type }) => (type === A || type === SRV ? {} : undefined)],
  ['truncation where TCP hangs', ({ server }) => (server === 0 ? { truncated: true } : { code: NXDOMAIN })],
  ['truncation where TCP is refused', ({ server }) => (server === 0 ? { code: REFUSED } : { truncated: true })],
  ['truncation within a record', () => ({ truncated: true, ports: [7001, 7002], cut: 3 })],
])('finds the target despite %s', async (_, zone, suffix) => {
  expect(await portsOf(zone, suffix)).toEqual([7001])
})

it.concurrent.each<[RegExp, Zone]>([
  [
    /truncated.*allow DNS over TCP$/,
    ({ server }) => (server === 0 ? { code: REFUSED } : { truncated: true, ports: [] }),
  ],
  [/truncated/, ({ server }) => (server === 0 ? { truncated: true, ports: [] } : { code: NXDOMAIN })],
  [/^ESERVFAIL$/, ({ isFull }) => ({ code: isFull ? SERVFAIL : NXDOMAIN })],
  [/^ENOTFOUND$/, ({ server }) => (server === 0 ? { code: NXDOMAIN } : {})],
])('fails with %s', async (reason, zone) => {
  expect(await portsOf(zone)).toMatch(reason)
})

it.each([
  ['absent', { code: NXDOMAIN }, true],
  ['failing', { code: SERVFAIL }, false],
  ['silent', undefined, false],
])('names the %s target that it skips, and says whether it is known not to exist', async (zone, reply, isAbsent) => {
  zones.set(zone, ({ name }) => (name.includes('n7002') ? reply : { ports: [7001, 7002] }))
  const skipped = []
  expect(await resolveSrv(`${zone}.test.`, undefined, (...given) => skipped.push(given))).toMatchObject([
    { port: 7001 },
  ])
  expect(skipped).toEqual([[`${zone}.n7002.test`, isAbsent]])
})

it('takes another sample of a long list in each round', async () => {
  const ports = Array.from({ length: 80 }, (_, index) => 7000 + index)
  const zone: Zone = () => ({ ports })
  const rounds = [await portsOf(zone), await portsOf(zone)]
  expect(rounds.map((round) => new Set<unknown>(round).size)).toEqual([64, 64])
  expect(new Set(rounds.flat()).size).toBeGreaterThan(64)
})

it('rejects with the reason of an abort', async () => {
  const lifetime = new AbortController()
  const zone: Zone = () => {
    lifetime.abort('closed')
    return undefined
  }
  expect(await portsOf(zone, '', lifetime.signal)).toBe('closed')
})

it('needs no configuration files for a full name, and names them on failure', async () => {
  resolvConf = systemError('ERR_ACCESS_DENIED')
  expect(await portsOf(() => ({}))).toEqual([7001])
  expect(await portsOf(() => ({ code: NXDOMAIN }))).toMatch(/ENOTFOUND.*resolv\.conf.*ERR_ACCESS_DENIED/)
})
