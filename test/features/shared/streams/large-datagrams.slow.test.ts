/** Runs of segments and the latency of long messages, at the public API. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { pathLimits, mtuWarning } from '../../../../src/runtime/path-limits.ts'
import { kindAt } from '../../../../src/wire/header.ts'
import { IS_FULL, sample } from '../../../full.ts'
import { range, WITH_KEYS } from '../../topics/support.ts'

const STREAM_KIND = 18

async function started(members, options, more = {}) {
  const sim = new Simulation({ seed: 1, members, warm: true, options: () => options, ...more })
  await sim.run(2000)
  const seen = { warnings: [], suspicions: 0, gaps: 0, received: [], large: [] }
  for (const name of sim.hosts) sim.cluster(name).on('warning', ({ message }) => seen.warnings.push(message))
  sim.on('suspect', () => seen.suspicions++)
  sim.on('datagram', (from, to, bytes) => {
    if (bytes.length > 1232) seen.large.push({ link: `${from} ${to}`, kind: kindAt(bytes), bytes: bytes.length })
  })
  const topic = sim.cluster('m1').topic('t')
  topic.subscribe(({ number }) => seen.received.push(number))
  await sim.settle(sim.cluster('m0').topic('t').publish({ number: 0 }))
  await sim.run(1000)
  topic.on('gap', () => seen.gaps++)
  return Object.assign(sim, { seen })
}

/** Publishes the messages from 1 to `count`, and checks that all arrive in order and that nobody is suspected. */
async function transfer(sim, count, halfway = () => {}) {
  const publish = async () => {
    for (let number = 1; number <= count; number++) {
      if (number === count / 2) halfway()
      await sim
        .cluster('m0')
        .topic('t')
        .publish({ number, text: 'x'.repeat(number % 3 === 0 ? 50 : 9000) })
    }
  }
  await sim.settle(publish(), { withinMs: 300_000 })
  await sim.runUntil(() => sim.seen.received.at(-1) === count, { withinMs: 60_000 })
  expect(sim.seen).toMatchObject({ received: range(count + 1), gaps: 0, suspicions: 0 })
}

describe.each([
  ['2 members', 2, {}],
  ['3 members with keys and the thread', 3, { ...WITH_KEYS, thread: true }],
  ['50 members with keys', 50, WITH_KEYS],
])('Among %s and mtu 9000', (_title, members, others) => {
  const options = { ...others, mtu: 9000 }

  it('only streams use large datagrams, and those fit', async () => {
    await using sim = await started(members, options, { network: { mtu: 9000, latencyMs: 0.5 } })
    await transfer(sim, 100)
    expect(new Set(sim.seen.large.map(({ link, kind }) => `${String(link)} ${String(kind)}`))).toEqual(
      new Set([`m0 m1 ${STREAM_KIND}`]),
    )
    expect(Math.max(...sim.seen.large.map(({ bytes }) => bytes))).toBeGreaterThan(8000)
    expect([sim.cluster('m0').stats().streams.retransmissions, sim.seen.warnings]).toEqual([0, []])
  })

  it.each([0.01, 0.1])('a loss of %d loses no message, and is not blamed on the option', async (loss) => {
    await using sim = await started(members, options)
    sim.link('m0', 'm1', { loss })
    sim.link('m1', 'm0', { loss })
    await transfer(sim, 400)
    expect(sim.seen.warnings).toEqual([])
  })

  it('an MTU that falls in mid-transfer loses no message, and causes one warning', async () => {
    await using sim = await started(members, options)
    await transfer(sim, 800, () => sim.network({ mtu: 1500 }))
    expect(sim.seen.warnings).toEqual([
      expect.stringMatching(/^large datagrams to "m1" keep getting lost.*mtu is 9000/),
    ])
  })
})

