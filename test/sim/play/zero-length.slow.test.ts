/** A written fault that lasts no time gives a warning, and a generated one does not. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { checkProperty, drawScenario, play, shrink } from '../../../sim/index.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'

const names = podNames(3)
const [a, b] = names
const options = { options: ordinaryOptions }
const written = (fields) => ({ seed: 1, members: 3, names, steps: [], ...fields })
const split = { atMs: 5130, do: 'partition', groups: [[a]] }
const heal = { atMs: 7370, do: 'heal' }
const network = { loss: 0.1 }

let warn
beforeEach(() => void (warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})))
afterEach(() => warn.mockRestore())

it.each([
  ['a final partition', { steps: [split] }, /At 5.13 s.*"atMs": 66000, "do": "heal"/],
  ['a final cut', { steps: [split, { atMs: 6130, do: 'cut', from: [a], to: [b] }] }, /At 6.13 s.*"heal"/],
  ['a final lossy link', { steps: [{ atMs: 130, do: 'link', from: a, to: b, options: network }] }, /"heal"/],
  ['a lossy network without steps', { network }, /loss lasted no time.*"heal"/],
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
  const scenario = written({ steps: [split] })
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
  const scenario = { seed: 1, members: 3, steps: [steps.find((step) => step.do === 'partition')] }
  await play(scenario)
  expect(warn).not.toHaveBeenCalled()
  await play(structuredClone(scenario))
  expect(warn).toHaveBeenCalledOnce()
})
