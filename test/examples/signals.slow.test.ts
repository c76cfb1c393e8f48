/** A supervisor signals the process group, and a wrapper such as npm forwards the signal as well. */
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { ROOT } from '../repository.ts'
import { answersNode } from '../sim/node/hosts.ts'

answersNode()

const KEY = Buffer.alloc(32, 7).toString('base64')

/** Repeats the signal until the example has ended. */
async function endOf(example, signal) {
  const entry = join(ROOT, 'dist/examples', `${example}.js`)
  const env = (NAME) => ({ NAME, ROLLCALL_SEEDS: 'm0', ROLLCALL_KEY: KEY })
  await using sim = new Simulation({ seed: 1, checks: false, program: (name) => ({ entry, env: env(name) }) })
  await sim.run(10_000)
  expect(sim.process('m1').running).toBe(true)
  // Without replies, the leave takes its full time.
  sim.partition(['m1'])
  const [cluster, startMs] = [sim.cluster('m1'), sim.now]
  while (sim.process('m1').running && sim.now < 30_000) {
    sim.signal('m1', signal)
    await sim.run(20)
  }
  const { signal: endedBy, exitCode } = sim.process('m1')
  return { status: endedBy ?? exitCode, state: cluster.state, tookMs: sim.now - startMs }
}

it.each([
  ['service', 500, 'SIGTERM'],
  ['deploy/service', 7000, 0],
])('%s ignores SIGTERM to the end of its shutdown', async (example, leastMs, status) => {
  const end = await endOf(example, 'SIGTERM')
  expect(end).toMatchObject({ status, state: 'closed' })
  expect(end.tookMs).toBeGreaterThan(leastMs)
})

it('deploy/service skips its wait at a second Ctrl-C, and still leaves', async () => {
  const end = await endOf('deploy/service', 'SIGINT')
  expect(end).toMatchObject({ status: 'SIGINT', state: 'closed' })
  expect(end.tookMs).toBeLessThan(3000)
})
