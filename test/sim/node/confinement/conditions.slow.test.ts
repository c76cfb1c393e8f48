import assert from 'node:assert/strict'
import os from 'node:os'
import { describe, expect, it, vi } from 'vitest'
import { checkProperty, Simulation } from '../../../../sim/index.ts'
import { answersNode } from '../hosts.ts'
import { collectWarnings } from '../warnings.ts'

const warnings = collectWarnings()

const CLOCKS: Record<string, () => unknown> = {
  'Date.now': () => Date.now(),
  'new Date': () => new Date(),
  Date: () => Date(),
  'performance.now': () => performance.now(),
  'process.hrtime': () => process.hrtime(),
  'process.hrtime.bigint': () => process.hrtime.bigint(),
  'process.uptime': () => process.uptime(),
  'os.uptime': () => os.uptime(),
  'Intl.DateTimeFormat': () => new Intl.DateTimeFormat().format(),
  ...('Temporal' in globalThis && { 'Temporal.Now': () => Reflect.get(globalThis, 'Temporal').Now.instant() }),
}

const SEARCH = { seed: 1, runs: 1, membersAtMost: 3 }
const warningOf = (label: string, api: string = ''): unknown =>
  expect.stringMatching(`^The condition ${label} read the real clock with .*${api}.*sim.call`)

describe.each([false, true])('A condition (with rollcall/sim/node: %s)', (simulatesNode) => {
  if (simulatesNode) answersNode()

  it.each(Object.entries(CLOCKS))('warns once of %s', async (api, read) => {
    await using sim = new Simulation({ seed: 1, members: 2, service: () => ({ lock: { read } }) })
    await sim.run(13)
    const test = () => sim.service('m0').lock.read() !== undefined
    sim.always('held', test)
    await sim.runUntil(() => test() && sim.now > 1300)
    expect(warnings).toEqual([warningOf('"held"', api), warningOf('of runUntil', api)])
  })

  it('warns in a search, also after an await', async () => {
    const test = () => Date.now() > 0
    await checkProperty({
      ...SEARCH,
      service: () => ({}),
      invariants: { a: test },
      sometimes: { b: test },
      finally: { c: (sim) => sim.run(1300).then(test) },
    })
    expect(warnings).toEqual(['"a"', '"b"', '"c"'].map((label) => warningOf(label)))
  })

  it("is silent about assertions, a host's clock and the test's handlers", async () => {
    const asserts = (sim: Simulation<{ now(): number }>): void => {
      assert.deepEqual(new Date(7), new Date(7))
      for (const service of sim.services.values()) expect(service.now()).toBeGreaterThan(0)
    }
    await checkProperty({
      ...SEARCH,
      service: () => ({ now: () => (simulatesNode ? Date.now() : 1) }),
      invariants: { asserts },
      finally: {
        async later(sim) {
          const handler = vi.fn(() => Date.now())
          sim.at(sim.now + 7, handler)
          await expect(sim.run(1300)).resolves.toBeUndefined()
          await expect.soft(Promise.resolve(handler)).resolves.toHaveBeenCalled()
          asserts(sim)
        },
      },
    })
    expect(warnings).toEqual([])
  })
})
