/** The checker of tasks at its limits, on scripted activity. The mutants of `test/features/tasks` prove it on the library. */
import { describe, expect, it } from 'vitest'
import { play, Simulation } from '../../../sim/index.ts'
import { ordinaryOptions } from '../../ordinary.ts'

const BOUND_MS = 20_000
/** The checker looks twice a second, when a datagram is sent. */
const SLACK_MS = 2000

const reporter = (host) => (activity) =>
  host.cluster.tasksClient.context.surroundings.onTask({ name: 'poll', ...activity })

/** Three members that have set the key `a`, which runs on `m0`. */
async function scripted({ minHosts = 1, ...options } = {}) {
  const sim = new Simulation({ seed: 1, members: 3, options: ordinaryOptions, service: reporter, ...options })
  const tell = (host, type, fields = {}) => sim.service(host)({ type, key: 'a', ...fields })
  const stop = (host, kind) => (tell(host, 'abort', { kind }), tell(host, 'end'))
  /** The first line of the failure, if one comes in that time. */
  const failureIn = (ms) =>
    sim.run(ms).then(
      () => undefined,
      ({ checker, message }) => (checker === 'tasks' ? message.split('\n')[0] : `${checker} failed`),
    )
  await sim.run(3000)
  for (const host of sim.hosts) tell(host, 'set', { keys: ['a'], minHosts })
  await sim.run(10)
  tell('m0', 'start')
  await sim.run(10)
  return { sim, tell, stop, failureIn, [Symbol.asyncDispose]: () => sim[Symbol.asyncDispose]() }
}

/** `m2` starts its own copy in a partition, which has just healed. */
async function healed(options?) {
  const run = await scripted(options)
  run.sim.partition(['m2'])
  await run.sim.run(30_000)
  run.tell('m2', 'start')
  await run.sim.run(60_000)
  run.sim.heal()
  await run.sim.runUntil(() => run.sim.converged())
  await run.sim.run(10)
  return run
}

describe.each([false, true])('A start of a key that runs elsewhere, with thread: %s,', (thread) => {
  const options = { options: (name) => ({ ...ordinaryOptions(name), thread }) }

  it('fails at once between members that list each other', async () => {
    await using run = await scripted(options)
    run.tell('m1', 'start')
    expect(await run.failureIn(0)).toMatch(
      /^tasks: the key "a" of "poll" runs twice: m1 started it .* m0, .* still runs it$/,
    )
  })

  it('fails while the other run is stopping, and not after its end', async () => {
    for (const hasEnded of [false, true]) {
      await using run = await scripted(options)
      run.tell('m0', 'abort', { kind: 'moved' })
      if (hasEnded) run.tell('m0', 'end')
      run.tell('m1', 'start')
      expect(await run.failureIn(0)).toEqual(hasEnded ? undefined : expect.stringMatching(/has not finished stopping/))
    }
  })

  it('fails if the holder is only stalled, and not once it is removed', async () => {
    for (const waitMs of [200, 25_000]) {
      await using run = await scripted(options)
      run.sim.pause('m0', 30_000)
      await run.sim.run(waitMs)
      run.tell('m1', 'start')
      expect((await run.failureIn(0)) !== undefined).toBe(waitMs === 200)
    }
  })

  it('may follow a removal, on a host where the key has failed before', async () => {
    await using run = await scripted(options)
    run.stop('m0', 'failed')
    run.tell('m1', 'start')
    run.sim.pause('m1', 30_000)
    await run.sim.run(25_000)
    run.tell('m0', 'start')
    expect(await run.failureIn(0)).toBeUndefined()
  })

  it('may be a restart of a copy from a partition, but no move of that copy', async () => {
    await using run = await healed(options)
    run.stop('m2', 'failed')
    run.tell('m2', 'start')
    expect(await run.failureIn(10)).toBeUndefined()
    run.stop('m2', 'moved')
    run.tell('m1', 'start')
    expect(await run.failureIn(0)).toMatch(/runs twice: m1 started it/)
  })
})

