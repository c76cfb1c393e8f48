/** A member joins while one of its two seeds is starting too, as in a rolling restart. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { ordinaryOptions, podNames } from '../ordinary.ts'

const [STARTING, NEWCOMER, ...OLD] = podNames(52)
const [RUNNING] = OLD

/** The starting seed knows nobody, and nobody knows it. `sent` counts the packets of the newcomer. */
async function cluster(seeds = [STARTING, RUNNING], newcomerOptions = {}) {
  const options = (name) => ({
    ...ordinaryOptions(name),
    seeds: name === NEWCOMER ? seeds : name === STARTING ? [] : [RUNNING],
    ...(name === NEWCOMER && newcomerOptions),
  })
  const sim = new Simulation({ seed: 1, members: OLD, warm: true, network: { latencyMs: 1 }, options })
  await sim.run(1337)
  sim.add(STARTING)
  await sim.run(11)
  const packets = []
  sim.on('packet', ({ from, to, kind }) => {
    if (from === NEWCOMER) packets.push({ to, kind })
  })
  sim.add(NEWCOMER)
  const sent = (kind, to) => packets.filter((packet) => packet.kind === kind && packet.to === (to ?? packet.to)).length
  return Object.assign(sim, { sent })
}

it.each([
  ['during the first download', 1.7],
  ['after it', 13],
])('R1 It introduces itself to the longer list of a seed that replies %s', async (_, latencyMs) => {
  await using sim = await cluster()
  sim.link(RUNNING, NEWCOMER, { latencyMs })
  await sim.run(47)
  expect(OLD.filter((name) => sim.cluster(name).member(NEWCOMER) === undefined)).toEqual([])
  await sim.runUntil(() => sim.converged(), { withinMs: 5000 })
})

describe.each([1.7, 13])('N4 If only the list of a seed %d ms away has its name', (latencyMs) => {
  const [holder, ...peers] = OLD.toReversed()
  const instances = (sim) => new Set(peers.map((name) => sim.cluster(name).member(holder)?.instance))

  it('the holder can object before most peers have replaced it', async () => {
    await using sim = await cluster([STARTING, RUNNING], { name: holder })
    const noticed = new Set()
    sim.cluster(holder).on('warning', () => noticed.add(holder))
    for (const name of peers) sim.cluster(name).on('leave', (member) => member.name === holder && noticed.add(name))
    sim.link(RUNNING, NEWCOMER, { latencyMs })
    await sim.runUntil(() => noticed.size > 0, { withinMs: 251 })
    await sim.run(4.3)
    expect([...noticed][0]).toBe(holder)
    expect(noticed.size).toBeLessThan(peers.length / 2)
    await sim.run(7919)
    expect(sim.running).not.toContain(NEWCOMER)
    expect(instances(sim)).toEqual(new Set([sim.cluster(holder).self.instance]))
  })

  it.each(['crash', 'vanish'])('it takes the name promptly and without a warning after a %s', async (fault) => {
    await using sim = await cluster([STARTING, RUNNING], { name: holder })
    const warnings = []
    sim.cluster(NEWCOMER).on('warning', ({ code }) => warnings.push(code))
    sim[fault](holder)
    sim.link(RUNNING, NEWCOMER, { latencyMs })
    await sim.run(251)
    expect(instances(sim)).toEqual(new Set([sim.cluster(NEWCOMER).self.instance]))
    expect(warnings).toEqual([])
  })
})

it('R4 It downloads no second list of about the same length while it introduces itself', async () => {
  await using sim = await cluster(OLD.slice(0, 2))
  sim.link(OLD[1], NEWCOMER, { latencyMs: 83 })
  await sim.run(200)
  expect([sim.sent('want', OLD[0]), sim.sent('want', OLD[1])]).toEqual([1, 0])
})

it('H3 It begins no seed round while it introduces itself', async () => {
  await using sim = await cluster([OLD[0], OLD[1], STARTING])
  sim.pause(STARTING, 60_000)
  sim.link(OLD[7], NEWCOMER, { latencyMs: 61 })
  sim.vanish(OLD[8])
  await sim.run(900)
  expect(sim.sent('hello', OLD[1])).toBe(1)
  await sim.runUntil(() => sim.sent('gossip', STARTING) > 0, { withinMs: 5000 })
})

it.each([
  ['at once with CPU to spare', false],
  ['only after two seconds under overload', true],
])('H4 It announces itself to a silent seed %s', async (_, isOverloaded) => {
  await using sim = await cluster()
  sim.pause(STARTING, 60_000)
  if (isOverloaded) sim.busy(NEWCOMER, 60_000, { lateMs: 40, datagramMs: 10 })
  await sim.run(1900)
  expect(sim.sent('gossip', STARTING) === 0).toBe(isOverloaded)
  await sim.runUntil(() => sim.sent('gossip', STARTING) > 0, { withinMs: 10_000 })
})

describe('R1 A redeployed seed that loses its first hello', () => {
  const members = podNames(3)
  const seeds = members.slice(0, 2)
  const [redeployed, other] = seeds

  it('starts after one retry, also if a peer finds it first', async () => {
    for (let seed = 1; seed <= 60; seed++) {
      const options = (name) => ({ ...ordinaryOptions(name), seeds })
      await using sim = new Simulation({ seed, members, warm: true, options })
      await sim.run(11_003)
      sim.leave(redeployed)
      await sim.run(503 + 41 * seed)
      let toLose = 1
      sim.on('packet', ({ from, to, kind }) =>
        from === redeployed && to === other && kind === 'hello' && toLose-- > 0 ? 'drop' : 'pass',
      )
      sim.restart(redeployed)
      await sim.run(293)
      expect(sim.cluster(redeployed).state, `seed ${seed}`).toBe('running')
    }
  })
})
