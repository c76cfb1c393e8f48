/** What `start()` and `join` report is usable at once. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { sample } from '../full.ts'
import { ordinaryOptions, podName, podNames } from '../ordinary.ts'

const BALANCER = '10.96.0.10'
const NEWCOMER = podName(99)

/** `own` are further options of each host. Every member asks each peer from its `join` handler. */
function simulation(members: string[], own, { start = {}, ...rest } = {}) {
  const options = (name) => ({ ...ordinaryOptions(name), ...own(name) })
  function service({ cluster }) {
    const state = { outcomes: [], warnings: [], started: undefined, sizeWhenJoined: undefined }
    const began = sim.now
    cluster.on('message', ({ reply }) => reply('state'))
    cluster.on('warning', ({ code, message }) => state.warnings.push(`${code} ${message}`))
    cluster.on('join', async ({ name }) => {
      if (cluster.state === 'starting') state.outcomes.push(await cluster.ask(name, 'state?').catch(({ code }) => code))
    })
    const ignore = () => {}
    cluster.waitFor(() => cluster.joined).then(() => (state.sizeWhenJoined = cluster.size), ignore)
    cluster.start(start).then((result) => (state.started = { ...result, afterMs: sim.now - began }), ignore)
    return state
  }
  const sim = new Simulation({ seed: 1, members, options, service, ...rest })
  return sim
}

async function started(sim, name: string) {
  await sim.runUntil(() => sim.service(name).started !== undefined, { withinMs: 9000 })
  return sim.service(name).started
}

describe.each([false, true])('With thread: %s', (thread) => {
  it.each(
    sample(
      [
        [2, {}],
        [4, { waitForPredecessorMs: 7000 }],
        [50, {}],
      ],
      2,
    ),
  )('N3 a pod that returns at a new address is answered by each of %i members (%o)', async (count, start) => {
    const members = podNames(count)
    const returning = members.at(-1)
    const sim = simulation(members, (name) => ({ thread: thread && name === returning }), { warm: true, start })
    await sim.run(3217)
    sim.vanish(returning)
    await sim.run(173)
    sim.restart(returning, { newAddress: true })
    expect(await started(sim, returning)).toMatchObject({ joined: true, size: count })
    await sim.run(1313)
    expect(sim.service(returning).outcomes).toEqual(Array(count - 1).fill('state'))
  })

  it.each([1, 3, 10])('H4 a pod that a balancer leads to itself starts with all of %i peers', async (count) => {
    const members = podNames(count)
    const sim = simulation(members, (name) => (members.includes(name) ? {} : { seeds: [BALANCER], thread }), {
      warm: true,
    })
    await sim.run(1217)
    for (const pod of podNames(count + 3).slice(count)) {
      sim.add(pod)
      sim.forward(BALANCER, [pod, pod, ...members])
      expect(await started(sim, pod)).toMatchObject({ joined: true, size: count + 1 })
      await sim.run(131)
      expect(sim.service(pod)).toMatchObject({
        outcomes: Array(count).fill('state'),
        sizeWhenJoined: count + 1,
        warnings: [],
      })
      sim.leave(pod)
      await sim.run(1313)
    }
  })

  it('waitFor sees that the member has joined, and that it no longer has', async () => {
    const [seed, other] = podNames(2)
    const admit = () => false
    const sim = simulation([seed, other], (name) => ({ seeds: [seed], ...(name === other && { thread, admit }) }))
    sim.partition([other])
    expect(await started(sim, other)).toMatchObject({ joined: false })
    sim.heal()
    await sim.runUntil(() => sim.service(other).sizeWhenJoined === 1, { withinMs: 4000 })
    const cluster = sim.cluster(other)
    const lost = cluster.waitFor(() => !cluster.joined)
    sim.leave(seed)
    await sim.settle(lost)
    const changed = cluster.waitFor(() => cluster.self.metadata === 'draining')
    void cluster.setMetadata('draining')
    await sim.settle(changed)
  })

  it('start() joins through a seeds function that works after 3 s', async () => {
    const members = podNames(3)
    const seeds = async () => (sim.now < 4217 ? Promise.reject(new Error('connection refused')) : members)
    const sim = simulation(members, (name) => name === NEWCOMER && { seeds, thread }, {
      warm: true,
      start: { required: true },
    })
    await sim.run(1217)
    sim.add(NEWCOMER)
    expect(await started(sim, NEWCOMER)).toMatchObject({ joined: true, size: 4, afterMs: expect.closeTo(3400, -3) })
  })
})

