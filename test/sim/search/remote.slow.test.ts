/** The time of a search whose runs are made by workers. The tests stand in for those, and move the real clock themselves. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { NOTHING_EXERCISED } from '../../../sim/play/exercised.ts'
import { realClock } from '../../../sim/play/progress.ts'
import { runProperty } from '../../../sim/search/check.ts'
import { resolveProperty } from '../../../sim/search/options.ts'

const reportDirectory = mkdtempSync(join(tmpdir(), 'rollcall-remote-'))
afterAll(() => rmSync(reportDirectory, { recursive: true }))

const timeLimitMs = 20_000
const summary = { hasPassed: true, exercised: NOTHING_EXERCISED, faults: [] }
const PASSED = { kind: 'passed', summary, emitOutput() {} }
const FAILED = {
  ...PASSED,
  kind: 'failed',
  html: '',
  failure: { scenario: { seed: 3, members: 2, steps: [] }, outcome: { ok: false, message: 'planted' } },
}
const RUNNING = { runs: 1, virtualMs: 7, idleMs: 0 }
const never = () => new Promise(() => {})

let nowMs
let warn
beforeEach(() => {
  nowMs = 0
  vi.spyOn(realClock, 'now').mockImplementation(() => nowMs)
  warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
})
afterEach(() => vi.restoreAllMocks())

/** Run 1 passes. Once the search waits for run 2, `second` acts for its worker. `third` is the result of run 3, or acts for its worker. */
function search(second, { third = never(), interrupt, ...options } = {}) {
  let onWait
  const waits = new Promise((resolve) => (onWait = resolve))
  const examiner = {
    async examine({ turn: { seed } }, onStatus) {
      if (seed === 2) return waits.then(() => second(onStatus))
      if (seed === 3) {
        void Promise.resolve()
          .then(() => {})
          .then(onWait)
        return typeof third === 'function' ? third(onStatus) : third
      }
      await Promise.resolve()
      onStatus(RUNNING)
      nowMs += 100
      return PASSED
    },
    interrupt,
    async end() {},
  }
  const property = resolveProperty({ members: 2, runs: 3, timeLimitMs, reportDirectory, ...options })
  return runProperty(property, [examiner, examiner])
}

const outOfTime = (status) => (onStatus) => {
  nowMs += timeLimitMs
  onStatus(status)
  return never()
}

describe('timeLimitMs', () => {
  it('resolves with the runs before the first that was cut short', async () => {
    expect(await search(outOfTime(RUNNING), { third: PASSED })).toMatchObject({ runs: 1 })
    expect(warn).not.toHaveBeenCalled()
  })

  it('fails with a later run that has failed', async () => {
    await expect(search(outOfTime(RUNNING), { third: FAILED })).rejects.toMatchObject({
      code: 'PROPERTY_FAILED',
      counterexample: { scenario: { seed: 3 }, failure: { message: 'planted' } },
    })
  })

  describe.each([2, 3])('while run %i is played again', (seed) => {
    /** The limit passes during the rerun, which then takes `ms` more. */
    function rerun(ms, result) {
      const RERUNNING = { ...RUNNING, runs: 2 }
      const finish = async (onStatus) => {
        for (let tick = 0; tick < 20; tick++) await Promise.resolve()
        nowMs += ms
        onStatus(RERUNNING)
        return result
      }
      if (seed === 2)
        return search((onStatus) => (void outOfTime(RERUNNING)(onStatus), finish(onStatus)), { third: PASSED })
      let onThird
      const third = (onStatus) =>
        new Promise((resolve) => (onThird = () => (onStatus(RERUNNING), resolve(finish(onStatus)))))
      return search((onStatus) => (onThird(), outOfTime(RUNNING)(onStatus)), { third })
    }

    it('waits for its pass', async () => {
      expect((await rerun(1000, PASSED)).runs).toBe(seed === 2 ? 2 : 1)
    })

    it('waits for its failure', async () => {
      await expect(rerun(1000, FAILED)).rejects.toMatchObject({ code: 'PROPERTY_FAILED' })
    })

    it('does not pass if it is unfinished after 30 s', async () => {
      await expect(rerun(30_000, never())).rejects.toThrow(`Pass seed: ${seed} to finish it`)
    })
  })

  it('fails with a later run whose worker has died', async () => {
    const third = { kind: 'lost', code: 'SIMULATION_UNCAUGHT', reason: 'died' }
    await expect(search(outOfTime(RUNNING), { third })).rejects.toThrow('(seed 3): died')
  })

  it('interrupts a run that is failing, and fails with it', async () => {
    let interrupt
    const result = new Promise((resolve) => (interrupt = () => resolve(FAILED)))
    const failing = (onStatus) => Promise.race([outOfTime({ ...RUNNING, isFailing: true })(onStatus), result])
    await expect(search(failing, { interrupt })).rejects.toThrow('failed in run 2: planted')
  })

  it('does not let a run pass that is stuck in a final condition', async () => {
    const stuck = outOfTime({ ...RUNNING, finalCondition: 'stuck', idleMs: 5000 })
    await expect(search(stuck)).rejects.toThrow('Run 2 was stuck in the final condition "stuck"')
  })

  it('does not let a worker pass that is silent', async () => {
    const silent = () => ((nowMs += timeLimitMs), { kind: 'lost', code: 'SIMULATION_STUCK', reason: 'silent' })
    await expect(search(silent)).rejects.toMatchObject({ code: 'SIMULATION_STUCK' })
  })

  it('reports a failure that it has no time to repeat', async () => {
    const late = () => ((nowMs += timeLimitMs), FAILED)
    await expect(search(late)).rejects.toThrow(/failed in run 2: planted[^]*not shrunk within the time limit/)
  })
})

it('Progress is one line for all workers', async () => {
  const lines = []
  const controller = new AbortController()
  vi.spyOn(process.stderr, 'write').mockImplementation((text) => (lines.push(text), controller.abort(), true))
  const slow = (onStatus) => ((nowMs += 12_000), onStatus(RUNNING), never())
  await expect(search(slow, { signal: controller.signal })).rejects.toThrow('aborted')
  expect(lines).toEqual([expect.stringContaining('searching on 2 workers, run 2 of 3, at 7 ms of virtual time')])
})
