/** Where keys run, and how they move. */
import { describe, expect, it } from 'vitest'
import { answersNode } from '../../sim/node/hosts.ts'
import { GUARANTEES, keepApart } from './guarantees.ts'
import { hostsOf, NAMES, urls } from './hosts.ts'
import { STEADY } from './spans.ts'

answersNode()

const KEYS = urls(60)
const [A, B, C, D, E] = NAMES
const withThread = () => ({ thread: true })

function expectSmooth({ overlapMs, gapMs }, longestGapMs = 50) {
  expect(overlapMs).toBe(0)
  expect(gapMs).toBeLessThan(longestGapMs)
}

it.each(Object.entries(GUARANTEES))('%s', (_, guarantee) => guarantee())

it('Keys that differ only in half of a surrogate pair each run on their host', async () => {
  const keys = ['\ud800', '\ud801']
  await using hosts = hostsOf({ members: 2, keys: (host) => [keys[NAMES.indexOf(host)]] })
  await hosts.sim.run(2000)
  expect([A, B].flatMap(hosts.runningOn)).toEqual(keys)
})

describe('A deployment', () => {
  it.each([
    [false, 0, 50],
    [true, 0, 50],
    [false, 0.05, 500],
  ])('has no overlap, gap or warning (thread: %s, loss: %s)', async (thread, loss, longestGapMs) => {
    const keys = urls(300)
    const stopMs = (key) => 100 * (keys.indexOf(key) % 5)
    await using hosts = hostsOf({
      members: 5,
      keys: () => keys,
      stopMs,
      options: () => ({ thread }),
      network: { loss },
    })
    await hosts.sim.run(5000)
    for (const host of hosts.sim.running) await hosts.redeploy(host)
    for (const host of NAMES.slice(5, 8)) hosts.sim.add(host)
    await hosts.sim.run(5000)
    expectSmooth(hosts.measure(keys, 5000), longestGapMs)
    expect(hosts.warnings).toEqual([])
  })

  it('of a release with other keys drops none that both have', async () => {
    let keys = urls(12)
    await using hosts = hostsOf({ members: 4, keys: () => keys })
    await hosts.sim.run(3000)
    keys = urls(16, 2)
    for (const host of hosts.sim.running) await hosts.redeploy(host)
    expectSmooth(hosts.measure(urls(10, 2), 3000))
    expect(hosts.sim.running.flatMap(hosts.runningOn).map(String).toSorted()).toEqual(keys.toSorted())
  })

  it('of a host with an empty list moves nothing', async () => {
    await using hosts = hostsOf({ keys: (host) => (host === D ? [] : KEYS) })
    await hosts.sim.run(3000)
    hosts.sim.add(D)
    expect(await hosts.observe(KEYS, 2000)).toEqual(STEADY)
  })

  it('moves about one share when one of 50 hosts joins or leaves', async () => {
    const keys = urls(5000)
    await using hosts = hostsOf({ members: 49, keys: () => keys, warm: true })
    await hosts.sim.run(1000)
    hosts.sim.add(NAMES[49])
    const join = await hosts.observe(keys, 1500)
    expect(Math.max(...hosts.loads())).toBeLessThanOrEqual(110)
    hosts.sim.leave(A)
    const leave = await hosts.observe(keys, 1000)
    for (const change of [join, leave]) {
      expectSmooth(change)
      expect(change.starts).toBeLessThan(200)
    }
  })
})

describe('A leave', () => {
  it('waits for a slow task, which holds up no other key', async () => {
    let slow
    await using hosts = hostsOf({ stopMs: (key) => (key === slow ? 4000 : 0) })
    await hosts.sim.run(3000)
    const [first, ...others] = hosts.runningOn(A)
    slow = first
    hosts.sim.leave(A)
    await hosts.sim.run(100)
    expect(hosts.runningOn(A)).toEqual([slow])
    expect([B, C].flatMap(hosts.runningOn)).toEqual(expect.arrayContaining(others))
    await hosts.sim.run(5000)
    expect(hosts.sim.process(A).running).toBe(false)
    expectSmooth(hosts.measure(KEYS, 3000))
  })

  it('names the tasks that outlast it', async () => {
    await using hosts = hostsOf({ stopMs: () => 60_000, warm: true })
    const messages = []
    await hosts.sim.run(1000)
    hosts.sim.cluster(A).on('warning', ({ message }) => messages.push(message))
    hosts.sim.leave(A)
    await hosts.sim.run(9000)
    expect(messages).toContainEqual(expect.stringContaining('the tasks "poll"'))
    expect(await hosts.observe(KEYS, 1000)).toEqual(STEADY)
  })

  it('of their only common peer does not let two newcomers start the same keys', async () => {
    await using hosts = hostsOf({ members: 1, options: () => ({ seeds: [A] }) })
    const { sim } = hosts
    await sim.run(1000)
    const letMeet = keepApart(sim)
    sim.add(C)
    sim.add(D)
    await sim.run(1500)
    sim.leave(A)
    await sim.run(1000)
    letMeet()
    await sim.run(8000)
    expect(hosts.measure(KEYS).overlapMs).toBe(0)
    expect(await hosts.observe(KEYS, 1000)).toEqual(STEADY)
  })
})

