/** The job of a lease whose holder leaves. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { record } from '../../features/topics/support.ts'
import { podNames } from '../../ordinary.ts'
import { answersNode } from '../../sim/node/hosts.ts'
import { range, SMALL_SETUPS, sleep, startWorkers } from './support.ts'

answersNode()

/** The voters run `job`. A further member logs what they publish on `batches`. */
async function startJob(setup, job) {
  const [voters, log] = [podNames(3), []]
  function service({ cluster, name }) {
    if (voters.includes(name))
      return { lease: cluster.lease('billing', { voters }).on('gain', ({ signal }) => job(cluster, signal)) }
    const batches = cluster.topic('batches').on('gap', () => log.push('gap'))
    batches.subscribe((batch) => log.push(batch))
  }
  const started = await startWorkers({ ...setup, members: voters.length + 1, service })
  const holder = () => voters.find((name) => started.sim.service(name).lease.token !== undefined)
  return { ...started, log, holder }
}

describe.each(SMALL_SETUPS)('A holder that leaves (thread: $thread)', (setup) => {
  it('publishes its last batch before the next holder begins', async () => {
    let [begun, running, mostRunning] = [0, 0, 0]
    const { sim, log, holder } = await startJob(setup, async (cluster, signal) => {
      mostRunning = Math.max(mostRunning, ++running)
      while (!signal.aborted && begun < 10) {
        const batch = begun++
        await sleep(700)
        await cluster.topic('batches').publish(batch)
      }
      running--
    })
    await sim.runUntil(() => begun === 3)
    await sim.run(100)
    sim.leave(holder())
    await sim.run(15_000)
    expect([log, mostRunning]).toEqual([range(10), 1])
  })

  it('answers for as long as it holds the lease', async () => {
    const { sim, names, holder } = await startJob(setup, async (_cluster, signal) => {
      while (!signal.aborted) await sleep(50)
      await sleep(3000)
    })
    await sim.runUntil(() => holder() !== undefined)
    await sim.run(1000)
    const leaver = holder()
    const other = names.find((name) => name !== leaver)
    sim.leave(leaver)
    for (const _ of range(25)) {
      expect(sim.service(other).lease.holder).toBe(leaver)
      expect(await sim.settle(sim.cluster(other).method('sleep').call(leaver, 100))).toBe('done')
    }
  })
})

it('A job that ends the process during a leave causes no gap', async () => {
  const program = (name) => (name === 'm0' ? { entry: new URL('exiting-job.mjs', import.meta.url) } : undefined)
  await using sim = new Simulation({ seed: 1, members: 2, program })
  await sim.run(1000)
  const log = record(sim.cluster('m1'), 'batches')
  await sim.runUntil(() => log.length === 2)
  await sim.run(100)
  sim.signal('m0', 'SIGTERM')
  await sim.run(15_000)
  expect([log, sim.process('m0').exitCode]).toEqual([[0, 1], 3])
})
