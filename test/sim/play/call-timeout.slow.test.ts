import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { checkProperty, play } from '../../../sim/index.ts'
import { serviceModuleCheck } from '../../../sim/search/service-module.ts'
import { problemsOf } from '../../../src/input/checks.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'
import { answersNode } from '../node/hosts.ts'

answersNode()

const names = podNames(2)
const [host, peer] = names
const CALLED_MS = 3217
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))
/** The payload is the length of the call. */
const SLEEPER = {
  options: ordinaryOptions,
  service: () => ({}),
  call: (_service, ms) => new Promise((resolve) => ms !== 'forever' && setTimeout(resolve, ms)),
}

function played(length, faults, options = {}) {
  const steps = [...faults, { atMs: CALLED_MS, do: 'call', host, with: length }].sort((a, b) => a.atMs - b.atMs)
  return play({ seed: 1, members: 2, names, steps }, { ...SLEEPER, callTimeoutMs: 1500, ...options })
}

const pause = (atMs, forMs, more = {}) => ({ atMs, do: 'pause', host, forMs, ...more })

it.each([
  ['takes exactly the limit', 1500, []],
  ['waits for a pause', 1400, [pause(3000, 9111)]],
  ['is interrupted by a pause', 1400, [pause(4000, 9111)]],
  ['ends with its process', 'forever', [{ atMs: 4000, do: 'restart', host }]],
])('A call passes if it %s, and the option leaves the trace as it is', async (_, length, faults) => {
  const { traceHash } = await played(length, faults, { callTimeoutMs: undefined })
  expect(await played(length, faults)).toMatchObject({ outcome: { ok: true }, traceHash })
})

it.each([
  ['no pause', 0, []],
  ['a pause of a peer', 0, [pause(3000, 9111, { host: peer })]],
  ['a pause of an earlier process', 0, [pause(1000, 9111), { atMs: 2000, do: 'restart', host }]],
  ['a pause that began before it', 783, [pause(3000, 1000)]],
  ['overlapping pauses', 2500, [pause(3500, 2000), pause(3600, 100), pause(4000, 2000)]],
  ['a second pause', 2300, [pause(3500, 2000), pause(6000, 300)]],
  ['a suspend', 2000, [pause(3500, 2000, { suspend: true })]],
  ['a blocked event loop', 2000, [pause(3500, 2000, { do: 'block-service' })]],
])('With %s, a call that hangs gets %i ms more', async (_, pausedMs, faults) => {
  const { outcome } = await played('forever', faults)
  expect(outcome).toMatchObject({ checker: 'callTimeoutMs', atMs: expect.closeTo(CALLED_MS + 1500 + pausedMs) })
  expect(outcome.message).toContain(`the call of ${host} with "forever", made at 3217 ms, took longer than`)
})

/** The call has 1,217 ms left when its host is stopped. */
function playedWithStop(call, continuedMs) {
  const onSimulation = (sim) => {
    sim.at(3500, () => sim.signal(host, 'SIGSTOP'))
    sim.at(continuedMs, () => sim.signal(host, 'SIGCONT'))
  }
  return played(0, [{ atMs: 20_000, do: 'heal' }], { call, onSimulation })
}

it('SIGSTOP is a pause too', async () => {
  const { outcome } = await playedWithStop(() => new Promise(() => {}), 8500)
  expect(outcome.message).toContain('not counting 5000 ms')
})

it.each([4013, 4801, 5507, 6229])(
  'After a SIGCONT at %i ms, a call gets exactly the rest of its limit',
  async (atMs) => {
    const endingAfter = (restMs) => async () => {
      await sleep(400) // until the host continues
      await sleep(restMs)
    }
    expect((await playedWithStop(endingAfter(1217), atMs)).outcome).toMatchObject({ ok: true })
    expect((await playedWithStop(endingAfter(1218), atMs)).outcome).toMatchObject({ checker: 'callTimeoutMs' })
  },
)

it('A run without a final condition waits for a limit beyond its end', async () => {
  const { outcome } = await played('forever', [], { callTimeoutMs: 700_000 })
  expect(outcome.checker).toBe('callTimeoutMs')
})

it('A search shrinks a slow success to that call', async () => {
  const reportDirectory = mkdtempSync(join(tmpdir(), 'rollcall-timeout-'))
  onTestFinished(() => rmSync(reportDirectory, { recursive: true }))
  const search = checkProperty({ ...SLEEPER, members: 2, calls: [10, 10_000], callTimeoutMs: '2s', reportDirectory })
  const { counterexample } = await search.catch((error) => error)
  expect(counterexample.scenario.steps).toMatchObject([{ do: 'call', with: 10_000 }])
})

it("A swarm's module may have the option only with call", () => {
  const problems = (module) => problemsOf({ ...module, callTimeoutMs: 1000, worlds: {} }, serviceModuleCheck)
  expect([SLEEPER, { service() {} }].map(problems)).toEqual([[], ['callTimeoutMs needs call']])
})

it.each([
  [{ callTimeoutMs: 1000 }, 'callTimeoutMs needs call'],
  [{ ...SLEEPER, calls: [1], callTimeoutMs: 0 }, 'callTimeoutMs must be a number'],
])('%j is refused', (options, message) => expect(checkProperty(options)).rejects.toThrow(message))