describe('Nothing is held up by', () => {
  it.each([
    ['no tasks', false],
    ['no keys', undefined],
    ['closed tasks', KEYS],
  ])('a blocked member with %s, whose streams are full', async (_, keys) => {
    const before = ({ cluster }) => void cluster.on('message', () => {})
    await using hosts = hostsOf({ keys: (host) => (host === C ? keys : undefined), options: withThread, before })
    const { sim } = hosts
    await sim.run(2000)
    if (keys === KEYS) hosts.close(C)
    await sim.run(1000)
    sim.blockService(C, 20_000)
    for (const host of [A, B])
      for (let count = 0; count < 8; count++) sim.cluster(host).send(C, new Uint8Array(900_000))
    await sim.run(3000)
    expect(sim.cluster(A).stats().streams.queuedBytes).toBeGreaterThan(0)
    for (const host of [A, B]) hosts.set(host, KEYS)
    await sim.run(100)
    hosts.close(A)
    expectSmooth(await hosts.observe(KEYS, 3000))
  })

  it.each([1, 3])('a newcomer that waits for a blocked member without a thread (minHosts: %s)', async (minHosts) => {
    await using hosts = hostsOf({ members: 4, minHosts, keys: (host) => host !== D && KEYS })
    const { sim } = hosts
    await sim.run(3000)
    sim.blockService(D, 3000)
    sim.add(E)
    expectSmooth(await hosts.observe(KEYS, 1000))
    sim.leave(B)
    expectSmooth(await hosts.observe(KEYS, 5000))
    expect(hosts.runningOn(E).length).toBeGreaterThan(15)
  })

  it("a host's backlog of messages on a slow link", async () => {
    const before = ({ cluster }) => void cluster.on('message', () => {})
    await using hosts = hostsOf({ members: 2, before, network: { latencyMs: 10 } })
    const { sim } = hosts
    await sim.run(2000)
    for (let count = 0; count < 100; count++) sim.cluster(A).send(B, new Uint8Array(100_000))
    hosts.close(A)
    expectSmooth(await hosts.observe(KEYS, 500), 100)
    expect(sim.cluster(A).stats().streams.queuedBytes).toBeGreaterThan(0)
  })

  it.each([
    ['hosts that hide each other', { [A]: [B], [B]: [A] }],
    ['a member that hides all hosts', { [D]: [A, B, C] }],
  ])('%s', async (_, hidden) => {
    const options = (host) => ({ admit: ({ name }) => !hidden[host]?.includes(name) })
    await using hosts = hostsOf({ members: 4, options, keys: (host) => host !== D && KEYS })
    await hosts.sim.run(3000)
    hosts.sim.leave(C)
    expectSmooth(await hosts.observe(KEYS, 3000))
  })

  it('a broken link between two hosts', async () => {
    await using hosts = hostsOf()
    await hosts.sim.run(3000)
    hosts.sim.cut([A], [B], { both: true })
    hosts.close(A)
    expectSmooth(await hosts.observe(KEYS, 5000), 1500)
  })
})

