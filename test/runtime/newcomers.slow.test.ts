/** R1: `start()` finds the running cluster, although other seeds are starting too or only observe. */
import { describe, expect, it, onTestFinished } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { ordinaryOptions, podName, podNames } from '../ordinary.ts'

const [FIRST, SECOND, THIRD] = [podName(100), podName(101), podName(102)]
const REQUEST_TIMEOUT_MS = 250

/** `own` gives further options of each host. A service holds the result of its `start()`. */
function simulation(members, own, { start = () => ({}), ...rest } = {}) {
  function service({ name, cluster }) {
    const state = { started: undefined, joins: [] }
    const began = sim.now
    cluster.on('warning', () => {}).on('join', (peer) => state.joins.push(peer.name))
    const listed = () => cluster.members().map((member) => member.name)
    cluster.start(start(name)).then(
      ({ joined }) => (state.started = { joined, listed: listed(), afterMs: sim.now - began }),
      ({ code, message }) => (state.started = { code, message }),
    )
    return state
  }
  const options = (name) => ({ ...ordinaryOptions(name), ...own(name) })
  const sim = new Simulation({ seed: 1, members, options, service, ...rest })
  onTestFinished(() => sim[Symbol.asyncDispose]())
  return sim
}

async function started(sim, name) {
  await sim.runUntil(() => sim.services.has(name))
  // A failed start ends the service.
  const state = sim.service(name)
  await sim.runUntil(() => state.started !== undefined, { withinMs: 9000 })
  return state.started
}

/** Two newcomers start beside running members, whose packets take 20 ms longer than their own. */
async function scaleOut(count, own = () => ({})) {
  const running = podNames(count)
  const seeds = [FIRST, SECOND, ...running]
  const sim = simulation(running, (name) => (running.includes(name) ? {} : { seeds, ...own(name) }), { warm: true })
  await sim.run(1000)
  sim.on('packet', ({ from }) => (running.includes(from) ? { delayMs: 20 } : undefined))
  for (const name of [FIRST, SECOND]) sim.add(name)
  return { sim, running }
}

describe('Two newcomers whose seeds name both', () => {
  it.each([
    [1, {}],
    [2, {}],
    [4, { thread: true }],
    [50, {}],
  ])('list all of %i running members when start() resolves (%o)', async (count, options) => {
    const { sim, running } = await scaleOut(count, () => options)
    for (const name of [FIRST, SECOND]) {
      const { joined, listed, afterMs } = await started(sim, name)
      expect({ joined, listed }).toEqual({ joined: true, listed: expect.arrayContaining(running) })
      expect(afterMs).toBeLessThan(REQUEST_TIMEOUT_MS)
    }
  })

  it('do so if one of them only observes', async () => {
    const { sim, running } = await scaleOut(2, (name) => ({ observe: name === FIRST }))
    for (const name of [FIRST, SECOND])
      expect((await started(sim, name)).listed).toEqual(expect.arrayContaining(running))
  })

  it('do so if the first hello to the only running member is lost', async () => {
    const { sim, running } = await scaleOut(1)
    const lost = new Set()
    sim.on('packet', ({ from, to, kind }) => {
      if (kind !== 'hello' || to !== running[0] || lost.has(from)) return undefined
      lost.add(from)
      return 'drop'
    })
    for (const name of [FIRST, SECOND]) expect((await started(sim, name)).listed).toContain(running[0])
    expect(lost.size).toBe(2)
  })

  it('do so if they stall beyond the timeout while the reply waits in their sockets', async () => {
    const { sim, running } = await scaleOut(2)
    await sim.run(10)
    for (const name of [FIRST, SECOND]) sim.block(name, 2 * REQUEST_TIMEOUT_MS)
    const sources = new Set()
    sim.on('packet', ({ to, kind }) => {
      if (kind === 'want') sources.add(to)
    })
    for (const name of [FIRST, SECOND])
      expect((await started(sim, name)).listed).toEqual(expect.arrayContaining(running))
    expect(running).toEqual(expect.arrayContaining([...sources]))
  })
})

