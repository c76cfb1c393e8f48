import { getEventListeners } from 'node:events'
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { Damping } from '../../../src/cluster/settled/damping.ts'
import { range, WITH_KEYS } from '../../features/topics/support.ts'
import { Town } from '../virtual-clusters.ts'
import { Cluster } from '../../../src/index.ts'
import { collect } from './bursts.ts'

const changes = ({ joined, left }) =>
  [...left.map(({ name }) => `-${name}`), ...joined.map(({ name }) => `+${name}`)].join(' ')

/** `after(ms)` advances time and returns the changes of each view that m0 got meanwhile. */
async function watch(settledOptions = {}, options = {}) {
  const sim = new Simulation({
    seed: 1,
    members: 4,
    checks: false,
    options: () => ({ metadata: { weight: 1 }, ...options }),
  })
  await sim.run(3000)
  const cluster = sim.cluster('m0')
  const views = collect(cluster.settled(settledOptions))
  async function after(ms) {
    const before = views.length
    await sim.run(ms)
    return views.slice(before).map(changes)
  }
  expect(await after(5)).toEqual(['+m0 +m1 +m2 +m3'])
  return { sim, cluster, views, after }
}

describe.each([
  ['inline', {}],
  ['with a thread and keys', { thread: true, ...WITH_KEYS }],
])('Settled views, %s,', (_title, options) => {
  it('come once per burst, with a restarted member on both sides', async () => {
    const { sim, cluster, views, after } = await watch({}, options)
    sim.exit('m3')
    expect(await after(700)).toEqual([])
    sim.restart('m2')
    sim.add('x')
    expect(await after(990)).toEqual([])
    expect(await after(5000)).toEqual(['-m2 -m3 +m2 +x'])
    expect(views[1].members).toEqual(cluster.members())
    expect([views[1], ...Object.values(views[1])].every((part) => Object.isFrozen(part))).toBe(true)
  })

  it.each(['m0', 'm1'])('include updates of %s without waiting longer', async (name) => {
    const { sim, views, after } = await watch({}, options)
    void sim.cluster(name).setMetadata({ weight: 2 })
    expect(await after(800)).toEqual([])
    void sim.cluster(name).setMetadata({ weight: 3 })
    expect(await after(300)).toEqual([''])
    expect(views[1].members.find((member) => member.name === name).metadata).toEqual({ weight: 3 })
  })

  it('do not mistake a blocked event loop for quiet', async () => {
    const { sim, after } = await watch({}, options)
    sim.exit('m3')
    await after(500)
    sim.blockService('m0', 1000)
    sim.exit('m2')
    expect(await after(4000)).toEqual(['-m2 -m3'])
  })

  it('ignore a briefly blocked peer, and one that comes and goes', async () => {
    const { sim, cluster, after } = await watch({}, { ...options, readMetadata: (raw) => ({ ...raw }) })
    sim.add('x')
    await sim.settle(cluster.waitFor('x'))
    sim.exit('x')
    sim.blockService('m1', 1500)
    expect(await after(8000)).toEqual([])
  })

  it('end when the cluster closes', async () => {
    const { sim, cluster } = await watch({}, options)
    const pending = cluster.settled({ quietMs: 60_000 }).next()
    await sim.settle(cluster.close())
    expect([(await pending).done, (await cluster.settled().next()).done]).toEqual([true, true])
  })
})

