/** What Linux does with UDP broadcasts. `broadcast.ts` checks these cases on real hosts, and `npm test` in the simulator. */
import assert from 'node:assert/strict'
import { type Command, PORT, type SocketSetup } from './broadcast-sockets.ts'

/** Addresses by host and network. All are in a /16, and the default route is on `shared` if the host is. */
export const HOSTS = {
  a: { storage: '192.168.0.1', shared: '10.0.0.1' },
  b: { shared: '10.0.0.2' },
  c: { shared: '10.0.0.3' },
  moved: { shared: '10.1.0.4' },
  disk: { storage: '192.168.0.5' },
} as const

export type Host = keyof typeof HOSTS
export const NAMES = Object.keys(HOSTS) as readonly Host[]

export interface Lan {
  run(host: Host, ...command: Command): Promise<unknown>
  /** Lets the datagrams in flight arrive. */
  settle(): Promise<unknown>
  cut(from: 'b' | 'c', to: Host): void
  disconnect(host: 'b'): void
}

const LIMITED = '255.255.255.255'
const DIRECTED = '10.0.255.255'
const SENDER_PORT = 9001

async function open(lan: Lan, host: Host, label: string, setup: SocketSetup = {}): Promise<void> {
  assert.equal(await lan.run(host, 'open', label, setup), 'ok')
}

async function listenEverywhere(lan: Lan): Promise<void> {
  for (const host of NAMES) await open(lan, host, host)
}

async function openSender(lan: Lan, host: Host, setup: SocketSetup = {}, label = 'sender'): Promise<void> {
  await open(lan, host, label, { port: 0, ...setup })
  assert.equal(await lan.run(host, 'allow', label, true), 'ok')
}

/** Sends a datagram, and returns the error's code or what all sockets then saw. */
async function send(lan: Lan, host: Host, address?: string, label = 'sender'): Promise<unknown> {
  const result = await (address === undefined ? lan.run(host, 'send', label) : lan.run(host, 'send', label, address))
  if (result !== 'ok') return result
  await lan.settle()
  const events: string[] = []
  for (const name of NAMES) events.push(...((await lan.run(name, 'take')) as string[]))
  return events.toSorted()
}

function from(source: string, ...labels: string[]): string[] {
  return labels.map((label) => `${label} from ${source}`).toSorted()
}

