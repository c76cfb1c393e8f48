/** A seed leaves while its first peer lists it, and is not listed by it yet (D1). */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { ordinaryOptions, podNames } from '../ordinary.ts'

const [SEED, NEWCOMER, OTHER] = podNames(3)

const NETWORKS = [
  { profile: 'lan', latencyMs: 1.3 },
  { profile: 'fast', latencyMs: 0.3 },
  { profile: 'wan', latencyMs: 83 },
]

/** Returns when the newcomer's `start()` resolves. `losesAck` drops the ack that validates it. */
async function justJoined({ seed = 1, profile = 'lan', latencyMs = 1.3, members = [SEED], losesAck = false } = {}) {
  const options = (name) => ({ ...ordinaryOptions(name), profile, seeds: [SEED] })
  const sim = new Simulation({ seed, members, network: { latencyMs }, options })
  await sim.run(7919)
  let toLose = losesAck ? 1 : 0
  sim.on('packet', ({ from, to, kind }) =>
    from === NEWCOMER && to === SEED && kind === 'ack' && toLose-- > 0 ? 'drop' : 'pass',
  )
  sim.add(NEWCOMER)
  const reasons = []
  sim.cluster(NEWCOMER).on('leave', (_, reason) => reasons.push(reason))
  await sim.runUntil(() => sim.cluster(NEWCOMER).state === 'running')
  expect(sim.cluster(SEED).member(NEWCOMER)).toBeUndefined()
  return Object.assign(sim, { reasons })
}

describe.each(NETWORKS)('D1 Under $profile, a newcomer whose start() has just resolved', (network) => {
  it.each([false, true])('knows of the leave of its lone seed when that resolves (ack lost: %s)', async (losesAck) => {
    await using sim = await justJoined({ ...network, losesAck })
    expect(await sim.settle(sim.cluster(SEED).leave())).toEqual({ spread: true })
    expect(sim.reasons).toEqual(['left'])
  })

  it('knows of two peers that leave together, although one has not got its ack', async () => {
    await using sim = await justJoined({ ...network, members: [SEED, OTHER], losesAck: true })
    await sim.settle(Promise.all([SEED, OTHER].map((name) => sim.cluster(name).leave())))
    expect(sim.reasons).toEqual(['left', 'left'])
  })
})

it('D1 Two newcomers that have not met yet both know of the leave of their seed', async () => {
  const options = (name) => ({ ...ordinaryOptions(name), profile: 'wan', seeds: [SEED] })
  await using sim = new Simulation({ seed: 1, members: [SEED], network: { latencyMs: 83 }, options })
  await sim.run(7919)
  sim.add(NEWCOMER)
  await sim.run(293)
  // It is validated after the list has left for the distant newcomer, and so is not on it.
  sim.add(OTHER)
  sim.link(SEED, OTHER, { latencyMs: 1.3 })
  sim.link(OTHER, SEED, { latencyMs: 1.3 })
  const reasons = []
  sim.on('leave', (_, __, reason) => reasons.push(reason))
  await sim.runUntil(() => sim.cluster(NEWCOMER).state === 'running')
  expect(sim.cluster(SEED).size).toBe(2)
  expect(await sim.settle(sim.cluster(SEED).leave())).toEqual({ spread: true })
  expect(reasons).toEqual(['left', 'left'])
})

/** Returns when the lone seed has sent its list to the newcomer. `changes` has other options by host. */
async function justServed({ profile, latencyMs }, changes = {}) {
  const options = (name) => ({ ...ordinaryOptions(name), profile, seeds: [SEED], ...changes[name] })
  const sim = new Simulation({ seed: 1, members: [SEED], network: { latencyMs }, options })
  await sim.run(7919)
  let hasSentList = false
  sim.on('packet', ({ kind }) => void (hasSentList ||= kind === 'page'))
  sim.add(NEWCOMER)
  await sim.runUntil(() => hasSentList)
  return sim
}

describe.each(NETWORKS)('D1 Under $profile, a lone seed that has just sent its list', (network) => {
  it('tells the newcomer of its leave', async () => {
    await using sim = await justServed(network)
    const reasons = []
    sim.cluster(NEWCOMER).on('leave', (_, reason) => reasons.push(reason))
    expect(await sim.settle(sim.cluster(SEED).leave())).toEqual({ spread: true })
    expect(reasons).toEqual(['left'])
  })

  // A seed whose own seeds have never replied has not announced itself (N4).
  it.each([[[SEED]], [[SEED, OTHER]]])(
    'needs one ack from a newcomer that leaves at once, with the seeds %j',
    async (seeds) => {
      await using sim = await justServed(network, { [SEED]: { seeds } })
      const began = sim.now
      const leaving = sim.cluster(SEED).leave()
      await sim.runUntil(() => sim.cluster(NEWCOMER).state === 'running')
      const [result] = await sim.settle(Promise.all([leaving, sim.cluster(NEWCOMER).leave()]))
      expect(result).toEqual({ spread: true })
      expect(sim.now - began).toBeLessThan(4.5 * network.latencyMs)
    },
  )

  it('tells the newcomer again if the ack with its leave is lost', async () => {
    await using sim = await justServed(network)
    const reasons = []
    sim.cluster(NEWCOMER).on('leave', (_, reason) => reasons.push(reason))
    let toLose = 1
    sim.on('packet', ({ from, kind }) => (from === SEED && kind === 'ack' && toLose-- > 0 ? 'drop' : 'pass'))
    sim.link(SEED, NEWCOMER, { latencyMs: 0.3 })
    sim.link(NEWCOMER, SEED, { latencyMs: 0.3 })
    expect(await sim.settle(sim.cluster(SEED).leave())).toEqual({ spread: true })
    expect(reasons).toEqual(['left'])
  })

  it.each([{ observe: true }, { name: SEED }])('leaves at once if the list went to %j', async (asker) => {
    await using sim = await justServed(network, { [NEWCOMER]: asker })
    const began = sim.now
    await sim.settle(sim.cluster(SEED).leave())
    expect(sim.now - began).toBeLessThan(1)
  })

  it('gives no empty list to a member that starts during its leave', async () => {
    await using sim = await justServed(network)
    sim.vanish(NEWCOMER)
    const leaving = sim.cluster(SEED).leave()
    sim.add(OTHER)
    await sim.settle(leaving)
    expect(sim.cluster(OTHER).state).toBe('starting')
  })
})