it('N3 a process whose name is taken emits no join', async () => {
  const members = podNames(5)
  const sim = simulation(members, (name) => name === NEWCOMER && { name: members[3] }, { warm: true, checks: false })
  await sim.run(1217)
  sim.add(NEWCOMER)
  const cluster = sim.cluster(NEWCOMER)
  expect(await sim.settle(cluster.closed)).toMatchObject({ code: 'ROLLCALL_NAME_TAKEN' })
  expect(cluster.stats().joins).toBe(0)
})

describe('H4 A pod that a balancer leads to itself', () => {
  async function starting(start = {}) {
    const members = podNames(4)
    const options = (name) => name === NEWCOMER && { seeds: [BALANCER] }
    const sim = simulation(members, options, { warm: true, start, network: { latencyMs: 5 } })
    await sim.run(1217)
    sim.add(NEWCOMER)
    sim.forward(BALANCER, [NEWCOMER, ...members])
    return sim
  }

  it('finds the others with a short name and no key', async () => {
    const sim = new Simulation({ seed: 1, members: 3, options: () => ({ seeds: [BALANCER] }), warm: true })
    await sim.run(1217)
    sim.add('m3')
    sim.forward(BALANCER, ['m3', 'm0', 'm1', 'm2'])
    await sim.runUntil(() => sim.cluster('m3').state === 'running', { withinMs: 23 })
    expect(sim.cluster('m3').size).toBe(4)
  })

  it('finds the others within a short joinTimeoutMs', async () => {
    expect(await started(await starting({ joinTimeoutMs: 173 }), NEWCOMER)).toMatchObject({ joined: true, size: 5 })
  })

  it.each([7, 13, 19, 23, 29, 37])('is not taken for failed if it leaves after %i ms', async (afterMs) => {
    const sim = await starting()
    const reasons = new Set()
    sim.on('leave', (_host, _member, reason) => reasons.add(reason))
    await sim.run(afterMs)
    sim.leave(NEWCOMER)
    await sim.run(9137)
    expect([...reasons].filter((reason) => reason !== 'left')).toEqual([])
  })
})

it('N3 says that the name is not settled yet, if start() ends before that', async () => {
  const members = podNames(3)
  const sim = simulation(members, () => ({}), { warm: true, start: { joinTimeoutMs: 317 } })
  await sim.run(1217)
  sim.vanish(members[2])
  sim.restart(members[2], { newAddress: true })
  expect(await started(sim, members[2])).toMatchObject({ joined: false, size: 1 })
  expect(sim.service(members[2]).warnings).toEqual([
    expect.stringMatching(/still has a process named .* at 10\.0\.0\.3:7390/),
  ])
  await sim.runUntil(() => sim.service(members[2]).sizeWhenJoined === 3, { withinMs: 2000 })
})

describe('H4 A single replica', () => {
  it.each([{}, { required: true }, { required: true, joinTimeoutMs: 137 }])(
    'behind a balancer founds the cluster within a second (%o)',
    async (start) => {
      const sim = simulation([NEWCOMER], () => ({ seeds: [BALANCER] }), { start })
      sim.forward(BALANCER, [NEWCOMER])
      const { afterMs, ...result } = await started(sim, NEWCOMER)
      expect(result).toEqual({ joined: true, size: 1 })
      expect(afterMs).toBeLessThan(Math.min(1000, (start.joinTimeoutMs ?? Infinity) + 1))
      await sim.run(3217)
      expect(sim.service(NEWCOMER)).toMatchObject({ warnings: [], sizeWhenJoined: 1 })
      expect(sim.cluster(NEWCOMER).joined).toBe(true)
    },
  )

  it('whose seed is its own address does so at once', async () => {
    const sim = simulation([NEWCOMER], () => ({ seeds: [NEWCOMER] }))
    expect(await started(sim, NEWCOMER)).toMatchObject({ joined: true, afterMs: expect.closeTo(0, -1) })
  })
})

it('H4 pods that start together behind a balancer, each led to itself, find one another', async () => {
  const members = podNames(3)
  const sim = simulation(members, () => ({ seeds: [BALANCER] }), { network: { latencyMs: 0.7 } })
  sim.forward(BALANCER, members)
  for (const name of members) expect((await started(sim, name)).size).toBeGreaterThan(1)
  await sim.runUntil(() => sim.converged(), { withinMs: 2000 })
})

