import { expect, it } from 'vitest'
import { checkProperty, play } from '../../../sim/index.ts'
import { answersNode } from '../node/hosts.ts'
import { entryFiles } from '../node/process/programs.ts'

answersNode()
const save = entryFiles()

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))
const callAt = (atMs) => ({ atMs, do: 'call', host: 'm1', with: 'ping' })
const crash = { atMs: 3100, do: 'crash', host: 'm1' }

async function played(scenario, options = { service: () => sleep(500) }) {
  const calls = []
  const { outcome } = await play(
    { seed: 1, members: 2, ...scenario },
    { ...options, call: () => sleep(200), finally: { never: (_sim, all) => calls.push(...all) < 0 } },
  )
  return { calls, message: outcome.message }
}

it.each([
  ['has ended', true, [crash, callAt(3200)]],
  ['has no service yet', true, [callAt(100)]],
  ['ends during the call', undefined, [callAt(3000), crash]],
  ['ends in a pause', undefined, [{ atMs: 2900, do: 'pause', host: 'm1', forMs: 900 }, callAt(3000), crash]],
])('A call to a process that %s has skipped: %s, and no new enumerable field', async (_, skipped, steps) => {
  const { calls, message } = await played({ steps })
  const error = expect.objectContaining({ code: 'SIMULATION_STATE' })
  expect(calls).toStrictEqual([{ atMs: expect.any(Number), host: 'm1', with: 'ping', error }])
  expect(calls[0].skipped).toBe(skipped)
  // A test for an earlier release may set this mark itself.
  expect(Reflect.set(calls[0], 'skipped', false)).toBe(true)
  expect(message.includes('1 of 1 call was skipped')).toBe(skipped === true)
})

it('A call is skipped before its program starts', async () => {
  const entry = save('setInterval(() => {}, 1000)')
  const scenario = { calmMs: 1000, startMs: { m1: 1700 }, steps: [callAt(900), callAt(2000)] }
  const { calls } = await played(scenario, { program: () => ({ entry }) })
  expect(calls.map(({ skipped }) => skipped)).toEqual([true, undefined])
})

it('A service that cannot fail has only skipped errors in a deployment', async () => {
  const failed = []
  await checkProperty({
    runs: 2,
    members: 3,
    faults: ['deploy'],
    service: () => ({}),
    calls: ['ping'],
    call: () => 'pong',
    finally: { collect: (_sim, calls) => void failed.push(...calls.filter(({ error }) => error)) },
  })
  expect(new Set(failed.map(({ skipped }) => skipped))).toEqual(new Set([true]))
})

it('A call that returns undefined is shown as a success', async () => {
  const { message } = await played({ steps: [callAt(3000)] })
  expect(message).toContain('call m1 with "ping": after 200 ms, succeeds')
})
