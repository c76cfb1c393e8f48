/** What a handler may conclude from `join` and `leave`: one listed peer per address, and no `join` without an ack. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'

const KEYS = [Buffer.alloc(32, 7).toString('base64')]

/** Keeps each member's peers by address, as a connection pool would. */
function watch(sim) {
  const events = []
  const clashes = []
  const warnings = []
  for (const type of ['join', 'update', 'leave']) {
    sim.on(type, (observer, member, reason) => {
      events.push({ type, observer, name: member.name, reason, atMs: sim.now })
      const { self } = sim.cluster(observer)
      const there = sim
        .cluster(observer)
        .members()
        .filter(({ name, address }) => address === member.address && name !== self.name)
      if (there.length > 1) clashes.push(`${observer} lists ${there.map(({ name }) => name)} at ${sim.now} ms`)
    })
  }
  const listen = (host) => sim.cluster(host).on('warning', ({ code, message }) => warnings.push(`${code} ${message}`))
  const about = (name, type) => events.filter((event) => event.name === name && event.type === type)
  return { events, clashes, warnings, listen, about }
}

const nameOf = (sim, host) => sim.cluster(host).self.name
const converge = (sim, withinMs = 30_000) => sim.runUntil(() => sim.converged(), { withinMs })

describe('A process that restarts at its address under another name', () => {
  it.each([
    [3, 'without keys', {}],
    [3, 'with the thread', { thread: true }],
    [50, 'with keys', { keys: KEYS }],
  ])('joins after its predecessor has left, among %i members %s', async (members, _, options) => {
    await using sim = new Simulation({ seed: 1, members, warm: true, options: () => ({ ...options, name: undefined }) })
    const { events, clashes, about } = watch(sim)
    await converge(sim)
    await sim.run(3217)
    const old = nameOf(sim, 'm2')
    sim.crash('m2')
    await sim.run(83)
    events.length = 0
    sim.restart('m2')
    await converge(sim, 700)
    expect(sim.cluster('m0').departed()).toMatchObject([{ name: old, reason: 'failed' }])
    expect(sim.cluster('m0').stats().members).toMatchObject({ alive: members, suspect: 0, failed: 1 })
    await sim.run(12_000)
    expect(clashes).toEqual([])
    expect(about(old, 'join')).toEqual([])
    expect(about(old, 'leave').map(({ reason }) => reason)).toEqual(Array(members - 1).fill('failed'))
    expect(events.filter(({ type, name }) => type === 'leave' && name !== old)).toEqual([])
  })

  it.each([1, 2, 3])('is listed alone in a crash loop whose clock runs backwards (seed %i)', async (seed) => {
    const network = { latencyMs: [1, 40], loss: 0.03 }
    await using sim = new Simulation({ seed, members: 8, network, options: () => ({ name: undefined }) })
    const { clashes, about } = watch(sim)
    await converge(sim)
    for (const upMs of [731, 97, 263, 1409, 151, 59]) {
      sim.crash('m5')
      sim.leapWallClock('m5', -3_600_000)
      sim.restart('m5')
      await sim.run(upMs)
    }
    await converge(sim, 2000)
    await sim.run(15_000)
    expect(clashes).toEqual([])
    expect(about(nameOf(sim, 'm5'), 'leave')).toEqual([])
  })

  it('is the only one that a joining member lists there', async () => {
    await using sim = new Simulation({ seed: 2, members: 5, options: () => ({ name: undefined }) })
    const { events, about } = watch(sim)
    await converge(sim)
    const old = nameOf(sim, 'm3')
    sim.crash('m3')
    sim.restart('m3')
    await converge(sim)
    events.length = 0
    sim.add('late')
    await sim.runUntil(() => sim.cluster('late').state === 'running', { withinMs: 100 })
    expect(sim.cluster('late').size).toBe(6)
    await sim.run(9000)
    expect(about(old, 'join')).toEqual([])
  })

  it('joins after its predecessor has left where only helpers reach it', async () => {
    await using sim = new Simulation({ seed: 3, members: 6, options: () => ({ name: undefined }) })
    const { clashes } = watch(sim)
    await converge(sim)
    sim.cut(['m3'], ['m4'])
    sim.crash('m3')
    sim.restart('m3')
    await converge(sim)
    expect(clashes).toEqual([])
  })

  it('lets the predecessor be forgotten at once', async () => {
    await using sim = new Simulation({ seed: 4, members: 3, options: () => ({ name: undefined }) })
    await converge(sim)
    const old = nameOf(sim, 'm2')
    sim.crash('m2')
    sim.restart('m2')
    await converge(sim, 500)
    expect(await sim.settle(sim.cluster('m0').forget(old))).toBe(true)
    expect(sim.cluster('m0').departed()).toEqual([])
  })
})