it('D1 An ack from before the leave does not count for it, although a repeated introduction was answered since', async () => {
  await using sim = await justServed({ profile: 'wan', latencyMs: 83 })
  const reasons = []
  sim.cluster(NEWCOMER).on('leave', (_, reason) => reasons.push(reason))
  await sim.runUntil(() => sim.cluster(NEWCOMER).member(SEED) !== undefined)
  sim.link(SEED, NEWCOMER, { latencyMs: 337 })
  let acks = 0
  sim.on('packet', ({ from, kind }) => (from === SEED && kind === 'ack' && ++acks > 1 ? 'drop' : 'pass'))
  await sim.runUntil(() => acks > 0)
  expect(await sim.settle(sim.cluster(SEED).leave())).toEqual({ spread: true })
  expect(acks).toBeGreaterThan(1)
  expect(reasons).toEqual(['left'])
})

it('N3 A seed that only waits for a distant newcomer gives up its name to a successor', async () => {
  const successor = { name: SEED, seeds: [SEED, NEWCOMER] }
  await using sim = await justServed({ profile: 'wan', latencyMs: 83 }, { [OTHER]: successor })
  const leaving = sim.cluster(SEED).leave()
  await sim.runUntil(() => sim.cluster(NEWCOMER).member(SEED) !== undefined)
  sim.add(OTHER)
  const warnings = []
  sim.cluster(OTHER).on('warning', ({ code }) => warnings.push(code))
  for (const host of [SEED, NEWCOMER]) {
    sim.link(host, OTHER, { latencyMs: 1.3 })
    sim.link(OTHER, host, { latencyMs: 1.3 })
  }
  await sim.settle(leaving)
  await sim.run(2917)
  expect(sim.cluster(OTHER).state).toBe('running')
  expect(warnings).not.toContain('ROLLCALL_NAME_TAKEN')
  expect(sim.cluster(NEWCOMER).member(SEED)?.address).toEqual(sim.cluster(OTHER).self.address)
})

it('N3 A leaving member keeps its name until its peer knows of the leave', async () => {
  const options = (host) => ({ ...ordinaryOptions(host), seeds: [NEWCOMER], ...(host === OTHER && { name: SEED }) })
  const service = ({ cluster }) => void cluster.start({ waitForPredecessorMs: 10_000 })
  await using sim = new Simulation({ seed: 1, members: [SEED, NEWCOMER], options, service })
  await sim.run(7919)
  const reasons = []
  sim.cluster(NEWCOMER).on('leave', (_, reason) => reasons.push(reason))
  const lossUntil = sim.now + 317
  sim.on('packet', ({ from, to }) => (from === SEED && to === NEWCOMER && sim.now < lossUntil ? 'drop' : 'pass'))
  const leaving = sim.cluster(SEED).leave()
  sim.add(OTHER)
  await sim.settle(leaving)
  await sim.run(2917)
  expect(reasons).toEqual(['left'])
  expect(sim.cluster(OTHER).state).toBe('running')
})

describe('D1 A lone seed whose newcomer has died before its validation', () => {
  it.each([
    { afterMs: 0, timeoutMs: 5000, withinMs: 251 },
    { afterMs: 0, timeoutMs: 97, withinMs: 97 },
    { afterMs: 251, timeoutMs: 5000, withinMs: 1 },
  ])('leaves within $withinMs ms, $afterMs ms later and with $timeoutMs ms', async (times) => {
    await using sim = await justJoined({ losesAck: true })
    sim.vanish(NEWCOMER)
    await sim.run(times.afterMs)
    const began = sim.now
    expect(await sim.settle(sim.cluster(SEED).leave({ timeoutMs: times.timeoutMs }))).toEqual({ spread: true })
    expect(sim.now - began).toBeLessThan(times.withinMs)
  })
})

it.each([[[SEED]], [[SEED, OTHER]]])(
  'D1 Under wan, a dead newcomer delays a leave among %j by half a second',
  async (members) => {
    await using sim = await justJoined({ profile: 'wan', members, losesAck: true })
    sim.vanish(NEWCOMER)
    const began = sim.now
    expect(await sim.settle(sim.cluster(SEED).leave())).toEqual({ spread: true })
    expect(sim.now - began).toBeLessThan(501)
  },
)

it('D1 A dead newcomer does not delay a leave with three peers, which would tell a live one', async () => {
  const members = podNames(5).filter((name) => name !== NEWCOMER)
  await using sim = await justJoined({ profile: 'wan', members, losesAck: true })
  sim.vanish(NEWCOMER)
  const began = sim.now
  expect(await sim.settle(sim.cluster(SEED).leave())).toEqual({ spread: true })
  expect(sim.now - began).toBeLessThan(53)
})