it('H4 a pod with saved peers that are all gone does not found a cluster beside the running one', async () => {
  const [old, running] = podNames(2)
  const sim = simulation([old, NEWCOMER], (name) => ({
    cluster: 'shop',
    seeds: [],
    ...(name === NEWCOMER && { seeds: [BALANCER], seedsFile: 'peers.json' }),
  }))
  sim.forward(BALANCER, [old])
  await sim.run(3217)
  sim.crash(old)
  sim.crash(NEWCOMER)
  sim.add(running)
  await sim.run(131_000)
  sim.forward(BALANCER, [NEWCOMER, running])
  sim.restart(NEWCOMER)
  expect(await started(sim, NEWCOMER)).toMatchObject({ joined: true, size: 2 })
})

describe('A failed lookup', () => {
  it('of a name that is published late is repeated while start() waits', async () => {
    const sim = simulation([NEWCOMER], (name) => ({ seeds: name === NEWCOMER ? [podName(1)] : [] }))
    await sim.run(2917)
    sim.add(podName(1))
    expect(await started(sim, NEWCOMER)).toMatchObject({ joined: true, size: 2, afterMs: expect.closeTo(3000, -2) })
  })

  it('is repeated six times beside the seed rounds, however long start() waits', async () => {
    let calls = 0
    const seeds = () => (calls++, Promise.reject(new Error('throttled')))
    const sim = simulation([NEWCOMER], () => ({ seeds }), { start: { joinTimeoutMs: 60_000 } })
    await sim.run(19_917)
    expect(calls).toBe(8 + 6)
  })
})

describe('An observer that has been alone for ten minutes', () => {
  async function alone(seeds) {
    const sim = simulation(['gateway'], (name) => (name === 'gateway' ? { observe: true, seeds } : { seeds: [] }))
    await sim.run(611_213)
    return sim
  }

  it('finds new pods within a round, even after one failure of its function', async () => {
    let result = () => []
    const sim = await alone(() => result())
    result = () => {
      result = () => [NEWCOMER]
      throw new Error('throttled')
    }
    sim.add(NEWCOMER)
    await sim.runUntil(() => sim.cluster('gateway').member(NEWCOMER) !== undefined, { withinMs: 5100 })
  })

  it.each([
    ['fails', () => Promise.reject(new Error('throttled'))],
    ['hangs', () => new Promise(() => {})],
  ])('backs off a function that %s', async (_, result) => {
    let calls = 0
    const sim = await alone(() => (calls++, result()))
    calls = 0
    await sim.run(120_000)
    expect(calls).toBeLessThanOrEqual(5)
  })
})

describe('The warning about seeds', () => {
  async function warningsOf(options, prepare = (_sim) => {}, ofSeeds = {}) {
    const members = podNames(2)
    const sim = simulation(members, (name) => (name === NEWCOMER ? options : ofSeeds), { warm: true, checks: false })
    await sim.run(1217)
    sim.forward(BALANCER, members)
    sim.add(NEWCOMER)
    prepare(sim)
    expect(await started(sim, NEWCOMER)).toMatchObject({ joined: false })
    return sim.service(NEWCOMER).warnings
  }

  it("names the member's own allow, and does not blame the seed", async () => {
    const [warning] = await warningsOf({ seeds: [BALANCER], allow: ['10.0.0.0/16'] })
    expect(warning).toMatch(/NO_SEED.*10\.96\.0\.10:7390 is excluded by this member's own option allow/s)
    expect(warning).not.toMatch(/no answer|rollcall why/)
  })

  it('names allow if it excludes the address from which the seed replies', async () => {
    const [warning] = await warningsOf({ seeds: ['10.1.0.1'], allow: ['10.1.0.0/16'] }, (sim) => {
      sim.addresses(podName(0), ['10.0.0.1', '10.1.0.1'])
      sim.addresses(NEWCOMER, ['10.1.0.9'])
    })
    expect(warning).toMatch(/own option allow has dropped packets from 10\.0\.0\.1:7390/)
  })

  it('names allow if it excludes the address that the seed advertises', async () => {
    const options = { seeds: [podName(0)], allow: ['10.0.0.0/16'] }
    const [warning] = await warningsOf(options, undefined, { advertise: { host: '192.0.2.9' } })
    expect(warning).toMatch(/advertises 192\.0\.2\.9:7390, which this member's own option allow excludes/)
  })

  it('says that the function has not answered', async () => {
    const [warning] = await warningsOf({ seeds: () => new Promise(() => {}) })
    expect(warning).toMatch(/NO_SEED.*the seeds function has not answered yet/s)
  })

  it('takes a refusal for a closed port or a firewall', async () => {
    const [warning] = await warningsOf({ seeds: [`${podName(0)}:7001`] })
    expect(warning).toMatch(/refuses: no process listens at this port, or a firewall rejects/)
  })
})
