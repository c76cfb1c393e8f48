import { describe, expect, it } from 'vitest'
import { play, Simulation } from '../../sim/index.ts'
import { bounds, prometheusText } from '../../src/index.ts'
import { IS_FULL } from '../full.ts'
import { packetRate, recordPackets } from './traffic.ts'

const HOUR_MS = 3_600_000
const KEYS = [
  ['without keys', {}],
  ['with keys', { keys: [new Uint8Array(32).fill(7)] }],
]

async function started(members, options = {}, more = {}) {
  const sim = new Simulation({ seed: 1, members, warm: true, options: () => options, ...more })
  await sim.run(3013)
  return sim
}

const overloadOf = (sim, host) => sim.cluster(host).stats().overload
const listing = (sim, name) =>
  sim.running.filter((host) => host !== name && sim.cluster(host).member(name) !== undefined)

function slowDown(sim, load) {
  for (const host of sim.running) sim.busy(host, HOUR_MS, load)
}

function repeat(sim, everyMs, action) {
  action()
  sim.at(sim.now + everyMs, () => repeat(sim, everyMs, action))
}

/** Gives a member more to gossip than an overloaded one may send. */
function keepGossiping(sim, host) {
  repeat(
    sim,
    211,
    () =>
      void sim
        .cluster(host)
        .setMetadata(sim.now)
        .catch(() => {}),
  )
}

/** Throttles m0, as a CPU limit does. */
async function stutter(sim, forMs, { pauseMs = 293, everyMs = 317 } = {}) {
  sim.busy('m0', HOUR_MS, { lateMs: 0.001, datagramMs: 0 })
  for (const until = sim.now + forMs; sim.now < until; await sim.run(everyMs)) {
    // Sets a timer that is due early in the pause, so that every wait is long.
    void sim.cluster('m0').broadcast(1)
    sim.pause('m0', pauseMs)
  }
}

/** Lets a host vanish, and expects that it alone is removed, in the promised time. */
async function expectRemoval(sim, host) {
  const { convergenceMs } = bounds({ members: sim.running.length })
  sim.vanish(host)
  await sim.runUntil(() => listing(sim, host).length === 0, { withinMs: 2 * convergenceMs })
  expect(sim.stats().membership.leaves.failed).toBe(sim.running.length)
}

it('96 members that handle 100 datagrams a second are idle 15 s after 24 more have started', async () => {
  await using sim = await started(96, {}, { checks: false })
  const load = { lateMs: 10, datagramMs: 10 }
  slowDown(sim, load)
  await sim.run(10_000)
  for (let index = 0; index < 24; index++) {
    sim.add(`x${index}`)
    sim.busy(`x${index}`, HOUR_MS, load)
    await sim.run(300)
  }
  await sim.run(15_000)
  const { suspicions } = sim.stats().membership
  expect(await packetRate(sim, 10_000)).toBeLessThan(5)
  expect(sim.stats().membership).toMatchObject({ suspicions, leaves: { failed: 0 } })
  expect(sim.converged()).toBe(true)
})

