/** A fault that lasts no time, in scenario files and from fast-check. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { afterAll, expect, it, vi } from 'vitest'
import { scenario, step } from '../../../sim/arbitraries.ts'
import { play } from '../../../sim/index.ts'
import { said } from './support.ts'

const folder = mkdtempSync(join(tmpdir(), 'rollcall-zero-length-'))
afterAll(() => rmSync(folder, { recursive: true }))

it.each([
  ['split.json', '', true],
  ['split.json', ' --for 7s', false],
  ['rollcall-seed-1-edited.json', '', true],
  ['rollcall-seed-1-drawn.json', '', false],
])('warns of the final partition of %s%s: %s', async (name, flags, warns) => {
  const file = join(folder, name)
  writeFileSync(
    file,
    JSON.stringify({ seed: 1, members: 3, steps: [{ atMs: 5130, do: 'partition', groups: [['m0']] }] }),
  )
  const { status, errors } = await said(`run --scenario ${file}${flags}`)
  expect(status).toBe('passed')
  expect(/lasted no time.*--for 66s.*"heal"/.test(errors)).toBe(warns)
})

it('warns of a written fault beside generated steps', async () => {
  using warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  const steps = fc.sample(
    step(['m0', 'm1', 'm2'], { faults: ['partition'], lengthAtMostMs: 5130 }).filter((one) => one.do === 'partition'),
    1,
  )
  await play({ seed: 1, members: 3, steps: [...steps, { atMs: 7370, do: 'partition', groups: [['m0']] }] })
  expect(warn.mock.calls).toEqual([[expect.stringContaining('At 7.37 s'), expect.anything()]])
})

it('warns if an arbitrary has no room for a heal', () => {
  using warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  scenario({ faults: ['partition'], stepsAtMost: 1 })
  expect(warn.mock.calls).toEqual([[expect.stringContaining('raise stepsAtMost'), expect.anything()]])
})

it('is silent about the steps of the arbitraries', async () => {
  using warn = vi.spyOn(process, 'emitWarning')
  const constraints = { faults: ['partition'], lengthAtMostMs: 5130 }
  const ofScenario = scenario({ ...constraints, membersAtMost: 3 }).map(({ steps }) => steps[0])
  for (const arbitrary of [ofScenario, step(['m0', 'm1', 'm2'], constraints)]) {
    const steps = fc.sample(
      arbitrary.filter((one) => one?.do === 'partition'),
      1,
    )
    await play({ seed: 1, members: 3, steps })
  }
  expect(warn).not.toHaveBeenCalled()
})