it('A newcomer that has been joined while it looks up its seeds does not pass for the cluster', async () => {
  const running = podNames(2)
  const own = {
    [FIRST]: { seeds: () => new Promise(() => {}) },
    [SECOND]: { seeds: [FIRST] },
    [THIRD]: { seeds: [FIRST, ...running] },
  }
  const sim = simulation(running, (name) => own[name], { warm: true })
  await sim.run(1000)
  sim.on('packet', ({ from }) => (running.includes(from) ? { delayMs: 20 } : undefined))
  for (const name of [FIRST, SECOND]) sim.add(name)
  await sim.run(500)
  expect(sim.cluster(FIRST).size).toBe(2)
  sim.add(THIRD)
  expect((await started(sim, THIRD)).listed).toEqual(expect.arrayContaining(running))
})

it.each([FIRST, SECOND, THIRD])('Newcomers list %s, which runs alone and has joined nobody', async (running) => {
  const hosts = [FIRST, SECOND, THIRD]
  const newcomers = hosts.filter((name) => name !== running)
  const sim = simulation(hosts, () => ({ seeds: hosts }))
  for (const name of newcomers) sim.crash(name)
  expect(await started(sim, running)).toMatchObject({ joined: false })
  sim.on('packet', ({ from }) => (from === running ? { delayMs: 5 } : undefined))
  for (const name of newcomers) sim.restart(name)
  for (const name of newcomers) expect((await started(sim, name)).listed).toContain(running)
})

it('Newcomers that discover each other by multicast list the running members too', async () => {
  const running = podNames(2)
  for (let seed = 1; seed <= 8; seed++) {
    const sim = simulation(running, () => ({ discover: 'lan', cluster: 'shop' }), { seed })
    await sim.run(3000)
    for (const name of [FIRST, SECOND]) sim.add(name)
    for (const name of [FIRST, SECOND])
      expect((await started(sim, name)).listed).toEqual(expect.arrayContaining(running))
  }
})

describe('Members that all start at once', () => {
  /** The last seeds are hosts on which no member runs. */
  async function coldStart(absent, how) {
    const [members, others] = [podNames(3), podNames(3 + absent).slice(3)]
    const sim = simulation([...members, ...others], () => ({ seeds: [...members, ...others] }))
    for (const name of others) sim[how](name)
    const results = []
    for (const name of members) results.push(await started(sim, name))
    expect(results.map(({ joined }) => joined)).toEqual([true, true, true])
    return Math.max(...results.map(({ afterMs }) => afterMs))
  }

  it.each([0, 1, 40])('do not wait for the timeout if %i further seeds refuse', async (absent) => {
    expect(await coldStart(absent, 'crash')).toBeLessThan(REQUEST_TIMEOUT_MS / 5)
  })

  it('wait one request timeout for a silent seed', async () => {
    const afterMs = await coldStart(1, 'vanish')
    expect(afterMs).toBeGreaterThan(REQUEST_TIMEOUT_MS)
    expect(afterMs).toBeLessThan(REQUEST_TIMEOUT_MS + 20)
  })

  it('all take the list of one seed, and so form one group', async () => {
    const members = podNames(12)
    const sim = simulation(members, () => ({ seeds: members }))
    const sources = new Map()
    sim.on('packet', ({ from, to, kind }) => {
      if (kind === 'want') sources.getOrInsert(from, to)
    })
    await sim.run(100)
    expect(sim.converged()).toBe(true)
    // That seed itself takes another's.
    expect(new Set(sources.values()).size).toBe(2)
  })
})

describe('A silent seed does not delay a newcomer', () => {
  const GONE = podName(50)

  it.each([
    ['has founded a cluster of one', [FIRST], { [FIRST]: { seeds: [] } }],
    [
      'has found none of its own seeds, but has a peer',
      [FIRST, THIRD],
      { [FIRST]: { seeds: [GONE] }, [THIRD]: { seeds: [FIRST] } },
    ],
  ])('if another %s', async (_title, members, own) => {
    const sim = simulation([...members, GONE], (name) => own[name] ?? { seeds: [GONE, FIRST] })
    sim.vanish(GONE)
    await sim.run(6000)
    sim.add(SECOND)
    const { joined, afterMs } = await started(sim, SECOND)
    expect(joined).toBe(true)
    expect(afterMs).toBeLessThan(20)
  })
})

