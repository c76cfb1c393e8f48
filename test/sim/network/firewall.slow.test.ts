import dgram from 'node:dgram'
import net from 'node:net'
import { describe, expect, it } from 'vitest'
import { datagramsFailed } from '../../../sim/checks/excuses.ts'
import { Simulation } from '../../../sim/index.ts'
import { ordinaryOptions } from '../../ordinary.ts'
import { answersNode } from '../node/hosts.ts'

answersNode()

/** Logs what arrives at UDP port 9000, and echoes on TCP port 7. */
function service({ cluster }) {
  cluster.on('warning', () => {})
  const log = []
  const failed = ({ code }) => log.push(code)
  const udp = dgram.createSocket('udp4', (bytes) => log.push(String(bytes))).bind(9000)
  net.createServer((socket) => socket.on('error', () => {}).pipe(socket)).listen(7)
  let tcp
  return {
    log,
    send: (host) => udp.send('datagram', 9000, host),
    broadcast: () => (udp.setBroadcast(true), udp.send('broadcast', 9000, '255.255.255.255')),
    sendConnected(host) {
      const socket = dgram.createSocket('udp4').on('error', failed)
      socket.connect(9000, host, () => socket.send('datagram'))
    },
    connect(host) {
      tcp = net.connect(7, host, () => log.push('connected')).on('error', failed)
      tcp.on('data', (bytes) => log.push(String(bytes)))
    },
    write: () => tcp.write('echo'),
  }
}

/** Without seeds the members stay silent, and take none of the hosts' ICMP tokens. */
async function started(options = (name) => ({ ...ordinaryOptions(name), seeds: [] })) {
  const sim = new Simulation({ seed: 1, members: ['a', 'b', 'c'], service, options })
  await sim.run(1370)
  /** What all hosts log within 100 ms. */
  const act = async (host, method, to, times = 1) => {
    for (let count = 0; count < times; count++) await sim.call(host, (own) => void own[method](to))
    await sim.run(100)
    return [...sim.services.values()].flatMap(({ log }) => log.splice(0)).join(' ')
  }
  return { sim, act }
}

describe('A cut', () => {
  const REFUSED = 'ECONNREFUSED'

  it.each([
    [{}, ['', '', '', 'datagram']],
    [{ both: true }, ['', '', '', '']],
    [{ stateful: true }, ['', '', 'connected', 'datagram']],
    [{ stateful: true, both: true }, ['', '', '', '']],
    [{ reject: true }, [REFUSED, REFUSED, '', 'datagram']],
    [{ reject: true, both: true }, [REFUSED, REFUSED, REFUSED, REFUSED]],
    [{ reject: true, stateful: true, both: true }, [REFUSED, REFUSED, REFUSED, REFUSED]],
    [{ protocol: 'tcp' }, ['', 'datagram', '', 'datagram']],
    [{ protocol: 'udp' }, ['connected', '', 'connected', 'datagram']],
    [{ protocol: 'tcp', reject: true, both: true }, [REFUSED, 'datagram', REFUSED, 'datagram']],
  ])('with %j decides about new flows until it is healed', async (options, expected) => {
    const { sim, act } = await started()
    const attempts = async () => [
      await act('a', 'connect', 'b'),
      await act('a', 'sendConnected', 'b'),
      await act('b', 'connect', 'a'),
      await act('b', 'sendConnected', 'a'),
    ]
    sim.cut(['a'], ['b'], options)
    expect(await attempts()).toEqual(expected)
    const reached = [sim.reaches('a', 'b'), sim.reaches('b', 'a'), sim.reaches('a', 'c')]
    expect(reached).toEqual([false, !options.both, true])
    sim.heal(['a'], ['b'])
    expect(await attempts()).toEqual(['connected', 'datagram', 'connected', 'datagram'])
  })

  it.each([[[]], [[['a'], ['b']]]])('adds up with others, of which heal(...%j) leaves none', async (groups) => {
    const { sim, act } = await started()
    sim.cut(['a'], ['b'], { reject: true })
    sim.cut(['a'], ['b'], { protocol: 'tcp' })
    expect([await act('a', 'connect', 'b'), await act('a', 'sendConnected', 'b')]).toEqual(['', REFUSED])
    sim.heal(...groups)
    sim.cut(['a'], ['b'], { protocol: 'tcp' })
    expect(await act('a', 'sendConnected', 'b')).toBe('datagram')
  })

  it.each([{ protocol: 'icmp' }, { stateful: 'yes' }, { statefull: true }, null])('refuses %j', async (options) => {
    const { sim } = await started()
    expect(() => sim.cut(['a'], ['b'], options)).toThrow(expect.objectContaining({ code: 'SIMULATION_OPTIONS' }))
    expect(sim.reaches('a', 'b')).toBe(true)
  })
})

it.each([
  ['tcp', 'connect', false],
  ['udp', 'send', false],
  ['udp', 'probe', true],
])("Under a rule for %s, a blocked %s may excuse a member's removal: %s", async (protocol, method, excuses) => {
  const { sim, act } = await started(excuses ? ordinaryOptions : undefined)
  sim.cut(['a'], ['b'], { protocol })
  await (excuses ? sim.settle(sim.cluster('a').probe('b')) : act('a', method, 'b'))
  expect(sim.stats().faults.cut).toBeGreaterThan(0)
  expect(datagramsFailed(sim.checks, 0, ...sim.checks.lives)).toBe(excuses)
})

