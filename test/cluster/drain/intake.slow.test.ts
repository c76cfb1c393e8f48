/** Work that a running member has accepted: held for a late handler, pending in an async one, or without its caller. */
import { describe, expect, it } from 'vitest'
import { sample } from '../../full.ts'
import { podName, podNames } from '../../ordinary.ts'
import { warningsOf } from '../../support/members.ts'
import { answersNode } from '../../sim/node/hosts.ts'
import { outcomeOf, range, sleep, SMALL_SETUPS, startWorkers } from './support.ts'

answersNode()

describe.each(SMALL_SETUPS)('A method that is handled on the line after start() (thread: $thread)', (setup) => {
  it.each(sample(range(20)))('gets the bursts of calls that came before, seed %i', async (seed) => {
    const calls: Promise<unknown>[] = []
    let callsBefore = 0
    async function service({ cluster, name }) {
      const put = cluster.method('put')
      if (name !== 'newcomer')
        return void cluster.on('join', (peer) => {
          if (peer.name === 'newcomer') calls.push(...range(300).map((key) => outcomeOf(put.call(peer.name, key))))
        })
      await cluster.start()
      callsBefore = calls.length
      put.handle(() => 'stored')
    }
    const options = () => ({ seeds: podNames(3) })
    const { sim } = await startWorkers({ ...setup, seed, service, options, network: { latencyMs: [0.2, 5] } })
    // The other seeds call while start() waits for this one.
    sim.on('packet', ({ from, to }) => (from === podName(2) && to === 'newcomer' ? { delayMs: 200 } : 'pass'))
    sim.add('newcomer')
    await sim.runUntil(() => calls.length === 900)
    expect(new Set(await sim.settle(Promise.all(calls)))).toEqual(new Set(['stored']))
    expect(callsBefore).toBeGreaterThan(0)
  })
})

describe.each(SMALL_SETUPS)('An async subscriber without concurrency (thread: $thread)', (setup) => {
  /** The first member publishes `count` messages, and awaits each. */
  async function startPublisher(subscriber, count, dataOf, pauseMs = 0) {
    const progress = { published: 0, gaps: 0 }
    function service({ cluster, name }) {
      const rows = cluster.topic('rows')
      if (name === podName(1)) rows.on('gap', () => progress.gaps++).subscribe(subscriber)
      return {
        async publish() {
          for (; progress.published < count; progress.published++) {
            await rows.publish(dataOf(progress.published))
            if (pauseMs > 0) await sleep(pauseMs)
          }
        },
      }
    }
    const { sim, names, members } = await startWorkers({ ...setup, service })
    const warnings = warningsOf(...members)
    void sim.service(names[0]).publish()
    return { sim, progress, warnings }
  }

  it('does not slow it down for many small messages that take long', async () => {
    const { sim, progress, warnings } = await startPublisher(() => sleep(60_000), 3000, Number, 2)
    await sim.run(6500)
    expect([progress, warnings]).toEqual([{ published: 3000, gaps: 0 }, []])
  })

  it('gets the later message for which 5,000 of its calls wait', async () => {
    let [commit, done] = [undefined, 0]
    const committed = new Promise((resolve) => (commit = resolve))
    const save = async (id) => (id === 5000 ? commit() : committed.then(() => done++))
    const { sim, progress } = await startPublisher(save, 5001, Number)
    await sim.run(3000)
    expect([done, progress.gaps]).toEqual([5000, 0])
  })
})

describe.each(SMALL_SETUPS)('The signal of a request (thread: $thread)', (setup) => {
  it.each([
    ['this member pauses until its caller has removed it', (sim, [, worker]) => sim.pause(worker, 30_000)],
    ['this member is cut off', (sim, [, worker]) => sim.partition([worker])],
    ['its caller crashes', (sim, [caller]) => sim.crash(caller)],
  ])('aborts if %s', async (_title, fault) => {
    const { sim, names, caller, worker } = await startWorkers({ ...setup, members: 4, network: { loss: 0.05 } })
    const signals = []
    worker.on('message', ({ signal }) => void signals.push(signal))
    void outcomeOf(caller.ask(names[1], 'export', { timeoutMs: 600_000 }))
    await sim.run(2000)
    expect(signals).toMatchObject([{ aborted: false }])
    fault(sim, names)
    sim.at(sim.now + 30_000, () => sim.heal())
    await sim.run(35_000)
    expect(signals).toMatchObject([{ aborted: true }])
  })

  it('is aborted if the request arrives after the leave of its caller', async () => {
    const { sim, names, caller, worker } = await startWorkers(setup)
    const requests = []
    worker.method('poll').handle((_, { from, signal }) => {
      requests.push({ isListed: worker.member(from.name) !== undefined, isAborted: signal.aborted })
    })
    await sim.settle(caller.method('sleep').call(names[1], 1))
    sim.on('packet', ({ from, bytes }) => (from === names[0] && bytes.length > 900 ? 'hold' : 'pass'))
    void outcomeOf(caller.method('poll').call(names[1], 'x'.repeat(900), { timeoutMs: 30_000 }))
    void caller.leave({ timeoutMs: 300 })
    await sim.runUntil(() => worker.member(names[0]) === undefined, { withinMs: 1000 })
    sim.release()
    await sim.run(1000)
    expect(requests).toEqual([{ isListed: false, isAborted: true }])
  })
})