describe('The wait for a silent seed leaves time to join the only member', () => {
  const GONE = podName(50)

  it.each([
    ['a short timeout', {}, { joinTimeoutMs: 200 }, 0],
    ['a short timeout under wan', { profile: 'wan' }, { joinTimeoutMs: 1000 }, 0],
    ['a lookup that takes most of the timeout', {}, {}, 4900],
  ])('with %s', async (_title, options, start, lookupMs) => {
    const hosts = [GONE, FIRST]
    const lookup = Promise.withResolvers()
    const own = (name) => ({ ...options, seeds: name === SECOND ? () => lookup.promise : hosts })
    const sim = simulation(hosts, own, { start: (name) => ({ ...start, required: name === SECOND }) })
    sim.vanish(GONE)
    await sim.run(6000)
    sim.add(SECOND)
    await sim.run(lookupMs)
    lookup.resolve([sim.cluster(FIRST).self.address, '10.0.0.1'])
    expect(await started(sim, SECOND)).toMatchObject({ joined: true, listed: expect.arrayContaining([FIRST]) })
  })
})

it('Newcomers whose start() has timed out still wait for a seed that has joined', async () => {
  const running = podNames(2)
  const lookup = Promise.withResolvers()
  const sim = simulation(running, (name) => (running.includes(name) ? {} : { seeds: () => lookup.promise }), {
    warm: true,
  })
  for (const name of [FIRST, SECOND]) sim.add(name)
  await sim.run(6000)
  sim.on('packet', ({ from }) => (running.includes(from) ? { delayMs: 20 } : undefined))
  lookup.resolve(sim.running.map((name) => sim.cluster(name).self.address))
  await sim.runUntil(() => sim.cluster(FIRST).joined)
  expect(sim.service(FIRST).joins).toEqual(expect.arrayContaining(running))
})

describe('An observer', () => {
  const [MEMBER, OTHER] = podNames(2)

  /** The observer `FIRST` has seen these members, and is the only seed of `SECOND`. */
  async function observed(members, { observe = false, required = true } = {}) {
    const own = { [FIRST]: { observe: true, seeds: members }, [SECOND]: { observe, seeds: [FIRST] } }
    const start = (name) => ({ required: required && name === SECOND })
    const sim = simulation([...members, FIRST], (name) => own[name] ?? { seeds: members }, { start })
    await sim.run(3000)
    expect(sim.cluster(FIRST).size).toBe(members.length)
    return sim
  }

  async function loseAll(sim, how) {
    sim[how](MEMBER)
    await sim.runUntil(() => sim.cluster(FIRST).size === 0, { withinMs: 60_000 })
    sim.add(SECOND)
  }

  it.each([
    ['leave', false],
    ['crash', true],
  ])('that lists nobody after a %s is no join (newcomer observes: %s)', async (how, observe) => {
    const sim = await observed([MEMBER], { observe })
    await loseAll(sim, how)
    const joins = []
    sim.on('join', (host, { name }) => void joins.push([host, name]))
    expect(await started(sim, SECOND)).toEqual({
      code: 'ROLLCALL_NO_SEED',
      message: expect.stringContaining('is an observer that lists no member'),
    })
    expect(joins).toEqual([])
  })

  it('that lists nobody keeps the first member waiting no longer than a closed port', async () => {
    const sim = await observed([MEMBER], { required: false })
    await loseAll(sim, 'crash')
    const { afterMs, ...result } = await started(sim, SECOND)
    expect(result).toEqual({ joined: false, listed: [SECOND] })
    expect(afterMs).toBeLessThan(600)
  })

  it('that lists nobody leads a waiting newcomer to the cluster once it has found that', async () => {
    const sim = await observed([MEMBER])
    await loseAll(sim, 'crash')
    await sim.run(100)
    sim.restart(MEMBER)
    expect(await started(sim, SECOND)).toMatchObject({ joined: true, listed: expect.arrayContaining([MEMBER]) })
  })

  it('passes on no member that only its own verdict has removed', async () => {
    const sim = await observed([MEMBER, OTHER])
    for (const name of [MEMBER, OTHER]) sim.crash(name)
    await sim.runUntil(() => sim.cluster(FIRST).size === 0, { withinMs: 60_000 })
    sim.restart(OTHER)
    await sim.runUntil(() => sim.cluster(FIRST).size === 1, { withinMs: 60_000 })
    sim.add(SECOND)
    await sim.run(10_000)
    expect(sim.service(SECOND).joins).toEqual([OTHER])
  })
})
