/** The option `onShutdown`, without a process. */
import { expect, it } from 'vitest'
import { Cluster } from '../../../src/index.ts'
import { warningsOf } from '../../support/members.ts'
import { answersNode } from '../../sim/node/hosts.ts'
import { SMALL_SETUPS, startWorkers } from './support.ts'

answersNode()

it.each([{}, { leaveOn: [] }])('onShutdown is refused with %j', (options) => {
  const refusal = { code: 'ROLLCALL_OPTIONS', message: expect.stringContaining("add leaveOn: ['SIGTERM', 'SIGINT']") }
  expect(() => new Cluster({ ...options, onShutdown() {} })).toThrow(expect.objectContaining(refusal))
})

it.each(SMALL_SETUPS)(
  'A hook that hangs is reported after 20 s, and its member serves on (thread: $thread)',
  async (setup) => {
    const options = () => ({ leaveOn: ['SIGTERM'], onShutdown: () => new Promise(() => {}) })
    const { sim, names, caller, worker } = await startWorkers({ ...setup, options })
    const warnings = warningsOf(worker)
    sim.signal(names[1], 'SIGTERM')
    await sim.run(19_900)
    expect(warnings).toEqual([])
    await sim.run(40_000)
    expect(warnings).toMatchObject([{ code: 'ROLLCALL_TIMEOUT', message: expect.stringContaining('onShutdown') }])
    expect([await sim.settle(caller.method('sleep').call(names[1], 1)), worker.state]).toEqual(['done', 'running'])
  },
)
