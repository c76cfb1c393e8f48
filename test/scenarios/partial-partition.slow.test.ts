/** What a service and its operator see when some links are broken. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { oldestOf, ownersOf, prometheusText, suspectsLast } from '../../src/index.ts'
import { IS_FULL } from '../full.ts'
import { ordinaryOptions, podNames } from '../ordinary.ts'

const [A, B, C] = podNames(3)

async function pods(size, more = {}) {
  const options = (host) => ({ ...ordinaryOptions(host), ...more })
  const sim = new Simulation({ seed: 1, members: podNames(size), warm: true, options })
  await sim.run(5311)
  const [events, warnings] = [[], []]
  for (const event of ['join', 'update', 'suspect', 'leave']) sim.on(event, () => events.push(event))
  sim.on('warning', (host, { message }) => message.includes('direct link') && warnings.push({ host, message }))
  const marksAt = (host) =>
    sim
      .cluster(host)
      .peers()
      .filter(({ indirect }) => indirect)
      .map(({ name }) => name)
  function breakLinks(some, others) {
    sim.cut(some, others)
    sim.cut(others, some)
  }
  return { sim, events, warnings, marksAt, breakLinks }
}

describe.each([
  ['inline', {}, 1000],
  ['with the thread', { thread: true }, 1000],
  ['under wan', { profile: 'wan' }, 5000],
])('A broken link, %s,', (_, more, intervalMs) => {
  it.each([3, 7])('is marked at both ends among %i, until it is repaired', async (size) => {
    const { sim, events, marksAt } = await pods(size, more)
    const rotation = (size < 5 ? 1 : 2) * (size - 1)
    sim.cut([A], [B])
    await sim.run((2 * rotation + 10) * intervalMs)
    expect([A, B, C].map(marksAt)).toEqual([[B], [A], []])
    expect(prometheusText(sim.cluster(A).stats())).toMatch(/^rollcall_members_indirect 1$/m)
    sim.heal()
    await sim.run(2 * intervalMs)
    expect(sim.cluster(A).member(B)).not.toHaveProperty('indirect')
    expect([events, sim.cluster(B).stats().indirect]).toEqual([Array(4).fill('update'), 0])
  })

  it('is marked within ten intervals of probe() among 50', async () => {
    const { sim, marksAt, breakLinks } = await pods(50, more)
    breakLinks([A], [B])
    const probe = sim.cluster(A).probe(B)
    await sim.runUntil(() => marksAt(A).length > 0, { withinMs: 10 * intervalMs })
    expect([await probe, marksAt(A)]).toEqual([true, [B]])
  })

  it.each([0, 25])('gives one warning, also if messages are relayed after %i intervals', async (intervals) => {
    const { sim, warnings, breakLinks } = await pods(4, more)
    sim.cluster(B).on('message', ({ reply }) => reply('pong'))
    breakLinks([A], [B])
    await sim.run(intervals * intervalMs + 13)
    expect(await sim.settle(sim.cluster(A).ask(B, 'ping', { timeoutMs: 20_000 }))).toBe('pong')
    await sim.run(130_000)
    expect([warnings.length, new Set(warnings.map(({ host }) => host))]).toEqual([2, new Set([A, B])])
  })
})

describe('A mark', () => {
  it('changes no owner and causes no settled view, but puts its peer last', async () => {
    const { sim, marksAt, breakLinks } = await pods(5)
    const cluster = sim.cluster(A)
    const choices = () =>
      [oldestOf(cluster.members()), ...ownersOf(cluster.members(), 'key', { count: 5 })].map(({ name }) => name)
    const [views, before, [{ name: first }]] = [cluster.settled(), choices(), cluster.peers()]
    await sim.settle(views.next())
    breakLinks([A], [first])
    await expect(sim.settle(views.next(), { withinMs: 30_000 })).rejects.toThrow('not reached')
    expect([marksAt(A), choices(), suspectsLast(cluster.peers()).at(-1).name]).toEqual([[first], before, first])
  })

  it('ranks between busy and suspect', () => {
    const order = [
      { state: 'alive' },
      { state: 'alive', busy: true },
      { state: 'alive', indirect: true },
      { state: 'suspect' },
    ]
    expect(suspectsLast(order.toReversed())).toEqual(order)
  })

  it('outlasts new metadata and a suspicion, but not a restart', async () => {
    const { sim, marksAt, breakLinks } = await pods(4)
    breakLinks([A], [B])
    await sim.runUntil(() => marksAt(A).length > 0)
    const seen = new Set()
    for (const event of ['join', 'update', 'suspect', 'recover'])
      sim.cluster(A).on(event, ({ name, indirect }) => name === B && seen.add(`${event} ${indirect}`))
    await sim.settle(sim.cluster(B).setMetadata('changed'))
    sim.pause(B, 2311)
    void sim.cluster(A).probe(B)
    await sim.run(9173)
    sim.heal()
    sim.restart(B)
    await sim.run(20_000)
    expect(seen).toEqual(new Set(['join undefined', 'recover true', 'suspect true', 'update true']))
    expect(marksAt(A)).toEqual([])
  })

  it.each([
    ['20 % loss with stalls', (sim, host) => [sim.network({ loss: 0.2 }), sim.pause(host, 1100)]],
    ['a slow direct path', (sim) => sim.link(A, B, { latencyMs: 3100 })],
    ['a long stall', (sim, host) => sim.pause(host, 9173)],
    ['an outage', (sim, host) => sim.disconnect(host, 7013)],
    ['overload', (sim) => sim.hosts.map((host) => sim.busy(host, 15_000, { lateMs: 200, datagramMs: 20 }))],
    ['a restart', (sim, host) => sim.restart(host, { newAddress: true })],
  ])('is not set by %s', async (_, disturb) => {
    const { sim, events, warnings } = await pods(6, { suspicionFactor: 20 })
    for (const host of sim.hosts) {
      disturb(sim, host)
      await sim.run(IS_FULL ? 100_000 : 17_311)
    }
    expect([events.includes('update'), warnings]).toEqual([false, []])
  })
})

describe('Two sites that share one bridge', () => {
  async function sites(size) {
    const rig = await pods(2 * size + 1)
    const [west, east] = [rig.sim.hosts.slice(1, size + 1), rig.sim.hosts.slice(size + 1)]
    rig.breakLinks(west, east)
    return { ...rig, west, east }
  }

  it('are quiet after half a minute, and each member has named the other site', async () => {
    const { sim, events, warnings, marksAt, west, east } = await sites(12)
    await sim.run(30_000)
    events.length = 0
    await sim.run(20_000)
    expect([events, sim.converged(), warnings.length]).toEqual([[], true, 24])
    for (const { host, message } of warnings) {
      const others = west.includes(host) ? east : west
      expect(marksAt(host)).toEqual(others.toSorted())
      expect(others.some((name) => message.includes(name))).toBe(true)
    }
    sim.heal()
    await sim.run(3000)
    expect(sim.hosts.flatMap(marksAt)).toEqual([])
  })

  it('warn once in each episode', async () => {
    const { sim, warnings, breakLinks, west, east } = await sites(2)
    await sim.run(130_000)
    expect(warnings).toHaveLength(4)
    sim.heal()
    await sim.run(3137)
    breakLinks(west, east)
    await sim.run(30_000)
    expect(warnings).toHaveLength(8)
  })

  it('do not warn again of a peer that restarts', async () => {
    const { sim, warnings, marksAt } = await sites(1)
    await sim.run(90_113)
    sim.restart(C)
    await sim.run(30_000)
    expect([marksAt(B), warnings.filter(({ host }) => host === B).length]).toEqual([[C], 1])
  })

  it('keep each other although the bridge is busy', async () => {
    const { sim, events } = await sites(8)
    sim.work(A, 25_000, 211)
    await sim.run(25_000)
    expect(events).not.toContain('leave')
  })

  it('list a member that restarts meanwhile', async () => {
    const { sim, east } = await sites(6)
    await sim.run(20_113)
    sim.leave(east[5])
    await sim.run(4750)
    sim.restart(east[5])
    await sim.run(30_000)
    expect(sim.hosts.map((host) => sim.cluster(host).size)).toEqual(Array(13).fill(13))
  })
})