describe('Two members that swap addresses', () => {
  it('are never listed at the same one', async () => {
    await using sim = new Simulation({ seed: 6, members: 6, checks: false })
    const { clashes } = watch(sim)
    await converge(sim)
    await sim.run(4133)
    const [one, other] = ['m3', 'm4'].map((host) => sim.cluster(host).self.host)
    sim.addresses('m3', ['10.0.0.99'])
    sim.addresses('m4', [one])
    sim.addresses('m3', [other])
    await sim.run(30_000)
    await converge(sim)
    expect(['m3', 'm4'].map((name) => sim.cluster('m0').member(name)?.host)).toEqual([other, one])
    expect(clashes).toEqual([])
  })
})

describe('Two running members that advertise one address', () => {
  it.each([
    ['leads to the first', ['m2']],
    ['is a load balancer before both', ['m2', 'twin']],
  ])('do not flap, and cause a warning, if it %s', async (_, backends) => {
    const options = (host) => (host === 'm2' || host === 'twin' ? { advertise: { host: '10.9.9.9' } } : {})
    await using sim = new Simulation({ seed: 5, members: 6, checks: false, options })
    const { events, clashes, warnings, listen } = watch(sim)
    sim.forward('10.9.9.9', ['m2'])
    await converge(sim)
    sim.add('twin')
    sim.forward('10.9.9.9', backends)
    for (const host of sim.hosts) listen(host)
    events.length = 0
    await sim.run(300_000)
    expect(clashes).toEqual([])
    // The twin displaces m2 once it acks at their address. The balancer decides when that is.
    const allowed = backends.includes('twin') ? [[], ['leave m2', 'join twin']] : [[]]
    for (const host of ['m0', 'm1', 'm3', 'm4', 'm5']) {
      const seen = events.filter(({ observer }) => observer === host).map(({ type, name }) => [type, name].join(' '))
      // It is marked `indirect` whenever the balancer sends its pings to m2.
      expect(allowed).toContainEqual(seen.filter((event) => event !== 'update twin'))
    }
    expect(warnings).toContainEqual(
      expect.stringMatching(/^ROLLCALL_ADDRESS .* both advertise the same address, 10.9.9.9:7390/),
    )
  })
})

describe('A dead process causes no join', () => {
  it.each([
    [20, {}],
    [50, { keys: KEYS }],
  ])('if it died while it joined %i members', async (members, options) => {
    await using sim = new Simulation({
      seed: 1,
      members,
      warm: true,
      network: { latencyMs: [8, 12] },
      options: () => options,
    })
    const { about } = watch(sim)
    await sim.run(1873)
    sim.add('x')
    await sim.runUntil(() => about('x', 'join').length >= 2, { withinMs: 5000 })
    sim.vanish('x')
    const diedMs = sim.now
    await sim.run(12_000)
    expect(about('x', 'join').filter(({ atMs }) => atMs > diedMs + 12)).toEqual([])
    expect(about('x', 'leave')).toHaveLength(about('x', 'join').length)
  })

  it.each([1, 2, 3])('if it died behind a partition (seed %i)', async (seed) => {
    await using sim = new Simulation({ seed, members: 8, warm: true })
    const { events, about } = watch(sim)
    sim.partition(sim.hosts.slice(0, 4), sim.hosts.slice(4))
    await sim.run(20_311)
    void sim.cluster('m6').setMetadata({ version: 2 })
    await sim.run(1007)
    sim.vanish('m6')
    events.length = 0
    sim.heal()
    await converge(sim, 10_000)
    expect(about('m6', 'join')).toEqual([])
    expect(about('m6', 'leave')).toHaveLength(3)
  })

  it('at a joining member, once it is suspected', async () => {
    await using sim = new Simulation({ seed: 1, members: 5, warm: true })
    await sim.run(1291)
    const { about } = watch(sim)
    sim.vanish('m3')
    await sim.runUntil(() => sim.running.every((host) => sim.cluster(host).member('m3')?.state === 'suspect'), {
      withinMs: 9000,
    })
    sim.add('late')
    await converge(sim)
    expect(about('m3', 'join')).toEqual([])
  })
})
