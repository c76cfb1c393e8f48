/** A `send()` that has returned true reaches the handler of a leaving member. */
import { describe, expect, it } from 'vitest'
import { answersNode } from '../../sim/node/hosts.ts'
import { podName } from '../../ordinary.ts'
import { warningsOf } from '../../support/members.ts'
import { range, SAMPLED_SETUPS, SMALL_SETUPS, startWorkers, storyOf } from './support.ts'

answersNode()

const sleepIn = (sim, ms) => new Promise((resolve) => sim.at(sim.now + ms, resolve))

const handle = (on, work) => on.on('message', ({ data }) => work(data))

async function loop(on, work) {
  for await (const { message } of on.events()) if (message !== undefined) await work(message.data)
}

/** The worker's handler takes that time for each job. */
async function startJobs(setup, durationMs, listen = handle) {
  const world = await startWorkers(setup)
  const { sim, names, members, worker } = world
  const [accepted, done] = [[], []]
  void listen(worker, (job) => sleepIn(sim, durationMs).then(() => done.push(job)))

  /** That member sends jobs for 15 s, and does not look at `leaving`. */
  function dispatch(sender, everyMs) {
    for (const index of range(15_000 / everyMs)) {
      const job = `${sender.self.name} ${index}`
      sim.at(sim.now + index * everyMs, () => {
        if (sender.send(names[1], job)) accepted.push(job)
      })
    }
  }

  function expectAllDone() {
    expect(accepted.length).toBeGreaterThan(5)
    expect([new Set(done), done.length]).toEqual([new Set(accepted), accepted.length])
  }

  return { ...world, accepted, dispatch, expectAllDone, warnings: warningsOf(...members) }
}

describe.each(SAMPLED_SETUPS)('A leaver ($members members, thread: $thread)', (setup) => {
  it.each([
    ['a quick handler', 0, handle, 300],
    ['a handler of 500 ms', 500, handle, 1400],
    ['a handler of 5 s', 5000, handle, 10_400],
    ['a loop that falls behind', 60, loop, 4000],
  ])('finishes every job that its peers have sent to %s', async (_title, durationMs, listen, mostMs) => {
    const { sim, names, members, stop, dispatch, expectAllDone, warnings } = await startJobs(setup, durationMs, listen)
    sim.link(names[0], names[1], { latencyMs: 40 })
    for (const sender of [members[0], members[2]]) dispatch(sender, 50)
    await sim.run(500)
    expect(await stop()).toBeLessThan(mostMs)
    expectAllDone()
    expect(warnings).toEqual([])
  })
})

describe.each(SMALL_SETUPS)('A leaver (thread: $thread)', (setup) => {
  it.each([1, 2, 3])('loses no job under packet loss (seed %i)', async (seed) => {
    const { sim, names, caller, stop, dispatch, expectAllDone } = await startJobs({ ...setup, seed }, 100)
    dispatch(caller, 20)
    await sim.run(500)
    sim.link(names[0], names[1], { loss: 0.1 })
    sim.link(names[1], names[0], { loss: 0.1 })
    await stop()
    expectAllDone()
  })

  it('finishes the jobs that it has sent to itself, and then refuses them', async () => {
    const { sim, worker, stop, dispatch, expectAllDone, warnings } = await startJobs(setup, 500)
    dispatch(worker, 50)
    await sim.run(500)
    expect(await stop()).toBeLessThan(1600)
    expectAllDone()
    expect(warnings).toEqual([])
  })

  it('refuses the jobs of a member that joins after the others were told', async () => {
    const { sim, names, caller, worker, dispatch, expectAllDone } = await startJobs(setup, 3000)
    dispatch(caller, 100)
    await sim.run(500)
    const left = worker.leave()
    await sim.run(3500)
    sim.add(podName(9))
    await sim.run(1500)
    const newcomer = sim.cluster(podName(9))
    expect([newcomer.member(names[1]).leaving, newcomer.send(names[1], 'job')]).toEqual([true, false])
    await sim.settle(left)
    expectAllDone()
  })

  it('waits for a dead peer only once', async () => {
    const { sim, names, worker } = await startJobs(setup, 0)
    sim.pause(names[2], 60_000)
    const story = []
    sim.cluster(names[0]).on('leave', () => story.push(sim.now))
    const began = sim.now
    await sim.settle(worker.leave())
    expect(story[0] - began).toBeLessThan(1500)
  })

  it('finishes the jobs of a peer that was silent at first', async () => {
    const { sim, names, caller, occupy, stop, dispatch, expectAllDone } = await startJobs(setup, 100)
    await occupy(names[1], 2500, sim.cluster(names[2]))
    sim.link(names[0], names[1], { latencyMs: 40 })
    sim.pause(names[0], 1300)
    sim.at(sim.now + 1400, () => dispatch(caller, 20))
    await stop()
    expectAllDone()
  })

  it('refuses again a peer that has removed it meanwhile', async () => {
    const { sim, names, caller, worker } = await startJobs(setup, 500, loop)
    const story = storyOf(caller, names[1])
    for (const job of range(60)) caller.send(names[1], job)
    await sim.run(100)
    const left = worker.leave()
    await sim.run(100)
    // These keep it busy after the refusal.
    for (const job of range(60)) caller.send(names[1], job)
    await sim.run(31_000)
    sim.pause(names[1], 6000)
    await sim.run(9000)
    expect([story, caller.send(names[1], 'job')]).toEqual([['leaving', 'failed', 'join'], false])
    await sim.settle(left)
  })

  it('ends beside a steady sender that it has removed, and listed again', async () => {
    const { sim, names, members, worker, caller, stop } = await startJobs(setup, 300)
    const story = storyOf(worker, names[2])
    worker.topic('rows').subscribe(() => sleepIn(sim, 500), { concurrency: 1 })
    await sim.run(500)
    for (const row of range(40)) void caller.topic('rows').publish(row)
    await sim.run(100)
    sim.at(sim.now + 500, () => sim.pause(names[2], 12_000))
    for (const index of range(900)) sim.at(sim.now + 14_000 + index * 50, () => members[2].send(names[1], index))
    expect(await stop()).toBeLessThan(21_000)
    expect(story).toEqual(['failed', 'join'])
  })

  it.each([1, 2500])('leaves its successor no refusal that takes %i ms to arrive', async (latencyMs) => {
    const { sim, names, caller, worker, occupy } = await startJobs(setup, 0)
    // The reply keeps the connection open after the leave, which gossip brings sooner.
    await occupy(names[1], 500)
    sim.at(sim.now + 200, () => sim.link(names[1], names[0], { latencyMs }))
    await sim.settle(worker.leave({ timeoutMs: 1500 }))
    await sim.run(4000)
    sim.link(names[1], names[0], { latencyMs: 1 })
    sim.restart(names[1])
    await sim.runUntil(() => caller.member(names[1]) !== undefined)
    expect(caller.send(names[1], 'job')).toBe(true)
  })
})