describe('Settled views', () => {
  it.each([
    [{}, 20],
    [{ atMostMs: '2s' }, 4],
  ])('come after atMostMs under constant churn: %j', async (options, rounds) => {
    const { sim, after } = await watch(options)
    for (const _ of range(rounds)) {
      sim.restart('m3')
      expect(await after(500)).toEqual([])
    }
    expect(await after(200)).toEqual(['-m3 +m3'])
  })

  it.each([
    ['exit', 10_000, ['-m2 -m3']],
    ['exit', 300, ['-m2', '-m3']],
    ['leave', 10_000, ['-m2', '-m3']],
  ])('wait for a suspect only after a failure: %s, atMostMs %i', async (end, atMostMs, expected) => {
    const { sim, cluster, after } = await watch({ quietMs: 200, atMostMs })
    sim.vanish('m3')
    await sim.runUntil(() => cluster.member('m3').state === 'suspect', { withinMs: 10_000 })
    sim[end]('m2')
    expect(await after(15_000)).toEqual(expected)
  })

  it.each([
    ['busy', (sim) => sim.blockService('m1', 9000)],
    ['indirect', (sim) => sim.cut(['m0'], ['m1'])],
  ])('do not begin a burst when a peer becomes %s', async (mark, cause) => {
    const { sim, cluster, after } = await watch({}, { thread: true, ...WITH_KEYS })
    cause(sim)
    await sim.runUntil(() => cluster.member('m1')[mark] === true, { withinMs: 60_000 })
    await after(630)
    void cluster.setMetadata({ weight: 2 })
    expect([await after(970), await after(60)]).toEqual([[], ['']])
  })

  it('wait for start()', async () => {
    const town = new Town()
    const cluster = new Cluster({ name: 'a' }, town.process('a'))
    const views = collect(cluster.settled())
    await town.run(20_000)
    await town.settled(cluster.start())
    expect(views).toEqual([])
    await town.run(1100)
    expect(views.map(changes)).toEqual(['+a'])
  })

  it('give a slow reader the newest list, compared with the last that it read', async () => {
    const { sim, cluster, after } = await watch()
    const slow = cluster.settled()
    await sim.settle(slow.next())
    for (const [step, name] of [
      ['add', 'x'],
      ['exit', 'x'],
      ['exit', 'm3'],
      ['add', 'y'],
    ]) {
      sim[step](name)
      expect(await after(2000)).toHaveLength(1)
    }
    expect(changes((await slow.next()).value)).toBe('-m3 +y')
  })

  it('stop at an abort or a break, and release the signal', async () => {
    const { cluster, after } = await watch()
    const controller = new AbortController()
    const { signal } = controller
    await cluster.settled({ signal }).return()
    expect(getEventListeners(signal, 'abort')).toEqual([])
    const unread = cluster.settled({ signal })
    await after(100)
    controller.abort(new Error('enough'))
    await expect(unread.next()).rejects.toThrow('enough')
    await expect(cluster.settled({ signal }).next()).rejects.toThrow('enough')
  })

  it.each([{ quietMs: -1 }, { atMostMs: NaN }, { holdMs: 'long' }, { quiet: 1 }, null])('refuse %j', (options) => {
    const cluster = new Cluster({ name: 'a' }, new Town().process('a'))
    expect(() => cluster.settled(options)).toThrow(expect.objectContaining({ code: 'ROLLCALL_OPTIONS' }))
  })
})

describe('Flap damping', () => {
  it.each([
    ['exit', 5000, 3],
    ['leave', 5000, 8],
    ['exit', 0, 8],
  ])('of four times %s with holdMs %i leaves %i views', async (end, holdMs, count) => {
    const { sim, cluster, views, after } = await watch({ holdMs })
    for (const step of range(4).flatMap(() => [end, 'restart'])) {
      sim[step]('m3')
      await after(2000)
    }
    expect(cluster.size).toBe(4)
    expect(views).toHaveLength(1 + count)
    expect(await after(18_000)).toEqual([])
    expect(await after(2000)).toEqual(count === 3 ? ['+m3'] : [])
  })

  function flap(damping, name, size, now = 0) {
    damping.onLeave(name, 'failed', now)
    damping.onJoin(name, size, now)
    return damping.holds(name) ? (damping.nextReleaseAt - now) / 1000 : 0
  }

  it('doubles up to five minutes, and decays', () => {
    const damping = new Damping(30_000)
    expect(range(7).map(() => flap(damping, 'a', 5))).toEqual([0, 30, 60, 120, 240, 300, 300])
    expect([flap(damping, 'a', 5, 900_000), flap(damping, 'a', 5, 3_600_000)]).toEqual([75, 0])
  })

  it('holds a tenth of the members at most, also when the list shrinks, and never the last', () => {
    const damping = new Damping(30_000)
    const names = range(30).map(String)
    for (const name of [...names, ...names]) flap(damping, name, 30)
    const held = [30, 20, 2, 1].map((size) => {
      damping.release(size, 0)
      return names.filter((name) => damping.holds(name)).length
    })
    expect(held).toEqual([3, 2, 1, 0])
  })

  it('remembers 4,096 names', () => {
    const damping = new Damping(30_000)
    for (const index of range(4097)) flap(damping, `${index}`, 100)
    expect([flap(damping, '1', 100), flap(damping, '0', 100)]).toEqual([30, 0])
  })
})