export const CASES: Readonly<Record<string, (lan: Lan) => Promise<void>>> = {
  async 'reaches the network or the subnet, including the sender'(lan) {
    await listenEverywhere(lan)
    await lan.run('b', 'allow', 'b', true)
    assert.deepEqual(await send(lan, 'b', LIMITED, 'b'), from('10.0.0.2', 'a', 'b', 'c', 'moved'))
    assert.deepEqual(await send(lan, 'b', DIRECTED, 'b'), from('10.0.0.2', 'a', 'b', 'c'))
    assert.deepEqual(await send(lan, 'b', '127.255.255.255', 'b'), from('127.0.0.1', 'b'))
    for (const other of ['10.1.255.255', '10.0.0.255', '192.168.255.255'])
      assert.deepEqual(await send(lan, 'b', other, 'b'), [])
  },

  async 'needs setBroadcast'(lan) {
    await open(lan, 'b', 'never', { port: 0 })
    await openSender(lan, 'b')
    await lan.run('b', 'allow', 'sender', false)
    for (const label of ['never', 'sender']) {
      for (const address of [LIMITED, DIRECTED, '127.255.255.255']) {
        assert.equal(await send(lan, 'b', address, label), 'EACCES')
        assert.equal(await lan.run('b', 'connect', label, address, PORT), 'EACCES')
      }
      assert.deepEqual(await send(lan, 'b', '10.1.255.255', label), [])
    }
  },

  async 'reaches every socket on a wildcard or the broadcast address'(lan) {
    const setups: Record<string, SocketSetup> = {
      first: {},
      second: {},
      dual: { type: 'udp6' },
      ipv6: { type: 'udp6', ipv6Only: true },
      own: { address: '10.0.0.3' },
      loopback: { address: '127.0.0.1' },
      limited: { address: LIMITED },
      directed: { address: DIRECTED },
    }
    for (const [label, setup] of Object.entries(setups)) await open(lan, 'c', label, { reuseAddr: true, ...setup })
    for (const [host, source] of [
      ['b', '10.0.0.2'],
      ['c', '10.0.0.3'],
    ] as const) {
      await openSender(lan, host)
      const wildcards = [...from(source, 'first', 'second'), ...from(`::ffff:${source}`, 'dual')]
      assert.deepEqual(await send(lan, host, LIMITED), [...wildcards, ...from(source, 'limited')].toSorted())
      assert.deepEqual(await send(lan, host, DIRECTED), [...wildcards, ...from(source, 'directed')].toSorted())
    }
    assert.deepEqual(await send(lan, 'b', '10.0.0.3'), from('10.0.0.2', 'own'))
  },

  async 'lets a socket bind the broadcast address of its own subnet, and send from there'(lan) {
    await open(lan, 'c', 'c')
    assert.equal(await lan.run('c', 'open', 'taken', { address: DIRECTED }), 'EADDRINUSE')
    assert.equal(await lan.run('b', 'open', 'foreign', { address: '10.1.255.255' }), 'EADDRNOTAVAIL')
    await openSender(lan, 'b', { address: DIRECTED, port: PORT })
    assert.deepEqual(await send(lan, 'b', DIRECTED), from('10.0.0.2', 'c', 'sender'))
    assert.deepEqual(await send(lan, 'b', '10.0.0.3'), from('10.0.0.2', 'c'))
  },

  async 'leaves through one interface'(lan) {
    await listenEverywhere(lan)
    await openSender(lan, 'a')
    assert.deepEqual(await send(lan, 'a', LIMITED), from('10.0.0.1', 'a', 'b', 'c', 'moved'))
    assert.deepEqual(await send(lan, 'a', '192.168.255.255'), from('192.168.0.1', 'a', 'disk'))
    await openSender(lan, 'a', { address: '192.168.0.1' }, 'storage')
    assert.deepEqual(await send(lan, 'a', LIMITED, 'storage'), from('192.168.0.1', 'a', 'disk'))
    assert.deepEqual(await send(lan, 'a', DIRECTED, 'storage'), from('192.168.0.1', 'a', 'b', 'c'))
    await openSender(lan, 'a', { address: '127.0.0.1' }, 'loopback')
    assert.deepEqual(await send(lan, 'a', LIMITED, 'loopback'), from('127.0.0.1', 'a'))
    assert.equal(await send(lan, 'a', DIRECTED, 'loopback'), 'EINVAL')
  },

  async 'leaves a dual-stack socket'(lan) {
    await open(lan, 'c', 'c')
    await openSender(lan, 'b', { type: 'udp6' })
    assert.deepEqual(await send(lan, 'b', `::ffff:${LIMITED}`), from('10.0.0.2', 'c'))
  },

  async 'leaves a connected socket, and is not refused'(lan) {
    await openSender(lan, 'a')
    assert.equal(await lan.run('a', 'connect', 'sender', '192.168.255.255', PORT), '192.168.0.1')
    assert.deepEqual(await send(lan, 'a'), [])
    await open(lan, 'disk', 'disk')
    assert.deepEqual(await send(lan, 'a'), from('192.168.0.1', 'disk'))
  },

  async 'reaches a connected socket only on the broadcast address'(lan) {
    await openSender(lan, 'b', { port: SENDER_PORT })
    await open(lan, 'c', 'wildcard', { reuseAddr: true })
    for (const label of ['peer', 'other']) await open(lan, 'c', label, { reuseAddr: true, address: DIRECTED })
    for (const label of ['wildcard', 'peer']) await lan.run('c', 'connect', label, '10.0.0.2', SENDER_PORT)
    await lan.run('c', 'connect', 'other', '10.0.0.1', SENDER_PORT)
    assert.deepEqual(await send(lan, 'b', DIRECTED), from('10.0.0.2', 'peer'))
  },

  async 'is cut for one receiver and direction'(lan) {
    await listenEverywhere(lan)
    for (const host of ['b', 'c'] as const) await openSender(lan, host)
    lan.cut('b', 'c')
    assert.deepEqual(await send(lan, 'b', DIRECTED), from('10.0.0.2', 'a', 'b'))
    assert.deepEqual(await send(lan, 'c', DIRECTED), from('10.0.0.3', 'a', 'b', 'c'))
  },

  async 'neither leaves nor reaches a disconnected host'(lan) {
    await listenEverywhere(lan)
    for (const host of ['b', 'c'] as const) await openSender(lan, host)
    await openSender(lan, 'b', { address: '127.0.0.1' }, 'loopback')
    lan.disconnect('b')
    for (const address of [LIMITED, DIRECTED]) assert.equal(await send(lan, 'b', address), 'ENETUNREACH')
    assert.deepEqual(await send(lan, 'b', LIMITED, 'loopback'), from('127.0.0.1', 'b'))
    assert.deepEqual(await send(lan, 'c', LIMITED), from('10.0.0.3', 'a', 'c', 'moved'))
  },
}