it.runIf(IS_FULL)(
  'Two members that exchange messages do not suspect each other in ten minutes of 10 % loss (P10)',
  async () => {
    await using sim = await started(2, {})
    sim.network({ loss: 0.1 })
    sim.cluster('m1').on('message', () => {})
    for (let sent = 0; sent < 12_000; sent++) {
      sim.cluster('m0').send('m1', sent)
      await sim.run(50)
    }
    expect(sim.seen.suspicions).toBe(0)
  },
)

describe('Datagrams stay small', () => {
  it.each([undefined, 1500])('with mtu %s', async (mtu) => {
    await using sim = await started(2, { mtu })
    await transfer(sim, 100)
    expect(sim.seen.large).toEqual([])
  })

  it('through a relay', async () => {
    await using sim = await started(3, { mtu: 9000 })
    sim.cut(['m0'], ['m1'])
    await transfer(sim, 100)
    expect(sim.cluster('m2').stats().streams.forwarded).toBeGreaterThan(400)
    expect(sim.seen.large.filter(({ link }) => link !== 'm0 m1')).toEqual([])
  })
})

it('Large datagrams come back when the path carries them again', async () => {
  await using sim = await started(2, { mtu: 9000 }, { network: { mtu: 1500 } })
  await transfer(sim, 200)
  sim.network({})
  await sim.run(60_000)
  Object.assign(sim.seen, { received: [0], large: [] })
  await transfer(sim, 200)
  expect(Math.max(...sim.seen.large.map(({ bytes }) => bytes))).toBeGreaterThan(8000)
})

it.each(sample([425_984, 2_097_152]))(
  'Many senders leave room in a stalled receive buffer of %i bytes',
  async (receiveBufferBytes) => {
    await using sim = await started(12, { mtu: 65_536 }, { receiveBufferBytes })
    sim.cluster('m1').on('message', () => {})
    for (const name of sim.hosts.slice(2))
      for (let sent = 0; sent < 3; sent++) sim.cluster(name).send('m1', 'x'.repeat(1_000_000))
    await sim.run(10)
    sim.pause('m1', 300)
    await sim.run(3000)
    expect(sim.seen.large.length).toBeGreaterThan(100)
    expect([sim.stats().faults.buffer, sim.seen.suspicions]).toEqual([0, 0])
  },
)

describe.each([{}, { ...WITH_KEYS, mtu: 9000 }])('With %j, an echo', (options) => {
  async function roundTrips(bytes, latencyMs) {
    await using sim = await started(2, options, { network: { latencyMs } })
    sim.cluster('m1').on('message', ({ data, reply }) => reply(data))
    const fromMs = sim.now
    await sim.settle(sim.cluster('m0').ask('m1', 'x'.repeat(bytes)))
    return Math.round((sim.now - fromMs) / (2 * latencyMs))
  }

  it('of 5 kB waits for no timer', async () => expect(await roundTrips(5000, 0.1)).toBe(1))
  it('of 100 kB takes three round trips after an idle second', async () =>
    expect(await roundTrips(100_000, 10)).toBe(3))
})

describe('The limit of a path', () => {
  const machine = { owns: (host) => host === '10.0.0.1', loopbackMtu: 32_768, interfaceMtu: () => 1500 }

  it.each([
    ['127.0.0.1', '127.0.0.2', 32_720],
    ['10.0.0.1', '10.0.0.1', 32_720],
    ['10.0.0.1', '10.0.0.2', 1232],
    ['198.51.100.1', '198.51.100.1', 1232],
  ])('from %s to %s is %i bytes', (own, peer, bytes) => {
    expect(pathLimits(undefined, {}, machine).datagramBytes(own, peer)).toBe(bytes)
  })

  it('is questioned if the interface has less', () => {
    expect(mtuWarning(9000, '10.0.0.1', machine).message).toMatch(
      /^mtu is 9000, but the interface of 10.0.0.1 has an MTU of 1500/,
    )
    expect(mtuWarning(1500, '10.0.0.1', machine)).toBeUndefined()
  })
})
