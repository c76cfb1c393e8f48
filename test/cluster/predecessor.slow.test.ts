import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { Cluster } from '../../src/index.ts'
import { sample } from '../full.ts'
import { ordinaryOptions, podName, podNames } from '../ordinary.ts'
import { Town } from './virtual-clusters.ts'

const KEYS = [new Uint8Array(32).fill(7)]

describe.each([
  ['port, inline', 'ROLLCALL_ADDRESS', {}, {}],
  ['port, with the thread and keys', 'ROLLCALL_ADDRESS', {}, { thread: true, keys: KEYS }],
  ['name, inline with keys', 'ROLLCALL_NAME_TAKEN', { port: 0 }, { keys: KEYS }],
  ['name, with the thread', 'ROLLCALL_NAME_TAKEN', { port: 0 }, { thread: true }],
])("A start that waits for a predecessor's %s,", (_, code, own, shared) => {
  async function reload(size = 2) {
    const town = new Town()
    const members = await town.members(size, shared)
    const [peer, old] = members
    const seen = []
    for (const member of members) member.on('warning', (warning) => seen.push(`${member.self.name}: ${warning.code}`))
    peer.on('leave', (_member, reason) => seen.push(reason))
    peer.on('join', () => seen.push('join'))
    const next = town.make('m1', { seeds: [peer.self.address], ...shared, ...own })
    next.on('warning', (warning) => seen.push(`next: ${warning.code}`))
    return { town, peer, old, next, seen }
  }

  it.each(sample([2, 50]))('disturbs none of %i members, and joins soon after the leave', async (size) => {
    const { town, peer, old, next, seen } = await reload(size)
    const started = next.start({ waitForPredecessorMs: '30s', joinTimeoutMs: 1000, required: true })
    await town.run(size === 2 ? 12_000 : 3000)
    expect(seen).toEqual([])
    await town.settled(old.leave())
    expect(await town.settled(started, 1000)).toEqual({ joined: true, size })
    await town.run(3000)
    // Among many members, the successor can reach a peer before the gossip about the leave does.
    expect(seen).toEqual([size === 2 ? 'left' : expect.stringMatching(/^(left|replaced)$/), 'join'])
    expect(peer.member('m1').instance).toBe(next.self.instance)
  })

  it('fails at the deadline, and names the option', async () => {
    const { town, peer, old, next } = await reload()
    const began = town.world.scheduler.nowMs
    const error = await town.settled(next.start({ waitForPredecessorMs: '8000' }).catch((reason) => reason))
    expect(error).toMatchObject({ code, message: expect.stringContaining('waitForPredecessorMs') })
    expect(town.world.scheduler.nowMs - began).toBeGreaterThanOrEqual(8000)
    expect(town.world.scheduler.nowMs - began).toBeLessThan(8500)
    expect(peer.member('m1').instance).toBe(old.self.instance)
  })

  it.each(['close', 'leave', 'abort'])('ends at %s()', async (call) => {
    const { town, peer, old, next, seen } = await reload()
    const controller = new AbortController()
    const started = next.start({ waitForPredecessorMs: 30_000, signal: controller.signal }).catch((reason) => reason)
    await town.run(2000)
    await town.settled(Promise.resolve((call === 'abort' ? controller : next)[call]()), 500)
    expect(await town.settled(started, 500)).toMatchObject(
      call === 'abort' ? { name: 'AbortError' } : { code: 'ROLLCALL_STATE' },
    )
    await town.run(5000)
    expect(seen).toEqual([])
    expect(peer.member('m1').instance).toBe(old.self.instance)
    await town.settled(old.leave())
    await town.run(2000)
    expect(seen).toEqual(['left'])
  })

  it('abstains for leaseMs from when it has the name, and keeps what was set up before', async () => {
    const { town, peer, old, next } = await reload()
    const options = { voters: ['m1'], leaseMs: 2000 }
    const [oldLease, lease] = [old.lease('job', options), next.lease('job', options)]
    const received = []
    next.topic('news').subscribe((data) => received.push(data))
    next.presence.set('ann', 1)
    const started = next.start({ waitForPredecessorMs: 30_000 })
    await town.run(6000)
    expect([oldLease.token !== undefined, lease.token, lease.isVoting]).toEqual([true, undefined, false])
    await town.settled(old.close())
    await town.settled(started)
    await town.run(1900)
    expect([lease.token, lease.isVoting]).toEqual([undefined, false])
    await town.run(600)
    expect(lease.token).toBeGreaterThan(0)
    await town.settled(peer.topic('news').publish('hello'))
    await town.run(1000)
    expect(received).toEqual(['hello'])
    expect(peer.presence.of('m1').has('ann')).toBe(true)
  })
})

it('A port that this process holds is reported as such, until it is closed', async () => {
  await using first = new Cluster({ host: '127.0.0.1', port: 0 })
  await first.start()
  const again = () => new Cluster({ host: '127.0.0.1', port: first.self.port })
  await expect(again().start()).rejects.toThrow(/this same process.*waitForPredecessorMs/)
  await using second = again()
  const started = second.start({ waitForPredecessorMs: 10_000 })
  await first.close()
  expect(await started).toMatchObject({ size: 1 })
})

it.each([
  ['lan', 4, false],
  ['wan', 4, true],
  ['lan', 50, false],
])(
  'Under %s, a successor of one of %i keeps its list and its messages, although a pod joins through it (thread: %s)',
  async (profile, size, thread) => {
    const [old, ...subscribers] = podNames(size)
    let hasBegun = false
    const received = new Map(subscribers.map((name) => [name, []]))
    await using sim = new Simulation({
      seed: 1,
      members: podNames(size),
      warm: true,
      options: (host) => ({
        ...ordinaryOptions(host),
        name: host === 'successor' ? old : host,
        seeds: [host === podName(size) ? 'successor' : subscribers[0]],
        profile,
        thread,
      }),
      service({ name, cluster }) {
        if (received.has(name)) cluster.topic('orders').subscribe((order) => received.get(name).push(order))
        return name === old && hasBegun ? { started: cluster.start({ waitForPredecessorMs: 60_000 }) } : {}
      },
    })
    await sim.run(5321)
    hasBegun = true
    sim.add('successor')
    await sim.run(517)
    sim.add(podName(size))
    for (const order of [1, 2, 3]) {
      void sim.cluster('successor').topic('orders').publish(order)
      await sim.run(profile === 'wan' ? 7100 : 1900)
    }
    sim.leave(old)
    expect(await sim.settle(sim.service('successor').started)).toEqual({ joined: true, size: size + 1 })
    await sim.run(3000)
    expect([...received.values()]).toEqual(subscribers.map(() => [1, 2, 3]))
  },
)
