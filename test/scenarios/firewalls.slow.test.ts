/** What a service sees behind firewalls that keep state or reject, and when its marks come. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { IS_FULL, sample } from '../full.ts'
import { ordinaryOptions, podNames } from '../ordinary.ts'

const [A, B, C] = podNames(3)

async function pods(members, { options = (_host) => ({}), ...rest } = {}) {
  const sim = new Simulation({
    seed: 1,
    members: typeof members === 'number' ? podNames(members) : members,
    warm: true,
    options: (host) => ({ ...ordinaryOptions(host), ...options(host) }),
    ...rest,
  })
  await sim.run(5311)
  const [events, warnings] = [[], []]
  for (const event of ['join', 'update', 'suspect', 'leave']) sim.on(event, () => events.push(event))
  sim.on('warning', (host, { message }) => message.includes('partial partition') && warnings.push(host))
  const marksAt = (host) =>
    sim
      .cluster(host)
      .peers()
      .flatMap(({ name, indirect }) => (indirect ? name : []))
  const probe = (host, peer) => sim.settle(sim.cluster(host).probe(peer))
  async function datagramsIn(act) {
    const before = sim.stats().network.sent
    await act()
    return sim.stats().network.sent - before
  }
  return { sim, events, warnings, marksAt, probe, datagramsIn }
}

describe.each([
  ['inline', {}, 1000],
  ['with the thread', { thread: true }, 1000],
  ['under wan', { profile: 'wan' }, 5000],
])('A stateful rule, %s,', (_, more, intervalMs) => {
  const options = () => more

  it.each([
    [3, {}],
    [3, { both: true }],
    [7, { reject: true }],
    ...sample([
      [50, { both: true }],
      [50, {}],
    ]),
  ])('among %i, with %j, is marked within ten intervals of probe() until it is repaired', async (size, rule) => {
    const { sim, events, warnings, marksAt, probe } = await pods(size, { options })
    sim.cut([A], [B], { stateful: true, ...rule })
    const marked = sim.runUntil(() => marksAt(A).length > 0, { withinMs: 10 * intervalMs })
    const [answered] = await Promise.all([sim.cluster(A).probe(B), marked])
    expect([answered, marksAt(A)]).toEqual([true, [B]])

    // The peer's own pings open the main ports' flow, which must not clear the mark.
    let updates = 0
    sim.cluster(A).on('update', () => updates++)
    await sim.run(7 * intervalMs)
    await probe(B, A)
    await sim.run((size < 50 || IS_FULL ? 140 : 12) * intervalMs)
    expect([marksAt(A), updates, warnings.filter((host) => host === A)]).toEqual([[B], 0, [A]])

    sim.heal()
    await sim.run(2 * intervalMs)
    expect([marksAt(A), events.includes('leave')]).toEqual([[], false])
  })
})

describe('A stateful rule', () => {
  it('changes nothing for a service that never calls probe()', async () => {
    const { sim, events, datagramsIn } = await pods(4)
    const idle = await datagramsIn(() => sim.run(60_000))
    sim.cut([A], [B], { stateful: true, both: true })
    expect([await datagramsIn(() => sim.run(60_000)), events]).toEqual([idle, []])
  })

  it('is marked once, although the flow between the main ports opens during the check', async () => {
    const { sim, events, marksAt } = await pods(4)
    sim.cut([A], [B], { stateful: true })
    sim.link(A, B, { loss: 1 })
    sim.at(sim.now + 5713, () => sim.link(A, B, {}))
    void sim.cluster(A).probe(B)
    await sim.runUntil(() => marksAt(A).includes(B), { withinMs: 10_000 })
    await sim.run(30_000)
    expect([marksAt(A), events]).toEqual([[B], ['update']])
  })

  it('is not marked in the direction that it allows', async () => {
    const { sim, events, probe } = await pods(4)
    sim.cut([A], [B], { stateful: true })
    await probe(B, A)
    await sim.run(20_000)
    expect(events).toEqual([])
  })

  it.each([
    ['the shortest name calls the longest', ['a', 'b'.repeat(96), 'c'.repeat(96)], {}],
    [
      'the same has no keys and the largest metadata',
      ['a', 'b'.repeat(96), 'c'],
      { keys: [], metadata: 'x'.repeat(509) },
    ],
  ])('is marked, and nothing else, if %s', async (_, names, more) => {
    const options = (host) => ({ name: names[Number(host.slice(1))], ...more })
    const { sim, marksAt, probe } = await pods(['m0', 'm1', 'm2'], { options })
    sim.cut(['m0'], ['m1'], { stateful: true })
    for (const name of names.slice(1)) await probe('m0', name)
    await sim.run(10_000)
    expect(marksAt('m0')).toEqual([names[1]])
  })

  it('marks nobody at a member whose fresh ports never work, and still clears its other marks', async () => {
    const { sim, events, marksAt, probe } = await pods(4)
    sim.cut([A], sim.hosts.slice(1), { stateful: true })
    await probe(A, B)
    await sim.run(30_000)
    expect(events).toEqual([])

    sim.link(A, C, { loss: 1 })
    await probe(A, C)
    await sim.runUntil(() => marksAt(A).includes(C), { withinMs: 10_000 })
    sim.link(A, C, {})
    await sim.runUntil(() => marksAt(A).length === 0, { withinMs: 10_000 })
  })

  it('loses its mark if the main flow returns when no helper is left to check new flows', async () => {
    const { sim, marksAt, probe } = await pods(3)
    sim.link(A, B, { loss: 1 })
    sim.cut([A], [B], { stateful: true })
    await probe(A, B)
    await sim.runUntil(() => marksAt(A).includes(B), { withinMs: 10_000 })
    sim.leave(C)
    await sim.runUntil(() => sim.cluster(A).size === 2)
    sim.link(A, B, {})
    await sim.runUntil(() => marksAt(A).length === 0, { withinMs: 3000 })
    expect(sim.cluster(A).member(B)).toBeDefined()
  })

  it('is checked again if it later blocks the main flow too, so that probes start with the helper', async () => {
    const { sim, marksAt, probe } = await pods(4)
    sim.cut([A], [B], { stateful: true })
    await probe(A, B)
    await sim.runUntil(() => marksAt(A).includes(B), { withinMs: 10_000 })
    await sim.run(10_000)
    sim.link(A, B, { loss: 1 })
    await sim.run(20_000)
    const beganMs = sim.now
    expect(await probe(A, B)).toBe(true)
    expect(sim.now - beganMs).toBeLessThan(10)
  })

  it('leaves a marked peer its role as the only bridge and relay', async () => {
    const { sim, events, marksAt, probe } = await pods(4)
    const D = sim.hosts[3]
    sim.cluster(C).on('message', ({ reply }) => reply('pong'))
    sim.cut([A], [B], { stateful: true })
    await probe(A, B)
    await sim.runUntil(() => marksAt(A).includes(B), { withinMs: 10_000 })
    sim.cut([A, D], [C], { both: true })
    await sim.run(30_000)
    events.length = 0
    await sim.run(60_000)
    expect([events, await sim.settle(sim.cluster(A).ask(C, 'ping'))]).toEqual([[], 'pong'])
  })
})

it.each([
  ['names', 'new flows', { stateful: true }],
  ['omits', 'all flows', {}],
])('The warning %s a rule for one port if %s to a peer fail', async (verb, _, rule) => {
  const { sim, probe } = await pods(4)
  const messages = []
  sim.cluster(A).on('warning', ({ message }) => messages.push(message))
  sim.cut([A], [B], { both: true, ...rule })
  await probe(A, B)
  await sim.runUntil(() => messages.length > 0, { withinMs: 20_000 })
  expect(messages[0]).toContain('partial partition')
  expect(messages[0].includes('passes only UDP port 7390')).toBe(verb === 'names')
})

describe('probe()', () => {
  it('of a healthy peer takes two pings and their acks', async () => {
    const costOf = async (act) => {
      const { sim, datagramsIn } = await pods(3, { checks: false })
      return datagramsIn(() => Promise.all([act(sim), sim.run(20_000)]))
    }
    expect(await costOf((sim) => sim.cluster(A).probe(B))).toBe((await costOf(() => {})) + 4)
  })

  it('stays within its limit of 20 a second among 100', async () => {
    const { sim, datagramsIn } = await pods(100, { checks: false })
    const idle = await datagramsIn(() => sim.run(5000))
    const probing = await datagramsIn(async () => {
      for (let second = 0; second < 5; second++) {
        for (const { name } of sim.cluster(A).peers()) void sim.cluster(A).probe(name)
        await sim.run(1000)
      }
    })
    expect(probing - idle).toBeLessThanOrEqual(1.1 * 4 * 20 * 5)
  })

  it('of a lost host starts no link check', async () => {
    const { sim, datagramsIn } = await pods(40, { checks: false })
    const [lost, ...others] = sim.hosts
    sim.vanish(lost)
    const sent = await datagramsIn(async () => {
      for (let call = 0; call < 16; call++) {
        for (const host of others) void sim.cluster(host).probe(lost)
        await sim.run(500)
      }
    })
    // The probes and the removal take about 80 datagrams for each member, and a check would add 50.
    expect(sent / others.length).toBeLessThan(100)
  })

  it.each([{}, { stateful: true }])(
    'clears the mark of one repaired link among ten at once, after %j',
    async (rule) => {
      const { sim, marksAt, probe } = await pods(21)
      const far = sim.hosts.slice(-10)
      sim.cut([A], far, { both: true, ...rule })
      for (const name of far) void sim.cluster(A).probe(name)
      await sim.runUntil(() => marksAt(A).length === 10, { withinMs: 15_000 })
      sim.heal([A], [far[4]])
      await probe(A, far[4])
      await sim.run(10)
      expect(marksAt(A)).toEqual(far.toSpliced(4, 1).toSorted())
    },
  )

  it.each([
    ['a round trip of five intervals', { latencyMs: 2490 }, {}],
    ['a round trip of 4.5 s under wan', { latencyMs: 2250 }, { profile: 'wan' }],
    ['20 % loss', { loss: 0.2 }, {}],
  ])('sets no mark despite %s', async (_, link, more) => {
    const { sim, events } = await pods(4, { options: () => more })
    sim.link(A, B, link)
    sim.link(B, A, link)
    for (let call = 0; call < 30; call++) {
      void sim.cluster(A).probe(B)
      await sim.run(3137)
    }
    expect(events).not.toContain('update')
  })
})

describe('After probe(),', () => {
  it('a slow link gets no mark although its check has almost ended', async () => {
    const { sim, events } = await pods(3)
    sim.link(A, B, { latencyMs: 2250 })
    sim.link(B, A, { latencyMs: 2250 })
    const { indirectProbes } = sim.cluster(A).stats().protocol
    await sim.runUntil(() => sim.cluster(A).stats().protocol.indirectProbes > indirectProbes)
    await sim.run(3700)
    void sim.cluster(A).probe(B)
    await sim.run(10_000)
    expect(events).not.toContain('update')
  })

  it('the marks of distant peers are cleared in about one round trip each', async () => {
    const { sim, marksAt } = await pods(12)
    const far = sim.hosts.slice(2)
    for (const name of far) sim.link(A, name, { latencyMs: 150 })
    sim.cut([A], far, { both: true })
    for (const name of far) void sim.cluster(A).probe(name)
    await sim.runUntil(() => marksAt(A).length === far.length, { withinMs: 15_000 })
    sim.heal()
    await sim.runUntil(() => marksAt(A).length < far.length, { withinMs: 2000 })
    await sim.runUntil(() => marksAt(A).length === 0, { withinMs: 151 * far.length })
  })
})

describe('A rule that rejects', () => {
  it('causes no suspicion once it is marked, and a short stall no removal', async () => {
    const { sim, events, marksAt } = await pods(12)
    const zone = (number) => sim.hosts.filter((_, index) => index % 3 === number)
    sim.cut(zone(1), zone(2), { both: true, reject: true })
    await sim.runUntil(() => [...zone(1), ...zone(2)].every((host) => marksAt(host).length === 4), { withinMs: 60_000 })
    await sim.run(10_000)
    events.length = 0
    for (const peer of zone(2)) void sim.cluster(zone(1)[0]).probe(peer)
    await sim.run(20_000)
    expect(events).toEqual([])
    for (const host of sim.hosts) {
      sim.pause(host, 1500)
      await sim.run(3137)
    }
    expect(events).not.toContain('leave')
  })
})

it.each([3, 6])('P16 Refusals shorten the suspicion of a killed peer with one bridge among %i', async (size) => {
  const { sim, marksAt } = await pods(size)
  const far = sim.hosts.slice(2)
  // Unlike a cut, this lets ICMP pass.
  sim.on('packet', ({ from, to }) => (from === A && to !== B ? 'drop' : 'pass'))
  await sim.runUntil(() => far.every((host) => marksAt(host).includes(A)), { withinMs: 60_000 })
  await sim.run(10_317)
  sim.crash(A)
  const states = () => sim.running.map((host) => sim.cluster(host).member(A)?.state)
  await sim.runUntil(() => states().includes('suspect'))
  // Without a second refusal, it lasts two seconds.
  await sim.runUntil(() => states().every((state) => state === undefined), { withinMs: 1500 })
})

describe('P16 A stalled peer stays although a member without a mark reports the refusal of a firewall', () => {
  const options = () => ({ profile: 'wan' })

  async function mark({ sim, marksAt }, host, peer) {
    void sim.cluster(host).probe(peer)
    await sim.runUntil(() => marksAt(host).includes(peer), { withinMs: 60_000 })
  }

  /** The stall outlasts a suspicion that refusals have shortened, but no other. */
  async function stall({ sim, events }, peer, probers) {
    events.length = 0
    sim.pause(peer, 15_000)
    for (const host of probers) {
      void sim.cluster(host).probe(peer)
      await sim.run(3137)
    }
    await sim.run(30_000)
    expect(events).toContain('suspect')
    expect(events).not.toContain('leave')
  }

  it('after its restart', async () => {
    const scene = await pods(4, { options })
    const { sim } = scene
    sim.cut([B, C], [sim.hosts[3]], { both: true, reject: true })
    await mark(scene, B, sim.hosts[3])
    sim.leave(C)
    await sim.run(5311)
    // The firewall blocks the leave notice. Otherwise the peer could remove the predecessor after its stall.
    await sim.runUntil(() => sim.cluster(sim.hosts[3]).member(C) === undefined, { withinMs: 60_000 })
    sim.restart(C)
    await sim.runUntil(() => sim.cluster(C).member(sim.hosts[3]) !== undefined, { withinMs: 60_000 })
    await stall(scene, sim.hosts[3], [C, B])
  })

  it('as the helper, behind a stateful rule', async () => {
    const scene = await pods(3, { options })
    scene.sim.cut([A, B], [C], { stateful: true, reject: true })
    await scene.sim.run(20_317)
    await mark(scene, A, C)
    await stall(scene, C, [B, A])
  })
})