describe('After a fault', () => {
  it("a crashed host's keys move at its removal", async () => {
    await using hosts = hostsOf()
    await hosts.sim.run(3000)
    hosts.sim.crash(A)
    await hosts.sim.runUntil(() => hosts.sim.converged())
    expectSmooth(await hosts.observe(KEYS, 1000))
  })

  it('each side has run all keys, and the extra copies stop without a gap', async () => {
    await using hosts = hostsOf({ members: 4 })
    await hosts.sim.run(3000)
    hosts.sim.partition([A, B])
    await hosts.sim.run(20_000)
    for (const side of [
      [A, B],
      [C, D],
    ])
      expect(side.flatMap(hosts.runningOn).map(String).toSorted()).toEqual(KEYS.toSorted())
    hosts.sim.heal()
    await hosts.sim.runUntil(() => hosts.sim.converged())
    await hosts.sim.run(1000)
    expect(hosts.measure(KEYS, 23_000).gapMs).toBeLessThan(250)
    expect(await hosts.observe(KEYS, 3000)).toEqual(STEADY)
  })

  it('each key runs while two hosts have removed each other, and the others list both', async () => {
    await using hosts = hostsOf({ members: 4, keys: () => [] })
    const { sim } = hosts
    await sim.run(3000)
    sim.cut([A], [C, D], { both: true })
    sim.cut([B], [D], { both: true })
    await sim.run(90_000)
    expect(sim.running.map((host) => sim.cluster(host).members().length)).toEqual([3, 4, 4, 3])
    let keys
    for (let from = 0; from < 600; from += 50) {
      keys = urls(24, from)
      for (const host of sim.running) hosts.set(host, keys)
      await sim.run(5000)
      expect(new Set(sim.running.flatMap(hosts.runningOn))).toEqual(new Set(keys))
    }
    sim.heal()
    await sim.runUntil(() => sim.converged())
    await sim.run(3000)
    expect(await hosts.observe(keys, 1000)).toEqual(STEADY)
    expect(hosts.loads()).toEqual([6, 6, 6, 6])
  })

  it('a host learns of a close that it missed while it was removed', async () => {
    await using hosts = hostsOf()
    await hosts.sim.run(3000)
    hosts.sim.pause(A, 15_000)
    await hosts.sim.run(12_000)
    for (const host of [B, C]) hosts.close(host)
    await hosts.sim.run(6000)
    expect(await hosts.observe(KEYS, 1000)).toEqual(STEADY)
  })

  it.each(['close', 'set'])('a %s() that no path carries to another host gives a warning', async (call) => {
    await using hosts = hostsOf({ keys: (host) => host !== C && KEYS })
    const { sim } = hosts
    let isBroken = true
    await sim.run(3000)
    sim.on('packet', ({ from, kind }) => (isBroken && from === A && kind === 'tasks-part' ? 'drop' : 'pass'))
    hosts[call](A, [])
    await sim.run(15_000)
    expect(hosts.warnings).toEqual([expect.stringContaining(`a change of the tasks "poll" has not reached "${B}"`)])
    isBroken = false
    await sim.run(2500)
    expect(await hosts.observe(KEYS, 1000)).toEqual(STEADY)
  })

  it('a side below minHosts runs nothing, and warns', async () => {
    await using hosts = hostsOf({ members: 5, minHosts: 3 })
    await hosts.sim.run(3000)
    hosts.sim.partition([A, B])
    await hosts.sim.run(20_000)
    expect(await hosts.observe(KEYS, 1000)).toEqual(STEADY)
    expect(hosts.sim.cluster(A).stats().tasks.poll).toEqual({ running: 0, waiting: 60, restarts: 0 })
    expect(hosts.sim.service(A).tasks.ownerOf(KEYS[0])).toBeUndefined()
    expect(hosts.warnings).toContainEqual(
      expect.stringContaining('"poll" do not run here: minHosts is 3, and this member knows of 2'),
    )
    hosts.sim.heal()
    await hosts.sim.runUntil(() => hosts.runningOn(A).length > 0)
  })
})