describe('After the bound, and not before, the checker blames', () => {
  it.each([
    ['a key that runs nowhere', scripted, (run) => run.stop('m0', 'moved'), 0, /"a" of "poll" runs nowhere, although/],
    ['a failed task that does not restart', scripted, (run) => run.stop('m0', 'failed'), 30_000, /runs nowhere/],
    ['a copy that outlives its partition', healed, () => {}, 0, /runs twice, on m0 and m2, although/],
    [
      'a key that nobody has set',
      scripted,
      (run) => run.sim.hosts.forEach((host) => run.tell(host, 'set', { keys: [], minHosts: 1 })),
      0,
      /is set nowhere and still runs on m0/,
    ],
  ])('%s', async (_, setUp, act, extraMs, problem) => {
    await using run = await setUp()
    act(run)
    expect(await run.failureIn(BOUND_MS + extraMs - SLACK_MS)).toBeUndefined()
    expect(await run.failureIn(2 * SLACK_MS)).toMatch(problem)
  })

  it.each(['crash', 'vanish', 'leave'])('the key of a host after its %s', async (end) => {
    await using run = await scripted()
    run.sim[end]('m0')
    expect(await run.failureIn(BOUND_MS)).toBeUndefined()
    expect(await run.failureIn(BOUND_MS)).toMatch(/runs nowhere/)
  })

  it('a key whose neighbours keep changing and failing', async () => {
    await using run = await scripted()
    run.stop('m0', 'moved')
    let failure
    for (let key = 0; key < 25; key++) {
      run.tell('m1', 'set', { keys: ['a', key], minHosts: 1 })
      for (const type of ['start', 'abort', 'end']) run.tell('m1', type, { key, kind: 'failed' })
      failure ??= await run.failureIn(1000)
    }
    expect(failure).toMatch(/"a" of "poll" runs nowhere/)
  })

  it('a key at the end of a scenario whose calm is shorter', async () => {
    const service = (host) => reporter(host)({ type: 'set', keys: ['a'], minHosts: 1 })
    const scenario = { seed: 1, members: 2, settings: { probeIntervalMs: 200, probeTimeoutMs: 100 }, steps: [] }
    expect((await play(scenario, { service })).outcome).toMatchObject({ checker: 'tasks' })
  })
})

describe('The checker does not blame', () => {
  it.each([
    ['a task that ignores its signal', scripted, (run) => run.tell('m0', 'abort', { kind: 'moved' })],
    ['a copy that ignores its signal', healed, (run) => run.tell('m2', 'abort', { kind: 'lost' })],
    ['copies that cannot be stopped', healed, (run) => ['m0', 'm2'].forEach((host) => run.tell(host, 'unstoppable'))],
    ['an unmet minHosts', () => scripted({ minHosts: 4 }), (run) => run.stop('m0', 'moved')],
    [
      "one host's unmet minHosts",
      scripted,
      (run) => (run.tell('m1', 'set', { keys: ['a'], minHosts: 4 }), run.stop('m0', 'moved')),
    ],
    ['a gap while a link is cut', scripted, (run) => (run.sim.cut(['m1'], ['m2']), run.stop('m0', 'moved'))],
    [
      'a gap while a service is blocked',
      () => scripted({ options: () => ({ thread: true, hungAfterMs: 600_000 }) }),
      (run) => (run.sim.blockService('m1', 110_000), run.stop('m0', 'moved')),
    ],
  ])('%s', async (_, setUp, act) => {
    await using run = await setUp()
    act(run)
    expect(await run.failureIn(120_000)).toBeUndefined()
  })

  it('a key that runs in another cluster too', async () => {
    await using run = await scripted({
      options: (name) => (name === 'm2' ? { cluster: 'other', seeds: [] } : { seeds: ['m0'] }),
    })
    run.tell('m2', 'start')
    expect(await run.failureIn(60_000)).toBeUndefined()
  })
})