describe.each(KEYS)('Overload slows a cluster down, %s', (_title, options) => {
  it('a restart removes nobody, and traffic returns to its idle rate', async () => {
    await using sim = await started(20, options)
    slowDown(sim, { lateMs: 10, datagramMs: 40 })
    const hosts = sim.running.slice(15)
    for (const host of hosts) sim.leave(host)
    await sim.run(3217)
    for (const host of hosts) sim.restart(host)
    await sim.run(30_000)
    expect(await packetRate(sim, 10_000)).toBeLessThan(3)
    expect([sim.converged(), sim.stats().membership.leaves.failed]).toEqual([true, 0])
  })

  it('a split removes only the other side, and traffic returns to its idle rate after it and after the heal', async () => {
    await using sim = await started(20, options)
    slowDown(sim, { lateMs: 10, datagramMs: 40 })
    sim.partition(sim.running.slice(0, 9), sim.running.slice(9))
    await sim.run(30_000)
    // Failed members and lost seeds are still contacted, so the idle rate of a split cluster is higher.
    await using spare = await started(20, options)
    spare.partition(spare.running.slice(0, 9), spare.running.slice(9))
    await spare.run(30_000)
    expect(await packetRate(sim, 10_000)).toBeLessThan(1.25 * (await packetRate(spare, 10_000)))
    sim.heal()
    await sim.run(30_000)
    expect(await packetRate(sim, 10_000)).toBeLessThan(3)
    expect([sim.converged(), sim.stats().membership.leaves.failed]).toEqual([true, 2 * 9 * 11])
  })

  it.each([
    [2, 250],
    [16, 60],
    [16, 250],
  ])('a host that dies among %d is removed, with timers %d ms late', async (members, lateMs) => {
    await using sim = await started(members, options)
    slowDown(sim, { lateMs, datagramMs: 10 })
    await sim.run(10_171)
    // Delays are random, so the estimate is sometimes 0.
    await sim.runUntil(() => overloadOf(sim, 'm0').cpuWaitMs > 0, { withinMs: 30_000 })
    await expectRemoval(sim, 'm1')
  })

  it("an outsider's flood cannot switch detection off", async () => {
    await using sim = await started(5, options)
    const stranger = sim.stranger()
    const tape = stranger.record({ from: ['m4'] })
    await sim.run(2000)
    tape.stop()
    slowDown(sim, { lateMs: 1, datagramMs: 10 })
    // Noise and replays of the host that will die take nine tenths of each CPU.
    const datagrams = [new Uint8Array(60), ...tape.datagrams.map(({ bytes }) => bytes)]
    repeat(sim, 331, () => {
      for (const host of sim.running)
        for (let index = 0; index < 30; index++) stranger.send(host, datagrams[index % datagrams.length])
    })
    await sim.run(7000)
    expect(overloadOf(sim, 'm0').cpuWaitMs).toBeGreaterThan(0)
    await expectRemoval(sim, 'm4')
  })
})

it.each([
  ['A long path', (sim) => sim.network({ latencyMs: [180, 220] })],
  ['Packet loss', (sim) => sim.network({ loss: 0.2 })],
  ['A dead peer', (sim) => sim.vanish('m3')],
  ['One stall', (sim) => sim.pause('m0', 2717)],
  ['Work in short slices', (sim) => sim.work('m0', 15_000, 37)],
  ['Work in long slices', (sim) => sim.work('m0', 15_000, 233)],
])('O1 %s is not overload', async (_title, fault) => {
  await using sim = await started(6)
  keepGossiping(sim, 'm1')
  fault(sim)
  while (sim.now < 20_000) {
    await sim.run(487)
    for (const host of sim.running) expect(overloadOf(sim, host)).toEqual({ cpuWaitMs: 0, heldBackMs: 0 })
  }
})

