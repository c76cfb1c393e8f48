/** The simulator's stops of a service that has `leaveOn` and `onShutdown`. */
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { startMembers } from '../../support/members.ts'
import { answersNode } from '../node/hosts.ts'

answersNode()

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))

/** Two members. `hook` gets the cluster of `m1`. */
async function withHook(hook, { thread = false, service = () => {} } = {}) {
  const { sim, members } = await startMembers({
    members: ['m0', 'm1'],
    service,
    options: (name) => ({ thread, leaveOn: ['SIGTERM', 'SIGINT'], onShutdown: () => hook(sim.cluster(name)) }),
  })
  const reasons = []
  members[0].on('leave', (_, reason) => reasons.push(reason))
  const untilEnded = () => sim.runUntil(() => !sim.process('m1').running)
  return { sim, reasons, untilEnded }
}

const STOPS = {
  'leave()': (sim) => sim.leave('m1'),
  'signal()': (sim) => sim.signal('m1', 'SIGTERM'),
  'a stop with a grace period': (sim) => sim.carryOut({ do: 'leave', host: 'm1', graceMs: 30_000 }),
}

describe.each(Object.keys(STOPS))('%s', (kind) => {
  const stop = STOPS[kind]

  it.each([false, true])('runs the hook as an ordinary member, and then leaves (thread: %s)', async (thread) => {
    const hook = vi.fn(() => sleep(5000))
    const { sim, reasons, untilEnded } = await withHook(hook, { thread })
    stop(sim)
    await sim.run(4900)
    expect([sim.cluster('m1').state, sim.cluster('m0').size, sim.running]).toEqual(['running', 2, ['m0']])
    await untilEnded()
    await sim.run(100)
    expect([hook.mock.calls.length, reasons, sim.process('m1').exitCode]).toEqual([1, ['left'], 0])
  })

  it('keeps the process for a hook that goes on after the leave, in spite of another SIGTERM', async () => {
    const closeDatabase = vi.fn()
    const { sim, reasons } = await withHook((cluster) => cluster.leave().then(() => sleep(3000).then(closeDatabase)))
    stop(sim)
    await sim.run(1000)
    sim.signal('m1', 'SIGTERM')
    expect([reasons, sim.process('m1').running, sim.converged()]).toEqual([['left'], true, false])
    expect(sim.why()).toContain('m1 is still shutting down')
    await sim.runUntil(() => sim.converged())
    expect([closeDatabase.mock.calls.length, sim.process('m1').running]).toEqual([1, false])
  })

  it('fails the run for a hook that throws, after the leave', async () => {
    const cause = new Error('no database')
    const { sim } = await withHook(() => sleep(10).then(() => Promise.reject(cause)))
    stop(sim)
    await expect(sim.run(5000)).rejects.toMatchObject({ code: 'SIMULATION_UNCAUGHT', cause })
    expect(sim.cluster('m1').state).toBe('closed')
  })
})

it('exits with 1 if the service handles the error of its hook', async () => {
  const handler = vi.fn()
  const service = () => void process.on('uncaughtException', handler)
  const { sim, reasons } = await withHook(() => Promise.reject(new Error('no database')), { service })
  sim.leave('m1')
  await sim.run(5000)
  expect([handler.mock.calls.length, reasons, sim.process('m1').exitCode]).toEqual([1, ['left'], 1])
})

it('skips the hook at a second SIGINT', async () => {
  const { sim, reasons } = await withHook(() => sleep(60_000))
  for (const expected of [[], ['left']]) {
    sim.signal('m1', 'SIGINT')
    await sim.run(2000)
    expect(reasons).toEqual(expected)
  }
  expect(sim.process('m1').running).toBe(false)
})

it('takes a SIGINT within a second of the first for the same one', async () => {
  const { sim, reasons, untilEnded } = await withHook(() => sleep(5000))
  for (const waitMs of [0, 999, 3000]) {
    sim.signal('m1', 'SIGINT')
    await sim.run(waitMs)
  }
  expect(reasons).toEqual([])
  await untilEnded()
  expect(sim.process('m1').exitCode).toBe(0)
})

it('kills a hook at the end of the grace period', async () => {
  const { sim, reasons } = await withHook(() => sleep(60_000))
  sim.carryOut({ do: 'leave', host: 'm1', graceMs: 2000 })
  await sim.runUntil(() => sim.converged())
  expect([reasons, sim.process('m1').signal]).toEqual([['failed'], 'SIGKILL'])
})

describe('restart() after leave()', () => {
  async function warningsOfRestart(wait) {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    onTestFinished(() => warn.mockRestore())
    const service = ({ cluster }) => void cluster.on('message', () => sleep(3000))
    const { sim, members } = await startMembers({ members: ['m0', 'm1'], service })
    members[0].send(members[1].self.name, 'work')
    await sim.run(100)
    sim.leave('m1')
    await sim.runUntil(() => wait(sim))
    sim.restart('m1')
    return warn.mock.calls.map(([warning]) => String(warning))
  }

  it('warns if it kills a drain', async () => {
    expect(await warningsOfRestart((sim) => !sim.running.includes('m1'))).toEqual([
      expect.stringContaining('restart() kills a process that is still shutting down'),
    ])
  })

  it('does not warn after convergence, or after the wait that the warning names', async () => {
    expect(await warningsOfRestart((sim) => sim.converged())).toEqual([])
    expect(await warningsOfRestart((sim) => !sim.process('m1').running)).toEqual([])
  })
})