describe('A mark comes', () => {
  it('within ten intervals of probe() although all members wait for a CPU', async () => {
    const { sim, marksAt } = await pods(7)
    for (const host of sim.hosts) sim.busy(host, 200_000, { lateMs: 30 })
    await sim.run(6000)
    const [west, east] = [sim.hosts.slice(1, 4), sim.hosts.slice(4)]
    sim.cut(west, east, { both: true })
    void sim.cluster(B).probe(east[0])
    await sim.runUntil(() => marksAt(B).includes(east[0]), { withinMs: 10_000 })
  })

  it('for a lost zone as soon beside an older mark as without one', async () => {
    const { sim, marksAt, probe } = await pods(36, { checks: false })
    const zone = sim.hosts.slice(20, 28)
    sim.cut([A], [B])
    await probe(A, B)
    await sim.run(20_000)
    sim.cut([A], zone, { both: true })
    await probe(A, zone[0])
    await sim.runUntil(() => marksAt(A).length === 9, { withinMs: 25_000 })
  })

  it('within 12 s at a new process, whose introduction only a helper has acked', async () => {
    const { sim, marksAt } = await pods(40)
    const [gateway, peer] = [sim.hosts[11], sim.hosts[30]]
    sim.cut([gateway], [peer], { both: true })
    sim.leave(gateway)
    await sim.run(2000)
    sim.restart(gateway, { newAddress: true })
    await sim.runUntil(() => marksAt(gateway).includes(peer), { withinMs: 12_000 })
  })

  it('within ten intervals of a message that needed a relay', async () => {
    const { sim, marksAt } = await pods(40)
    sim.cluster(B).on('message', () => {})
    sim.cut([A], [B])
    sim.cluster(A).send(B, 'hello')
    await sim.runUntil(() => marksAt(A).includes(B), { withinMs: 10_000 })
  })
})