describe('Traffic', () => {
  it('is none while idle and for the same keys, and little for one new key', async () => {
    const keys = urls(4000)
    await using hosts = hostsOf({ members: 4, keys: () => keys, warm: true })
    await hosts.sim.run(1000)
    const before = hosts.bytes()
    for (const host of hosts.sim.running) hosts.set(host, keys.toReversed())
    await hosts.sim.run(60_000)
    expect(hosts.bytes()).toBe(before)
    for (const host of hosts.sim.running) {
      hosts.set(host, urls(4001))
      await hosts.sim.run(100)
    }
    // One list takes 32 kB.
    expect(hosts.bytes() - before).toBeLessThan(20_000)
    expect(await hosts.observe(urls(4001), 1000)).toEqual(STEADY)
  })

  it('ends after a member that has closed its tasks lists a paused host again', async () => {
    await using hosts = hostsOf({ members: 2 })
    const { sim } = hosts
    await sim.run(1000)
    sim.pause(A, 15_000)
    hosts.close(B)
    await sim.run(25_000)
    expect(sim.cluster(B).stats().leaves.failed).toBe(1)
    const before = hosts.bytes()
    expect(await hosts.observe(urls(60), 30_000)).toEqual(STEADY)
    expect(hosts.bytes()).toBe(before)
  })

  it('hardly grows, and seeks no relay, when replies are suddenly slow', async () => {
    async function costAt(latencyMs) {
      await using hosts = hostsOf({ members: 4, keys: () => undefined, warm: true })
      const { sim } = hosts
      await sim.run(5000)
      sim.network({ latencyMs })
      for (const host of sim.running) hosts.set(host, urls(2000))
      await sim.runUntil(() => sim.record.tasks.runs.length >= 2000)
      return { bytes: hosts.bytes(), relayProbes: sim.cluster(A).stats().sent.byKind.stream.packets }
    }
    const [usual, slow] = [await costAt(1), await costAt(200)]
    expect(slow.relayProbes).toBe(0)
    expect(slow.bytes).toBeLessThan(1.25 * usual.bytes)
  })

  it('is none among members without tasks', async () => {
    await using hosts = hostsOf({ keys: () => false })
    await hosts.sim.run(10_000)
    expect(hosts.bytes()).toBe(0)
  })

  it('carries the longest lists and any key, under loss', { timeout: 120_000 }, async () => {
    const keys = [...urls(65_535), 'x'.repeat(2_000_000)]
    const few = keys.slice(-100)
    await using hosts = hostsOf({
      members: 2,
      keys: (host) => (host === A ? keys : few),
      network: { loss: 0.02 },
      warm: true,
    })
    await hosts.sim.run(5000)
    expect(hosts.runningOn(B).length).toBeGreaterThan(0)
    expect(hosts.measure(keys, 4000)).toEqual(STEADY)
  })
})

it('Hosts that all wait for one blocked member then claim only their shares', async () => {
  const keys = urls(2000)
  async function bytesOfStart(blockedMs) {
    await using hosts = hostsOf({ members: 9, keys: (host) => (host === D ? false : undefined) })
    const { sim } = hosts
    const others = NAMES.slice(0, 9).filter((host) => host !== D)
    await sim.run(3000)
    for (const host of others) hosts.close(host)
    await sim.run(1000)
    const before = hosts.bytes()
    sim.blockService(D, blockedMs)
    for (const host of others) hosts.set(host, keys)
    await sim.run(6000)
    expect(hosts.spans).toHaveLength(keys.length)
    return hosts.bytes() - before
  }
  expect(await bytesOfStart(1500)).toBeLessThan(1.5 * (await bytesOfStart(1)))
})

it('A paused host that has missed a change stops its extra copies as soon as it resumes', async () => {
  await using hosts = hostsOf({ members: 4 })
  const { sim } = hosts
  await sim.run(3000)
  sim.pause(D, 6000)
  for (const host of [A, B, C]) hosts.set(host, urls(70))
  await sim.run(6000 + 400)
  expect(await hosts.observe(KEYS, 5000)).toEqual(STEADY)
})

describe('A host that closes before its service has read the statement of a newcomer', () => {
  const options = () => ({ thread: true, seeds: [A] })

  it('leaves all keys to the newcomer', async () => {
    await using hosts = hostsOf({ members: 1, keys: (host) => (host === A ? [] : urls(60)), options })
    const { sim } = hosts
    await sim.run(3000)
    sim.blockService(A, 1000)
    sim.tell(A, () => hosts.close(A))
    sim.add(B)
    await sim.run(3000)
    expect(hosts.loads()).toEqual([0, 60])
  })

  it('can watch and become a host again, although its own statement was lost', async () => {
    await using hosts = hostsOf({ members: 1, keys: (host) => host === A && urls(60), stopMs: () => 1000, options })
    const { sim } = hosts
    await sim.run(3000)
    let isLosing = true
    sim.on('packet', ({ from, kind }) => (isLosing && from === A && kind === 'tasks-part' ? 'drop' : 'pass'))
    sim.add(B)
    await sim.run(500)
    hosts.close(A)
    hosts.set(A)
    await sim.run(100)
    sim.blockService(A, 1200)
    // The end of its tasks is now due before the statement arrives.
    await sim.run(1000)
    hosts.set(B, urls(60))
    await sim.run(1500)
    isLosing = false
    await sim.run(3000)
    hosts.set(A, urls(60))
    await sim.run(3000)
    expect(await hosts.observe(urls(60), 1000)).toEqual(STEADY)
    expect(hosts.loads()).not.toContain(0)
  })
})
