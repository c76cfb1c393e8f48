/** Joins, leaves and heals of ordinary members, where one introduction for each pair is not enough. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { sample } from '../full.ts'
import { ordinaryOptions, podName, podNames } from '../ordinary.ts'
import { recordPackets } from './traffic.ts'

const SEED = Number(process.env['ROLLCALL_SEED'] ?? 1)
const LARGEST = 'x'.repeat(509)
const NEWCOMERS = podNames(203).slice(200)
const [NEWCOMER] = NEWCOMERS

async function settled(members: number, { options = (_name) => ({}), seed = SEED, ...rest } = {}) {
  const sim = new Simulation({
    seed,
    members: podNames(members),
    warm: true,
    checks: false,
    options: (name) => ({ ...ordinaryOptions(name), ...options(name) }),
    ...rest,
  })
  await sim.run(10_213 + ((seed * 377) % 1000))
  return sim
}

/** How long it takes until all of these list each other. */
async function meetingMs(sim, names = sim.running) {
  const began = sim.now
  const haveMet = () => names.every((one) => names.every((other) => sim.cluster(one).member(other)))
  while (!haveMet() && sim.now - began < 30_000) await sim.run(10)
  return sim.now - began
}

/** For outcomes that depend on a random choice of members. */
async function medianOf(measure: (seed: number) => Promise<number>) {
  const results = []
  for (let run = 0; run < 5; run++) results.push(await measure(5 * SEED + run))
  return results.toSorted((one, other) => one - other)[2]
}

/** Heals the network, and runs until the first member is back. */
async function beginHeal(sim) {
  let hasBegun = false
  sim.on('join', () => void (hasBegun = true))
  sim.heal()
  await sim.runUntil(() => hasBegun)
}

describe('G7 A heal between short and long claims', () => {
  const shortNames = (count) => Array.from({ length: count }, (_, index) => `m${index}`)

  it.each(
    sample([podNames(2), shortNames(2), shortNames(12), podNames(50)], 3).map((names) => [
      names.length,
      names[0],
      names,
    ]),
  )('needs no anti-entropy among %i members such as %s', async (count, _, members) => {
    const large = members.slice(0, count / 2)
    await using sim = await settled(count, {
      members,
      options: (name) => ({ metadata: large.includes(name) ? LARGEST : undefined }),
    })
    sim.partition(large)
    await sim.run(21_131)
    await beginHeal(sim)
    expect(await meetingMs(sim)).toBeLessThan(200)
  })
})

describe('G7 A job that starts, sends and closes', () => {
  it.each([
    { members: 2, isSeedNear: true },
    { members: 8, isSeedNear: false },
    { members: 50, isSeedNear: true },
    { members: 8, isSeedNear: false, metadata: LARGEST },
  ])(
    'reaches all of $members peers over a WAN; its seed is near: $isSeedNear',
    async ({ members, isSeedNear, metadata }) => {
      const reached = new Set()
      async function job(cluster) {
        await cluster.start()
        for (const { name } of cluster.peers()) cluster.send(name, 'reload')
        await cluster.close()
      }
      await using sim = await settled(members, {
        network: { latencyMs: [60, 120] },
        options: (name) => ({
          profile: 'wan',
          ...(metadata && { metadata: name === NEWCOMER ? metadata : undefined }),
        }),
        service: ({ name, cluster }) =>
          name === NEWCOMER ? void job(cluster) : void cluster.on('message', () => reached.add(name)),
      })
      sim.add(NEWCOMER)
      if (isSeedNear)
        for (const ends of [
          [NEWCOMER, podName(0)],
          [podName(0), NEWCOMER],
        ])
          sim.link(...ends, { latencyMs: 1 })
      await sim.run(4000)
      expect(reached.size).toBe(members)
    },
  )
})

it('G7 A join and a leave at 1 Mbit/s get nobody removed', async () => {
  await using sim = await settled(100, { options: () => ({ metadata: LARGEST }) })
  const reasons = new Set()
  sim.on('leave', (_, { name }, reason) => void reasons.add(`${name} ${reason}`))
  sim.add(NEWCOMER)
  for (const name of sim.hosts) sim.uplink(name, { bytesPerSecond: 125_000 })
  expect(await meetingMs(sim)).toBeLessThan(3000)
  await sim.run(8123)
  sim.leave(NEWCOMER)
  await sim.run(8000)
  expect([[...reasons], sim.converged()]).toEqual([[`${NEWCOMER} left`], true])
})

it('D3 Members that leave together exchange only pings and acks', async () => {
  await using sim = await settled(24, { network: { latencyMs: [5, 8] } })
  const leavers = podNames(24).slice(6)
  const packets = recordPackets(sim)
  for (const name of leavers) sim.leave(name)
  await sim.run(200)
  const kinds = packets.filter(({ from }) => leavers.includes(from)).map(({ kind }) => kind)
  expect([new Set(kinds), sim.converged()]).toEqual([new Set(['ping', 'ack']), true])
})

describe('G10 Members that join at the same time', () => {
  it.each([
    ['leave', 8],
    ['vanish', 8],
    ['crash', 50],
  ])('meet at once after a %s of their seed among %i', async (fault, members) => {
    const tookMs = await medianOf(async (seed) => {
      await using sim = await settled(members, {
        seed,
        network: { latencyMs: [4, 5] },
        options: () => ({ seeds: [podName(0)] }),
      })
      for (const name of NEWCOMERS) sim.add(name)
      await sim.runUntil(() => NEWCOMERS.every((name) => sim.cluster(name).size > 1))
      sim[fault](podName(0))
      return await meetingMs(sim, NEWCOMERS)
    })
    expect(tookMs).toBeLessThan(100)
  })

  it('meet at once if their predecessors are still listed', async () => {
    await using sim = await settled(16)
    const restarted = podNames(16).slice(12)
    for (const name of restarted) sim.restart(name, { newAddress: true })
    const lists = (one, other) => sim.cluster(one).member(other)?.instance === sim.cluster(other).self.instance
    await sim.runUntil(() => restarted.every((name) => lists(podName(5), name)))
    await sim.run(100)
    expect(restarted.filter((one) => !restarted.every((other) => lists(one, other)))).toEqual([])
  })

  it('meet although the link between them is broken', async () => {
    const tookMs = await medianOf(async (seed) => {
      await using sim = await settled(10, { seed })
      for (const name of NEWCOMERS) sim.add(name)
      sim.cut([NEWCOMERS[0]], [NEWCOMERS[1]])
      sim.cut([NEWCOMERS[1]], [NEWCOMERS[0]])
      return await meetingMs(sim)
    })
    expect(tookMs).toBeLessThan(2500)
  })
})

it('G9 The peers of a member that returns do not gossip their refutations', async () => {
  await using sim = await settled(24)
  sim.partition([podName(23)])
  await sim.run(41_013)
  await beginHeal(sim)
  const packets = recordPackets(sim)
  await sim.run(3000)
  expect(sim.converged()).toBe(true)
  expect(packets.filter(({ kind }) => kind === 'gossip').length).toBeLessThan(24 * 20)
})

it('H6 Members that joined during a partition meet the other side at once', async () => {
  const tookMs = await medianOf(async (seed) => {
    await using sim = await settled(16, { seed })
    sim.partition(podNames(16).slice(8))
    await sim.run(14_131)
    for (const name of NEWCOMERS) sim.add(name)
    await sim.run(12_000)
    await beginHeal(sim)
    return await meetingMs(sim)
  })
  expect(tookMs).toBeLessThan(250)
})