it("The first request to a marked peer takes the detector's bridge", async () => {
  const { sim, marksAt } = await pods(25, { checks: false })
  const far = sim.hosts.slice(13)
  sim.cluster(far[7]).on('message', ({ reply }) => reply('pong'))
  sim.cut(sim.hosts.slice(1, 13), far)
  await sim.runUntil(() => marksAt(B).length === 12, { withinMs: 120_000 })
  expect(await sim.settle(sim.cluster(B).ask(far[7], 'ping'))).toBe('pong')
})

it("A lost ping's helper does not displace the only relay that carries large datagrams", async () => {
  const { sim } = await pods(10)
  const [near, far] = [sim.hosts.slice(1, 5), sim.hosts.slice(5)]
  for (const one of near) for (const other of far) sim.link(one, other, { mtu: 1000 })
  for (const name of far) sim.cluster(name).on('message', ({ reply }) => reply('pong'))
  const ask = (name, timeoutMs) => sim.settle(sim.cluster(B).ask(name, 'x'.repeat(1100), { timeoutMs }))
  await ask(far[0], 10_000)
  for (const name of far.slice(1)) {
    sim.link(B, C, { loss: 1 })
    await sim.settle(sim.cluster(B).probe(C))
    sim.link(B, C, {})
    await sim.run(2000)
    expect(await ask(name, 400)).toBe('pong')
  }
})
