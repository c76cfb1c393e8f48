/** Pools probe a peer whose calls fail, but not all at once. */
import { expect, it } from 'vitest'
import { startMembers, warningsOf } from '../../support/members.ts'
import { coded } from './world.ts'

/** Of 24 members, three are workers. Calls to the first fail with that code. */
async function failingWorker(code, { callers: count = 21, seed = 1 } = {}) {
  const { sim, names, members } = await startMembers({ members: 24, seed })
  const [worker] = names
  const callers = members.slice(3, 3 + count)
  const warnings = warningsOf(...callers)
  const endpoint = ({ name }) => (names.indexOf(name) < 3 ? name : undefined)
  const pools = callers.map((caller) => caller.pool({ endpoint }))
  const call = (peer) => (peer === worker ? Promise.reject(coded(code)) : peer)

  /** Every pool makes a call in each step. Resolves with whether the condition came to hold. */
  async function callUntil(isDone, { forMs, stepMs }) {
    const endMs = sim.now + forMs
    while (sim.now < endMs && !isDone()) {
      for (const pool of pools) pool.run(call, { retry: true }).catch(() => {})
      await sim.run(stepMs)
    }
    return isDone()
  }
  return { sim, worker, callers, warnings, callUntil }
}

it.each([1, 2, 3])('21 pools do not get a busy worker removed (seed %i)', async (seed) => {
  const { sim, worker, callers, callUntil } = await failingWorker('status 503', { seed })
  let isRemoved = false
  for (const caller of callers) caller.on('leave', () => (isRemoved = true))
  sim.work(worker, 20_000, 700)
  expect(await callUntil(() => isRemoved, { forMs: 21_000, stepMs: 530 })).toBe(false)
})

it.each([1, 21])('%i callers whose connections are refused know of a crash within 1.9 s', async (count) => {
  const { sim, worker, callers, callUntil } = await failingWorker('ECONNREFUSED', { callers: count })
  sim.crash(worker)
  const isKnown = () => callers.every((caller) => caller.member(worker) === undefined)
  expect(await callUntil(isKnown, { forMs: 1900, stepMs: 20 })).toBe(true)
})

it('A lone caller is still warned of a peer that fails', async () => {
  const { warnings, callUntil } = await failingWorker('status 503', { callers: 1 })
  const isWarned = () => warnings.some(({ code }) => code === 'ROLLCALL_SEND')
  expect(await callUntil(isWarned, { forMs: 11_000, stepMs: 50 })).toBe(true)
})

it('A lone caller still marks a peer behind a stateful firewall', async () => {
  const { sim, worker, callers, callUntil } = await failingWorker('ETIMEDOUT', { callers: 1 })
  const [caller] = callers
  sim.cut([caller.self.name], [worker], { stateful: true })
  expect(await callUntil(() => caller.member(worker).indirect === true, { forMs: 20_000, stepMs: 50 })).toBe(true)
})