describe('O2 A member that has spent its budget', () => {
  /** Its timers are punctual again, but its estimate will stay high for some seconds. So any delay is the budget's. */
  async function spent(prepare = () => {}) {
    const sim = await started(8)
    prepare(sim)
    keepGossiping(sim, 'm1')
    await stutter(sim, 10_000)
    expect(overloadOf(sim, 'm0').cpuWaitMs).toBeGreaterThan(150)
    expect(overloadOf(sim, 'm0').heldBackMs).toBeGreaterThan(3000)
    return sim
  }

  it('gossips less, but probes in every interval and acks at once', async () => {
    await using sim = await spent()
    const packets = recordPackets(sim)
    // The stalls may have raised its local health score, which stretches the interval (L2).
    const intervalsMs = []
    sim.on('packet', ({ from, kind }) => {
      if (from === 'm0' && kind === 'ping') intervalsMs.push(1000 * (sim.cluster('m0').stats().localHealth + 1))
    })
    await sim.run(2000)
    const sent = (host, kind) => packets.filter((packet) => packet.from === host && packet.kind === kind)
    expect(sent('m0', 'gossip').length).toBeLessThan(sent('m2', 'gossip').length / 3)
    const pings = packets.filter(({ to, kind }) => to === 'm0' && kind === 'ping')
    expect(pings).not.toEqual([])
    expect(sent('m0', 'ack')).toMatchObject(
      pings.map(({ from, atMs }) => ({ to: from, atMs: expect.closeTo(atMs, -1) })),
    )
    await sim.runUntil(() => intervalsMs.length >= 2, { withinMs: 5000 })
    const [first, second] = sent('m0', 'ping')
    expect(second.atMs - first.atMs).toBeCloseTo(intervalsMs[0], -1)
  })

  it('refutes at once', async () => {
    await using sim = await spent()
    sim.on('packet', ({ from, kind }) => (from === 'm0' && kind === 'ack' ? 'drop' : 'pass'))
    void sim
      .cluster('m3')
      .probe('m0')
      .catch(() => {})
    // Without its acks, only gossip can carry the refutation promptly.
    await sim.runUntil(() => sim.stats().membership.suspicions > 0, { withinMs: 3000 })
    const packets = recordPackets(sim)
    expect(overloadOf(sim, 'm0').cpuWaitMs).toBeGreaterThan(100)
    await sim.runUntil(() => sim.stats().membership.recoveries > 0, { withinMs: 20 })
    expect(packets).toContainEqual(expect.objectContaining({ from: 'm0', kind: 'gossip' }))
  })

  it('sends its leave notices at once', async () => {
    await using sim = await spent()
    sim.leave('m0')
    await sim.run(20)
    expect(listing(sim, 'm0')).toEqual([])
  })

  it('renews its lease', async () => {
    const terms = []
    const voters = ['m2', 'm3', 'm4']
    await using sim = await spent((early) => {
      early
        .cluster('m0')
        .lease('job', { voters, leaseMs: 2000 })
        .on('gain', (term) => terms.push(term))
      for (const host of voters) early.cluster(host).lease('job', { voters, leaseMs: 2000, candidate: false })
    })
    await stutter(sim, 10_000)
    expect(terms.map(({ signal }) => signal.aborted)).toEqual([false])
  })
})

it('O2 The gossip settings remain a ceiling under overload', async () => {
  await using sim = await started(8, { gossipPerSecond: 3, gossipBurst: 3 })
  slowDown(sim, { lateMs: 30 })
  keepGossiping(sim, 'm0')
  const packets = recordPackets(sim)
  await sim.run(10_000)
  expect(overloadOf(sim, 'm0').cpuWaitMs).toBeGreaterThan(0)
  const { length } = packets.filter(({ from, kind }) => from === 'm0' && kind === 'gossip')
  expect(length).toBeGreaterThan(15)
  expect(length).toBeLessThanOrEqual(33)
})

it('O3 An overloaded member waits longer for an ack before it suspects a peer', async () => {
  const suspects = async (run) => {
    await using sim = await started(2)
    // An idle member has too few timers to measure its overload at all times.
    keepGossiping(sim, 'm0')
    await run(sim, 10_171)
    const accusers = []
    sim.on('suspect', (observer) => accusers.push(observer))
    sim.on('packet', ({ from, kind }) => (from === 'm1' && kind === 'ack' ? { delayMs: 1400 } : 'pass'))
    await run(sim, 5000)
    return accusers.includes('m0')
  }
  // Longer pauses would be stalls, which extend a probe by themselves (W2).
  const throttle = (sim, forMs) => stutter(sim, forMs, { pauseMs: 89, everyMs: 97 })
  expect([await suspects((sim, forMs) => sim.run(forMs)), await suspects(throttle)]).toEqual([true, false])
})

it('A member that holds back for long warns once with the remedy, and has metrics', async () => {
  await using sim = await started(5)
  const warnings = []
  for (const host of sim.running)
    sim.cluster(host).on('warning', ({ code, message }) => warnings.push({ host, code, message }))
  const metric = (name) =>
    Number(new RegExp(`^rollcall_overload_${name}\\S* (.+)$`, 'm').exec(prometheusText(sim.cluster('m0').stats()))[1])
  sim.busy('m0', 100_000, { lateMs: 60 })
  keepGossiping(sim, 'm1')
  await sim.run(20_000)
  expect(warnings).toEqual([])
  await sim.run(79_000)
  expect(warnings).toEqual([
    {
      host: 'm0',
      code: 'ROLLCALL_LIMIT',
      message: expect.stringMatching(/overloaded for 2[01] s.*Raise its CPU limit/),
    },
  ])
  expect(metric('cpu_wait_seconds')).toBeLessThanOrEqual(0.25)
  expect(metric('cpu_wait_seconds')).toBeGreaterThan(0.02)
  await sim.run(6000)
  const { heldBackMs } = overloadOf(sim, 'm0')
  expect(heldBackMs).toBeGreaterThan(50_000)
  await sim.run(3000)
  expect(metric('cpu_wait_seconds')).toBe(0)
  expect(metric('held_back_seconds_total')).toBeCloseTo(heldBackMs / 1000)
})

