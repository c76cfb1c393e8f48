/** What a leave does not wait for, and how it ends when time runs out. */
import { describe, expect, it } from 'vitest'
import { podName } from '../../ordinary.ts'
import { startMembers, warningsOf } from '../../support/members.ts'
import { answersNode } from '../../sim/node/hosts.ts'
import { outcomeOf, repeated, sleep, SMALL_SETUPS, startWorkers, storyOf } from './support.ts'

answersNode()

const never = () => new Promise(() => {})

describe.each(SMALL_SETUPS)('A leave (thread: $thread)', (setup) => {
  it.each([
    [undefined, 7000, 8000],
    [1000, 500, 1000],
  ])('with timeoutMs %s aborts a long poll after %i ms, and names it', async (timeoutMs, leastMs, mostMs) => {
    const { sim, names, caller, worker } = await startWorkers(setup)
    const [story, warnings, signals] = [storyOf(caller, names[1]), warningsOf(worker), []]
    worker.method('poll').handle((_, { signal }) => (signals.push(signal), never()))
    const outcome = outcomeOf(caller.method('poll').call(names[1], 1, { timeoutMs: 50_000 }))
    await sim.run(100)
    const left = worker.leave({ timeoutMs })
    await sim.run(leastMs - 10)
    expect([story, signals[0].aborted]).toEqual([['leaving'], false])
    await sim.settle(left, { withinMs: mostMs - leastMs + 10 })
    await sim.run(100)
    expect([story, signals[0].aborted, await outcome]).toEqual([['leaving', 'left'], true, 'ROLLCALL_NO_MEMBER'])
    expect(warnings).toMatchObject([{ code: 'ROLLCALL_TIMEOUT', message: expect.stringContaining('"poll"') }])
  })

  it('waits for a handler whose caller gave up long ago, and names it if it never ends', async () => {
    const { sim, names, caller, worker, stop } = await startWorkers(setup)
    const warnings = warningsOf(worker)
    worker.method('stuck').handle(never)
    const call = caller.method('stuck').call(names[1], 1, { timeoutMs: 1000 })
    expect(await sim.settle(outcomeOf(call))).toBe('ROLLCALL_TIMEOUT')
    await sim.run(60_000)
    expect(await stop()).toBeGreaterThan(6900)
    expect(warnings).toMatchObject([{ message: expect.stringContaining('the method "stuck" (1)') }])
  })

  it.each([
    ['a method', (on, leave) => on.method('stop').handle(leave), (by, to) => by.method('stop').call(to, 1)],
    ['a message', (on, leave) => on.on('message', leave), (by, to) => by.send(to, 1)],
    ['a topic', (on, leave) => on.topic('stop').subscribe(leave), (by) => by.topic('stop').publish(1)],
  ])('does not wait for the handler of %s that awaits it at once', async (_title, listen, order) => {
    const { sim, names, caller, worker } = await startWorkers(setup)
    const [story, warnings] = [storyOf(caller, names[1]), warningsOf(worker)]
    listen(worker, () => worker.leave().then(() => {}))
    await sim.run(500)
    void outcomeOf(Promise.resolve(order(caller, names[1])))
    await sim.run(500)
    expect([worker.state, story.at(-1), warnings]).toEqual(['closed', 'left', []])
  })

  it('is seen at once and keeps its limit, if a handler awaits it after another await', async () => {
    const { sim, names, caller, worker } = await startWorkers(setup)
    const [story, warnings] = [storyOf(caller, names[1]), warningsOf(worker)]
    worker.method('stop').handle(() => sleep(100).then(() => worker.leave()))
    void outcomeOf(caller.method('stop').call(names[1], 1))
    await sim.run(150)
    expect(story).toEqual(['leaving'])
    await sim.run(8000)
    expect([worker.state, story]).toEqual(['closed', ['leaving', 'left']])
    expect(warnings).toMatchObject([{ message: expect.stringContaining('a handler must not await leave()') }])
  })

  it('is not prolonged by a stream of new work', async () => {
    const work = () => sleep(100)
    function service({ cluster, name }) {
      cluster.on('message', work).topic('work').subscribe(work)
      if (name !== podName(0)) return
      setInterval(() => {
        void outcomeOf(cluster.method('sleep').call(podName(1), 100))
        cluster.send(podName(1), 1)
        void cluster.topic('work').publish(1)
      }, 20)
    }
    const { names, caller, stop } = await startWorkers({ ...setup, service })
    const story = storyOf(caller, names[1])
    expect(await stop()).toBeLessThan(1000)
    expect(story).toEqual(['leaving', 'left'])
  })

  it('neither waits for the call of a pool, nor aborts it', async () => {
    const { sim, names, caller, worker } = await startWorkers(setup)
    const story = storyOf(caller, names[1])
    let finish
    const pool = worker.pool({ endpoint: ({ name }) => name, timeoutMs: Infinity })
    const call = pool.run((_, { signal }) => new Promise((resolve) => (finish = () => resolve(signal.aborted))))
    await sim.settle(worker.leave(), { withinMs: 500 })
    await sim.run(10_000)
    finish()
    expect([await call, story.at(-1)]).toEqual([false, 'left'])
  })
})

describe.each([
  { members: 6, thread: false },
  { members: 6, thread: true },
  { members: 50, thread: false },
])('A leave ($members members, thread: $thread)', (setup) => {
  it('waits about a second for a peer that has lost its power', async () => {
    const { sim, names, members, caller, occupy } = await startWorkers(setup)
    for (const from of [caller, members[2]]) await occupy(names[1], 5, from)
    await sim.run(2000)
    const story = storyOf(caller, names[1])
    sim.vanish(names[2])
    sim.leave(names[1])
    await sim.run(50)
    expect(story).toEqual(['leaving'])
    await sim.runUntil(() => !sim.process(names[1]).running, { withinMs: 1450 })
    expect(story).toEqual(['leaving', 'left'])
  })

  it('of a member that uses only membership has no drain', async () => {
    const options = () => ({ thread: setup.thread })
    const { sim, names, members } = await startMembers({ members: setup.members, options, network: { latencyMs: 1 } })
    const [worker, ...peers] = members
    const stories = peers.map((peer) => storyOf(peer, names[0]))
    const [flags, kinds] = [[], []]
    for (const peer of peers) peer.on('leave', ({ leaving }) => flags.push(leaving))
    worker.on('join', () => {}).on('leave', () => {})
    await sim.run(123)
    sim.on('packet', ({ from, kind }) => {
      if (from === names[0]) kinds.push(kind)
    })
    await sim.settle(worker.leave())
    await sim.run(100)
    expect([stories, flags]).toEqual([repeated(peers.length, ['left']), repeated(peers.length, undefined)])
    expect(kinds).toEqual(repeated(peers.length, 'ping'))
  })
})
