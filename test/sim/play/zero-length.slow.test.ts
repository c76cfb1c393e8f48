/** A fault that begins with the last step gets time to act. Any other written fault that lasts no time gives a warning. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeEach, expect, it, vi } from 'vitest'
import { checkProperty, drawScenario, play, shrink } from '../../../sim/index.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'

const names = podNames(3)
const [a, b] = names
const options = { options: ordinaryOptions }
const written = (fields) => ({ seed: 1, members: 3, names, steps: [], ...fields })
const split = { atMs: 5130, do: 'partition', groups: [[a]] }
const heal = { atMs: 7370, do: 'heal' }
const network = { loss: 0.1 }

const reportDirectory = mkdtempSync(join(tmpdir(), 'rollcall-zero-length-'))
afterAll(() => rmSync(reportDirectory, { recursive: true }))

let warn
beforeEach(() => void (warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})))
afterEach(() => warn.mockRestore())

const call = { atMs: 5130, do: 'call', host: a, with: 1 }

it.each([
  ['a final partition', { steps: [split] }, 35_130],
  ['a partition before a call at the same time', { steps: [split, call] }, 35_130],
  ['a final cut', { steps: [split, { atMs: 6130, do: 'cut', from: [a], to: [b] }] }, 36_130],
  ['a final lossy link', { steps: [{ atMs: 130, do: 'link', from: a, to: b, options: network }] }, 30_130],
  ['a lossy network without steps', { network }, 30_000],
])('lets %s last 30 s', async (_, fields, atMs) => {
  const { outcome, traceHash } = await play(written(fields), options)
  const healed = written({ ...fields, steps: [...(fields.steps ?? []), { atMs, do: 'heal' }] })
  expect([outcome, traceHash]).toEqual([{ ok: true }, (await play(healed, options)).traceHash])
  expect(warn).not.toHaveBeenCalled()
})

it('shrinks a failure to a scenario that is played as it was saved', async () => {
  const invariants = { whole: (sim) => sim.cluster('m0').departed().length === 0 }
  const property = { members: 2, faults: ['partition'], shrinkRuns: 15, invariants, reportDirectory }
  const { scenario, traceHash } = (await checkProperty(property).catch((error) => error)).counterexample
  expect(scenario.steps.map((step) => step.do)).toEqual(['partition', 'heal'])
  expect((await play(scenario, { invariants })).traceHash).toBe(traceHash)
})

it.each([
  ['a partition that is healed at once', { steps: [split, { ...heal, atMs: split.atMs }] }, /At 5.13 s.*later time/],
  [
    'a drift among the final steps',
    { steps: [{ atMs: 5130, do: 'drift', host: a, perMillion: 500 }, call] },
    /later heal/,
  ],
  ['a partition that is replaced at once', { steps: [split, { ...split, groups: [[b]] }, heal] }, /replaces it/],
  [
    'a pause of a crashed process',
    {
      steps: [
        { atMs: 1370, do: 'crash', host: b },
        { atMs: 2130, do: 'pause', host: b, forMs: 730 },
      ],
    },
    /process runs/,
  ],
])('warns of %s', async (_, fields, message) => {
  expect((await play(written(fields), options)).outcome).toEqual({ ok: true })
  expect(warn.mock.calls).toEqual([[expect.stringMatching(message), { code: 'SIMULATION_OPTIONS' }]])
})

it.each([
  ['a healed partition', { network, steps: [split, heal] }],
  ['latency, which stays', { network: { latencyMs: 13 } }],
  ['a final crash', { steps: [{ atMs: 1370, do: 'crash', host: b }] }],
  ['a restored link', { steps: [{ atMs: 1370, do: 'link', from: a, to: b, options: { loss: 0 } }] }],
  ['a restored network', { network, steps: [{ atMs: 1370, do: 'network', options: network }] }],
])('is silent about %s', async (_, fields) => {
  await play(written(fields), options)
  expect(warn).not.toHaveBeenCalled()
})

it('is silent in a failed run, a replay and while shrinking', async () => {
  const scenario = written({ steps: [split, { ...heal, atMs: split.atMs }] })
  await play(scenario, { finally: { never: () => false } })
  await checkProperty({ replay: scenario })
  await shrink(scenario, async (candidate) => candidate === scenario || (await play(candidate)).outcome.ok, {
    playsAtMost: 5,
  })
  expect(warn).not.toHaveBeenCalled()
  await play(scenario)
  expect(warn).toHaveBeenCalledOnce()
})

it('is silent about a scenario that is made from a generated one', async () => {
  const constraints = { membersAtMost: 3, lengthAtMostMs: 9000, faults: ['partition'] }
  const steps = Array.from({ length: 50 }, (_, seed) => drawScenario(seed, constraints).steps).flat()
  const partition = steps.find((step) => step.do === 'partition')
  const scenario = { seed: 1, members: 3, steps: [partition, { ...heal, atMs: partition.atMs }] }
  await play(scenario)
  expect(warn).not.toHaveBeenCalled()
  await play(structuredClone(scenario))
  expect(warn).toHaveBeenCalledOnce()
})