describe('A stateful rule', () => {
  it('passes an older TCP connection, however long it is idle', async () => {
    const { sim, act } = await started()
    await act('a', 'connect', 'b')
    sim.cut(['a'], ['b'], { stateful: true, both: true })
    await sim.run(600_000)
    expect(await act('a', 'write')).toBe('echo')
  })

  it.each([
    ['an unreplied flow', [], 30_000],
    ['one exchange', ['a'], 30_000],
    ['a short conversation', ['a', 'b', 'a'], 30_000],
    ['a stream', ['a', 2100, 'b'], 120_000],
    ['a long flow without a reply', [2100, 'b'], 30_000],
  ])('forgets %s after its timeout, also if it is older than the rule', async (_, more, timeoutMs) => {
    const arrivesAfter = async (idleMs, isOlder) => {
      const { sim, act } = await started()
      const cut = () => sim.cut(['a'], ['b'], { stateful: true })
      if (!isOlder) cut()
      await act('a', 'sendConnected', 'b')
      for (const next of ['b', ...more]) await (next > 0 ? sim.run(next) : act(next, 'send', next === 'a' ? 'b' : 'a'))
      await sim.run(idleMs)
      if (isOlder) cut()
      return act('a', 'send', 'b')
    }
    for (const isOlder of [false, true]) {
      expect(await arrivesAfter(timeoutMs - 300, isOlder)).toBe('datagram')
      expect(await arrivesAfter(timeoutMs, isOlder)).toBe('')
    }
  })

  it('blocks an older flow to which its host has never replied', async () => {
    const { sim, act } = await started()
    await act('a', 'send', 'b')
    sim.cut(['a'], ['b'], { stateful: true })
    expect(await act('a', 'send', 'b')).toBe('')
  })

  it('lets two hosts open a flow for each other, but not for broadcasts', async () => {
    const { sim, act } = await started()
    sim.cut(['a'], ['b', 'c'], { stateful: true, both: true })
    expect([await act('a', 'send', 'b'), await act('a', 'send', 'b')]).toEqual(['', ''])
    expect([await act('b', 'send', 'a'), await act('a', 'send', 'b')]).toEqual(['datagram', 'datagram'])
    expect(await act('a', 'broadcast')).toBe('broadcast')
  })

  it.each([
    ['a restart', 'datagram', (sim) => sim.restart('b')],
    ['a reboot', '', (sim) => (sim.vanish('b'), sim.restart('b'))],
    ['a move of the sender', '', (sim) => sim.restart('a', { newAddress: true })],
  ])('after %s lets in: %j', async (_, expected, fault) => {
    const { sim, act } = await started()
    await act('b', 'send', 'a')
    sim.cut(['a'], ['b'], { stateful: true })
    fault(sim)
    await sim.run(100)
    expect(await act('a', 'send', 'b')).toBe(expected)
  })

  it('leaves a cluster whole, even without a bridge', async () => {
    const { sim } = await started(ordinaryOptions)
    await sim.run(9300)
    sim.cut(['a'], ['b', 'c'], { stateful: true, both: true })
    await sim.run(130_000)
    expect([sim.converged(), sim.converged({ perSide: true })]).toEqual([true, true])
    expect(sim.stats().membership.leaves.failed).toBe(0)
  })
})

describe('A rejecting rule', () => {
  it("shares the host's ICMP limit between both protocols", async () => {
    const { sim, act } = await started()
    sim.cut(['a'], ['b'], { reject: true })
    expect((await act('a', 'sendConnected', 'b', 10)).split(' ')).toHaveLength(6)
    expect(await act('a', 'connect', 'b')).toBe('')
    await sim.run(1000)
    expect(sim.service('a').log).toEqual(['ECONNREFUSED'])
  })

  it('only stalls an established connection', async () => {
    const { sim, act } = await started()
    await act('a', 'connect', 'b')
    sim.cut(['a'], ['b'], { reject: true })
    expect(await act('a', 'write')).toBe('')
    await sim.run(5000)
    sim.heal()
    await sim.run(5000)
    expect(sim.service('a').log).toEqual(['echo'])
  })

  it('is silent once its machine is gone', async () => {
    const { sim, act } = await started()
    sim.cut(['a'], ['b'], { reject: true })
    sim.vanish('b')
    expect(await act('a', 'sendConnected', 'b')).toBe('')
  })
})

it.each([
  ['a crash', [true, true], (sim) => sim.crash('b')],
  ['a partition', [false, false], (sim) => sim.partition(['b'])],
  ['a lost machine', [false, false], (sim) => sim.vanish('b')],
  ['a disconnect', [false, false], (sim) => sim.disconnect('b', 1000)],
  ['a router', [false, true], (sim) => sim.translate('b', '10.9.9.9')],
])('reaches() after %s is %j', async (_, expected, fault) => {
  const { sim } = await started()
  fault(sim)
  expect([sim.reaches('a', 'b'), sim.reaches('b', 'a')]).toEqual(expected)
})
