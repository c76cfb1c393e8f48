import { describe, expect, it } from 'vitest'
import { play } from '../../../sim/index.ts'
import { examine } from '../../../sim/search/examine.ts'

/** Its seed is that of a short run. */
const scenario = { seed: 2, members: 2, steps: [{ atMs: 1234, do: 'pause', host: 'm1', forMs: 567 }] }

describe('A short run', () => {
  it('ends soon after the members agree', async () => {
    const { report } = await examine(scenario, { finally: { holds: () => true } })
    expect(report.outcome).toEqual({ ok: true })
    expect(report.endedAtMs).toBeLessThan(10_000)
  })

  it('does not fail a service that recovers slowly', async () => {
    const { report } = await examine(scenario, { finally: { recovered: (sim) => sim.now > 15_000 } })
    expect(report.outcome).toEqual({ ok: true })
  })

  it('goes on while a sometimes condition has not held', async () => {
    const options = { finally: { holds: () => true }, sometimes: { late: (sim) => sim.now > 15_000 } }
    expect([...(await examine(scenario, options)).conditions.occurred]).toEqual(['late'])
  })

  it('fails exactly as its replay does', async () => {
    const options = { finally: { holds: () => false } }
    const run = await examine(scenario, options)
    const { outcome, traceHash } = await play(run.scenario, options)
    expect(run.report).toMatchObject({ outcome: { ok: false, atMs: outcome.atMs }, traceHash })
  })
})