it('H3 An overloaded member that is left alone reaches the last of many dead seeds', async () => {
  const seeds = ['10.0.0.1', ...Array.from({ length: 24 }, (_, index) => `10.0.0.${100 + index}`), '10.0.0.3']
  await using sim = new Simulation({ seed: 1, members: 2, options: (host) => ({ seeds: host === 'm1' ? seeds : [] }) })
  await sim.run(5013)
  sim.busy('m1', HOUR_MS, { lateMs: 50, datagramMs: 0.1 })
  sim.leave('m0')
  await sim.run(20_000)
  sim.add('late')
  // The seeds are tried in random order, so the time varies between 2 and 100 s.
  await sim.runUntil(() => sim.converged(), { withinMs: 240_000 })
  expect(listing(sim, 'late')).toEqual(['m1'])
})

it('P5 A stall of a newcomer is not taken for its round trip', async () => {
  await using sim = await started(16)
  // Taken at each join, since a later probe that falls into the stall is a real sample.
  const firstMs = []
  for (const cluster of sim.hosts.map((host) => sim.cluster(host)))
    cluster.on('join', () => firstMs.push(cluster.rtt('new')?.smoothedMs ?? 0))
  // Anti-entropy would admit the silent newcomer (R6), and a probe could then precede its join.
  sim.on('packet', ({ from, kind }) => (kind === 'hello' && from !== 'new' ? 'drop' : 'pass'))
  sim.add('new')
  await sim.runUntil(() => listing(sim, 'new').length > 0, { withinMs: 1000 })
  sim.pause('new', 800)
  await sim.run(3000)
  expect(listing(sim, 'new')).toHaveLength(16)
  expect(firstMs).toHaveLength(16)
  expect(Math.max(...firstMs)).toBeLessThan(50)
})

it('Work in slices is no wait for a CPU, also where datagrams have a cost', async () => {
  await using sim = await started(3)
  slowDown(sim, { lateMs: 0.001, datagramMs: 0.1 })
  sim.work('m0', HOUR_MS, 103)
  keepGossiping(sim, 'm0')
  await sim.run(7000)
  expect(overloadOf(sim, 'm0').cpuWaitMs).toBe(0)
})

it.runIf(IS_FULL)('With CPU to spare, a member that reaches only one of 19 peers mostly stays listed', async () => {
  const runs = 95
  let removals = 0
  for (let seed = 1; seed <= runs; seed++) {
    await using sim = await started(20, {}, { seed, checks: false })
    const hidden = sim.hosts.slice(0, -1).toSpliced(seed % 19, 1)
    sim.cut(['m19'], hidden)
    sim.cut(hidden, ['m19'])
    await sim.run(10_000)
    if (sim.stats().membership.leaves.failed > 0) removals++
  }
  expect(removals).toBeLessThan(runs / 4)
})

it('A repair that began under overload retries at the usual pace afterwards', async () => {
  const load = { atMs: 8786, do: 'busy', lateMs: 180, datagramMs: 2.8 }
  const steps = [
    { atMs: 4805, do: 'pause', host: 'm0', forMs: 7000, suspend: true },
    { atMs: 5712, do: 'restart', host: 'm7' },
    { atMs: 5873, do: 'add', host: 'm8' },
    { atMs: 5873, do: 'publish', host: 'm7', count: 1, bytes: 0 },
    { ...load, host: 'm4', forMs: 600 },
    { ...load, host: 'm7', forMs: 1400 },
    { atMs: 11_805, do: 'restart', host: 'm0' },
  ]
  const { outcome } = await play({ seed: 41_670, members: 8, settings: {}, network: {}, clocks: {}, steps })
  expect(outcome).toEqual({ ok: true })
})
