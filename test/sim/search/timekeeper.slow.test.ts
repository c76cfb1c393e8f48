/** The tests move the search's real clock themselves, so that none depends on the speed of the machine. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { checkProperty, shrink } from '../../../sim/index.ts'
import { realClock } from '../../../sim/play/progress.ts'

const reportDirectory = mkdtempSync(join(tmpdir(), 'rollcall-time-'))
afterAll(() => rmSync(reportDirectory, { recursive: true }))

let nowMs
let lines
beforeEach(() => {
  nowMs = 0
  lines = []
  vi.spyOn(realClock, 'now').mockImplementation(() => nowMs)
  vi.spyOn(process.stderr, 'write').mockImplementation((text) => lines.push(text) > 0)
})
afterEach(() => vi.restoreAllMocks())

const check = (options) => checkProperty({ members: 2, faults: ['partition'], runs: 3, reportDirectory, ...options })
const failure = (options) =>
  check(options).then(
    () => expect.unreachable(),
    (error) => error,
  )
const broken = { invariants: { 'no removal': (sim) => sim.cluster('m0').departed().length === 0 } }

/** An `onSimulation` that lets real time pass at the first virtual millisecond of one run. */
function slowRun(number, forMs) {
  let runs = 0
  return (sim) => {
    if (++runs === number) sim.at(1, () => void (nowMs += forMs))
  }
}

describe('Progress', () => {
  it('is shown within a run', async () => {
    await check({ onSimulation: slowRun(2, 12_000) })
    expect(lines).toEqual([expect.stringContaining('12 s, searching, run 2 of 3, at 1 ms of virtual time')])
  })

  it('names the shrinking', async () => {
    await failure({ ...broken, shrinkRuns: 3, onSimulation: slowRun(4, 10_000) })
    expect(lines.join()).toMatch(/10 s, shrinking run 1, attempt \d.*; not always: no removal/)
  })

  it('is shown by shrink(), unless the caller follows it', async () => {
    const fails = () => (nowMs += 10_000) > 0
    await shrink({ seed: 1, members: 2, steps: [] }, fails, { onProgress() {} })
    expect(lines).toEqual([])
    await shrink({ seed: 1, members: 2, steps: [] }, fails)
    expect(lines.join()).toContain('10 s, shrinking, run 2')
  })
})

describe('timeLimitMs', () => {
  const timeLimitMs = 5000

  it('stops a final condition that retries failed calls', async () => {
    let [runs, attempts] = [0, 0]
    const retries = async (sim) => {
      if (++runs === 2) nowMs += timeLimitMs
      while (attempts++ < 1000)
        if (
          await sim.run(2000).then(
            () => true,
            () => false,
          )
        )
          return
    }
    expect((await check({ timeLimitMs, finally: { retries } })).runs).toBe(1)
    expect(attempts).toBeLessThan(1000)
  })

  it('does not let a later run pass that is stuck in a final condition', async () => {
    let runs = 0
    const stuck = () => (++runs === 1 ? void (nowMs += 100) : new Promise(() => (nowMs += timeLimitMs)))
    expect(await failure({ timeLimitMs, finally: { stuck } })).toMatchObject({
      code: 'PROPERTY_NOT_COVERED',
      message: expect.stringMatching(/Run 2 was stuck in the final condition "stuck".*sim\.settle/),
    })
  })

  it.each([
    [timeLimitMs + 29_000, true, { runs: 2 }],
    [timeLimitMs + 29_000, false, { code: 'PROPERTY_FAILED' }],
    [timeLimitMs + 30_000, true, { code: 'PROPERTY_NOT_COVERED', message: expect.stringContaining('Pass seed: 2') }],
  ])('judges a failure whose rerun takes %i ms, and would pass: %s', async (ms, passes, expected) => {
    let runs = 0
    const options = {
      timeLimitMs,
      onSimulation: slowRun(3, ms),
      finally: { test: () => ++runs === 1 || (runs > 2 && passes) },
    }
    expect(await check(options).catch((error) => error)).toMatchObject(expected)
  })

  it('resolves with the runs that were completed', async () => {
    const coverage = await check({ timeLimitMs, onSimulation: slowRun(3, 5000) })
    expect(coverage).toMatchObject({ runs: 2, faults: { partition: 2 } })
    expect(String(coverage)).toContain('The time limit ended the search')
  })

  it('still requires the sometimes conditions', async () => {
    const error = await failure({ timeLimitMs, onSimulation: slowRun(3, 5000), sometimes: { never: () => false } })
    expect(error).toMatchObject({ code: 'PROPERTY_NOT_COVERED', message: expect.stringContaining('raise timeLimitMs') })
  })

  it.each([undefined, { seed: 1, members: 2, steps: [] }])('ends the first run, and fails (%#)', async (replay) => {
    const error = await failure({ timeLimitMs: '5s', replay, onSimulation: slowRun(1, 5000) })
    expect(error).toMatchObject({ code: 'PROPERTY_NOT_COVERED', coverage: { runs: 0 } })
    expect(error.message).toMatch(/No run was completed .* 5000 ms.* at 1 ms of virtual time/)
  })

  it('ends a final condition that never settles', async () => {
    const error = await failure({ timeLimitMs, finally: { hangs: () => new Promise(() => (nowMs += 5000)) } })
    expect(error.message).toMatch(/No run was completed.*final condition "hangs"/)
  })

  it.each([
    [2, 'not shrunk within the time limit'],
    [9, 'raise timeLimitMs to go further'],
  ])('reports the smallest failure by run %i, which replays', async (number, heading) => {
    const options = { ...broken, faults: ['partition', 'clock-jump', 'pause'] }
    const error = await failure({ ...options, timeLimitMs, onSimulation: slowRun(number, 5000) })
    expect(error).toMatchObject({ code: 'PROPERTY_FAILED', message: expect.stringContaining(heading) })
    const { scenario, traceHash } = error.counterexample
    expect((await failure({ ...options, replay: scenario })).counterexample.traceHash).toBe(traceHash)
  })

  it.each([2, 9])('is not blamed if a signal ends the shrinking in run %i', async (number) => {
    const controller = new AbortController()
    let runs = 0
    const onSimulation = () => {
      if (++runs === number) controller.abort()
    }
    const faults = ['partition', 'clock-jump', 'pause']
    const { message } = await failure({ ...broken, faults, timeLimitMs, signal: controller.signal, onSimulation })
    expect(message).toContain('because the signal was aborted')
    expect(message).not.toContain('timeLimitMs')
  })

  it('changes nothing if it is not reached', async () => {
    const [free, limited] = [await failure(broken), await failure({ ...broken, timeLimitMs })]
    expect(limited.counterexample.traceHash).toBe(free.counterexample.traceHash)
  })

  it.each([0, -1, Number.NaN, 'soon'])('refuses %s', async (given) => {
    expect(await failure({ timeLimitMs: given })).toMatchObject({ code: 'SIMULATION_OPTIONS' })
  })
})
