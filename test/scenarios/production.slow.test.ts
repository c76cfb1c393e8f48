/** Changes around a cluster that come only after months of running. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { bounds } from '../../src/index.ts'
import { sample } from '../full.ts'
import { ordinaryOptions, podName, podNames } from '../ordinary.ts'
import { recordPackets } from './traffic.ts'

const WEEKEND_MS = 62 * 3_600_000

function simulate(members: number | string[], options, more = {}) {
  const names = typeof members === 'number' ? podNames(members) : members
  return new Simulation({
    seed: 1,
    members: names,
    checks: false,
    options: (host) => ({ ...ordinaryOptions(host), ...options(host) }),
    ...more,
  })
}

describe('A name in advertise.host', () => {
  const byName = (host) => ({ advertise: { host } })

  it.each(
    sample(
      [
        [2, false],
        [4, true],
        [50, false],
      ],
      2,
    ),
  )('is followed to its new address among %i members; thread: %s', async (count, thread) => {
    await using sim = simulate(count, (host) => ({ ...byName(host), thread }), { warm: true })
    const moved = podName(count - 1)
    await sim.run(7213)
    sim.addresses(moved, ['10.0.0.177'])
    await sim.run(35_000)
    expect(sim.hosts.map((host) => sim.cluster(host).member(moved)?.host)).toEqual(Array(count).fill('10.0.0.177'))
  })

  it('is followed by a lone seed once a newcomer cannot reach it', async () => {
    await using sim = simulate(1, (host) => ({ ...byName(host), seeds: host === podName(0) ? [] : [podName(0)] }))
    await sim.run(60_213)
    sim.addresses(podName(0), ['10.0.0.177'])
    sim.add(podName(1))
    await sim.run(6000)
    expect(sim.cluster(podName(1)).member(podName(0))?.host).toBe('10.0.0.177')
  })

  it('is looked up only while peers cannot reach the member, and at most every 5 s', async () => {
    await using sim = simulate(4, byName)
    await sim.run(1213)
    let lookups = 0
    const process = sim.surroundingsOf(podName(3))
    const lookUp = process.lookUp.bind(process)
    process.lookUp = (host) => lookUp(host === podName(3) ? `failing-${lookups++}` : host)
    await sim.run(120_000)
    expect(lookups).toBe(0)
    sim.addresses(podName(3), ['10.0.0.177'])
    await sim.run(60_000)
    expect(lookups).toSatisfy((count) => count >= 2 && count <= 12)
  })
})

describe('A seed at the own advertised address', () => {
  function starting(options, startOptions) {
    const [results, warnings] = [[], []]
    const service = ({ name, cluster }) => {
      if (name !== podName(1)) return
      cluster.on('warning', ({ code }) => warnings.push(code))
      void cluster.start(startOptions).then((started) => results.push({ ...started, atMs: sim.now }))
    }
    const sim = simulate(2, (host) => (host === podName(1) ? options : { seeds: [] }), { service })
    return { sim, results, warnings }
  }

  it.each([
    ['is silent', '203.0.113.9', 'lan', true],
    ['is silent', '203.0.113.9', 'local', true],
    ['is silent', '203.0.113.9', 'wan', false],
    ['refuses', '10.0.0.1', 'lan', false],
  ])('that %s (%s) is this member after a second, under %s; required: %s', async (_, host, profile, required) => {
    const { sim, results, warnings } = starting(
      { profile, advertise: { host, port: 8000 }, seeds: [`${host}:8000`] },
      { required },
    )
    await using _sim = sim
    await sim.run(1100)
    expect(results).toMatchObject([{ joined: true, size: 1, atMs: expect.closeTo(1000, -2) }])
    for (let step = 0; step < 50; step++) {
      await sim.run(137)
      expect(sim.cluster(podName(1)).joined).toBe(true)
    }
    expect(warnings).toEqual([])
  })

  it('gives its list if a predecessor answers there within that second', async () => {
    const { sim, results } = starting({ advertise: { host: '10.0.0.1', port: 7390 }, seeds: ['10.0.0.1:7390'] }, {})
    await using _sim = sim
    sim.partition([podName(0)])
    await sim.run(613)
    sim.heal()
    await sim.run(6000)
    expect(results).toMatchObject([{ size: 2 }])
  })
})

describe('Saved peers of over a day ago', () => {
  async function switchedOff(count: number, more = {}) {
    let seeds = [podName(0)]
    const sim = simulate(count, () => ({ cluster: 'shop', seeds, seedsFile: 'peers.json' }), more)
    await sim.run(5213)
    seeds = []
    for (const host of sim.hosts) sim.vanish(host)
    await sim.run(WEEKEND_MS)
    return sim
  }

  it('reunite two groups that were switched on before the link between them', async () => {
    await using sim = await switchedOff(4)
    sim.partition(podNames(2))
    for (const host of sim.hosts) sim.restart(host)
    await sim.run(120_713)
    sim.heal()
    await sim.run(35_000)
    expect(sim.converged()).toBe(true)
  })

  it('are no longer contacted once the member has had peers for ten minutes', async () => {
    await using sim = await switchedOff(3)
    for (const host of podNames(2)) sim.restart(host)
    const packets = recordPackets(sim)
    const began = sim.now
    await sim.run(900_000)
    expect(packets.findLast(({ to }) => to === podName(2)).atMs - began).toSatisfy((ms) => ms > 540_000 && ms < 660_000)
  })

  it('are no longer contacted by a member that has been alone for a day', async () => {
    await using sim = await switchedOff(2)
    sim.restart(podName(1))
    await sim.run(1213)
    sim.pause(podName(1), 24 * 3_600_000)
    await sim.run(24 * 3_600_000 + 20_000)
    const packets = recordPackets(sim)
    await sim.run(60_000)
    expect(packets.filter(({ to }) => to === podName(0))).toEqual([])
  })

  it.each([false, true])('hardly delay the start of a lone member; required: %s', async (required) => {
    await using sim = await switchedOff(3, { service: ({ cluster }) => void cluster.start({ required }) })
    sim.restart(podName(1))
    await sim.run(400)
    expect(sim.cluster(podName(1))).toMatchObject({ state: 'running', joined: true })
  })
})

it.each(sample([2, 10, 50], 2))('An observer soon removes %i pods that were all replaced at once', async (count) => {
  const old = podNames(count)
  let pods = old
  await using sim = simulate([...old, 'gateway'], (host) => ({
    observe: host === 'gateway',
    seeds: () => pods.slice(0, 3),
  }))
  await sim.run(12_213)
  for (const pod of old) sim.vanish(pod)
  await sim.run(1117)
  pods = podNames(2 * count).slice(count)
  for (const pod of pods) sim.add(pod)
  await sim.run(9000 + bounds({ members: 2 * count }).toleratedStallMs)
  expect(
    sim
      .cluster('gateway')
      .members()
      .map(({ name }) => name),
  ).toEqual(pods.toSorted())
})

it.each([2, 50])(
  'An exit among %i members with default names counts in failedLately until a successor has come',
  async (count) => {
    await using sim = simulate(count, () => ({ name: undefined }), { warm: true })
    const host = podName(count - 1)
    const counts = []
    await sim.run(3213)
    for (const step of ['exit', 'restart', 'exit', 'restart', 'leave']) {
      sim[step](host)
      await sim.run(1117)
      counts.push([...new Set(sim.running.map((each) => sim.cluster(each).stats().failedLately))])
    }
    expect(counts).toEqual([[1], [0], [1], [0], [0]])
  },
)

it('Two environments that have merged separate once one has another cluster name', async () => {
  const staging = podNames(6).slice(3)
  let isCorrected = false
  await using sim = simulate(6, (host) =>
    isCorrected && staging.includes(host) ? { cluster: 'staging', seeds: staging } : {},
  )
  await sim.run(5213)
  isCorrected = true
  for (const host of staging) {
    sim.leave(host)
    await sim.run(1117)
    sim.restart(host)
  }
  await sim.run(90_000)
  expect(sim.hosts.map((host) => sim.cluster(host).size)).toEqual(Array(6).fill(3))
})

it('An observer of two separate groups still tolerates a brief outage of its path to one', async () => {
  const [near, far] = [podNames(3), podNames(6).slice(3)]
  await using sim = simulate([...near, ...far, 'gateway'], (host) => ({
    observe: host === 'gateway',
    seeds: [near[0], far[0]],
  }))
  sim.cut(near, far)
  sim.cut(far, near)
  await sim.run(41_311)
  const removed = []
  sim.cluster('gateway').on('leave', ({ name }) => removed.push(name))
  sim.cut(['gateway'], far)
  await sim.run(6000)
  expect([removed, sim.cluster('gateway').size]).toEqual([[], 6])
})
