/** What a member sees between the end of its drain, if it has one, and its own end. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { oldestOf } from '../../src/index.ts'
import { ordinaryMetadata, ordinaryOptions, podName, podNames } from '../ordinary.ts'

/** A drain without open work waits at most a second for each of a peer's two fences. */
const DRAIN_MS = 2100

const EVENTS = ['join', 'leave', 'update', 'suspect', 'recover']

describe.each([
  ['inline', {}],
  ['with the thread', { thread: true }],
  ['under wan', { profile: 'wan' }],
])('A leaving member, %s,', (_, more) => {
  const options = (host) => ({ ...ordinaryOptions(host), ...more })

  /** `leave()` lasts for 20 s, because a large message is on a narrow link. */
  async function beforeLongLeave() {
    const sim = new Simulation({ seed: 1, members: podNames(5), warm: true, options })
    await sim.run(1137)
    sim.cluster(podName(0)).on('message', () => {})
    const [leaver, ...others] = sim.hosts.slice(1).map((host) => sim.cluster(host))
    sim.link(leaver.self.name, podName(0), { bytesPerSecond: 40_000 })
    leaver.send(podName(0), new Uint8Array(1_000_000))
    await sim.run(53)
    return { sim, leaver, others, leave: () => leaver.leave({ timeoutMs: 20_000 }) }
  }

  it.each([3, 50])('runs no handler that would fail, if all but one of %i stop together', async (size) => {
    function service({ cluster, name }) {
      cluster.on('leave', () =>
        cluster.setMetadata({ ...ordinaryMetadata(name), leads: oldestOf(cluster.members()).name === name }),
      )
    }
    await using sim = new Simulation({ seed: 1, members: podNames(size), warm: true, options, service })
    await sim.run(1137)
    for (const host of sim.hosts.slice(0, -1)) sim.leave(host)
    await sim.run(3011)
    expect(sim.cluster(podName(size - 1)).members()).toMatchObject([{ metadata: { leads: true } }])
  })

  it('keeps its list and presence entries, and gets no event, view or gap', async () => {
    const { sim, leaver, others, leave } = await beforeLongLeave()
    const [leaves, crashes, changes] = others
    const seen = []
    leaver.topic('rows').subscribe(() => {})
    for (const peer of others) peer.presence.set('online', true)
    await sim.settle(crashes.topic('rows').publish(1))
    const views = leaver.settled()
    await sim.settle(views.next())
    void changes.setMetadata('a view is pending')
    await sim.run(613)
    const leaving = leave()
    await sim.run(DRAIN_MS)

    for (const event of EVENTS) leaver.on(event, () => seen.push(event))
    leaver.presence.on('change', () => seen.push('change'))
    leaver.topic('rows').on('gap', () => seen.push('gap'))
    const [peers, entries] = [leaver.peers(), leaver.presence.get('online')]
    for (const each of [views, leaver.settled()]) void each.next().then(({ done }) => seen.push(done ? 'done' : 'view'))
    void leaves.leave()
    sim.exit(crashes.self.name)
    void changes.setMetadata('changed')
    sim.add(podName(5))
    await sim.run(9173)
    expect([leaver.state, seen]).toEqual(['leaving', []])

    await sim.settle(leaving)
    expect(seen).toEqual(['done', 'done'])
    expect([leaver.size, leaver.peers(), leaver.presence.get('online')]).toEqual([5, peers, entries])
    expect(entries).toHaveLength(3)
  })

  it("follows its peers' presence writes, and syncs without one that has gone", async () => {
    const { sim, leaver, others, leave } = await beforeLongLeave()
    void leave()
    sim.exit(others[1].self.name)
    for (const host of sim.running) sim.cluster(host).presence.set('job', 7)
    await sim.settle(leaver.presence.synced(), { withinMs: 1500 })
    expect(leaver.presence.get('job')).toHaveLength(3)
  })

  it.each(['exit', 'leave'])("settles its requests and probes at their peer's %s", async (end) => {
    const { sim, leaver, others, leave } = await beforeLongLeave()
    const { name } = others[0].self
    const request = leaver.ask(name, 'poll', { timeoutMs: 19_000 }).catch(({ code }) => code)
    await sim.run(37)
    sim[end](name)
    const probe = leaver.probe(name)
    void leave()
    expect(await sim.settle(Promise.all([request, probe]), { withinMs: 1500 })).toEqual(['ROLLCALL_NO_MEMBER', false])
    expect(leaver.member(name).state).toBe('alive')
  })

  it('answers a peer that joins meanwhile as an unlisted sender, and begins no handler for its topic', async () => {
    const { sim, leaver, leave } = await beforeLongLeave()
    const rows = []
    leaver.on('message', ({ from, reply }) => reply(from.state))
    leaver.topic('rows').subscribe((row, from) => rows.push([row, from.state]))
    void leave()
    await sim.run(DRAIN_MS)
    sim.add(podName(5))
    await sim.run(731)
    const newcomer = sim.cluster(podName(5))
    void newcomer.topic('rows').publish(1)
    expect(await sim.settle(newcomer.ask(leaver.self.name, 'state?'))).toBe('left')
    await sim.run(317)
    expect([rows, leaver.member(podName(5))]).toEqual([[], undefined])
  })

  it('shows a sender as gone that has left during the drain', async () => {
    const { sim, leaver, others, leave } = await beforeLongLeave()
    const senders = []
    leaver
      .topic('rows')
      .subscribe(
        (_row, from) => new Promise((resolve) => sim.at(sim.now + 211, () => resolve(senders.push(from.state)))),
        { concurrency: 1 },
      )
    await sim.settle(Promise.all([1, 2, 3].map((row) => others[0].topic('rows').publish(row))))
    await sim.run(100)
    void leave()
    void others[0].leave()
    await sim.run(2113)
    expect(senders).toEqual(['alive', 'left', 'left'])
  })
})
