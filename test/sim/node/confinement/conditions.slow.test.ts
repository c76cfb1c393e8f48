import assert from 'node:assert/strict'
import os from 'node:os'
import { describe, expect, it, vi } from 'vitest'
import { checkProperty, play, Simulation } from '../../../../sim/index.ts'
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
  'Temporal.Now': () => Temporal.Now.instant(),
}

const SEARCH = { seed: 1, runs: 1, membersAtMost: 3 }
const warningOf = (label: string, api: string = ''): unknown =>
  expect.stringMatching(`^The condition ${label} read the real clock with .*${api}.*sim.call`)

describe('Without rollcall/sim/node, a final condition', () => {
  it.each<[string, () => unknown]>([
    ['Web Crypto', () => crypto.subtle.digest('SHA-256', Buffer.from('rows'))],
    ['random IDs', () => crypto.randomUUID()],
    ['Math.random', () => Math.random()],
    ['new Date', () => new Date()],
    ['Date.now', () => Date.now()],
    ['a real timer', () => new Promise((resolve) => setTimeout(resolve, 1, true))],
  ])("may call a service's method that uses %s after an await", async (_, use) => {
    const service = () => ({ summary: () => Promise.resolve().then(use) })
    const summarizes = async (sim) => {
      await sim.service('m0').summary()
      await sim.run(13)
    }
    const { outcome } = await play({ seed: 1, members: 2, steps: [] }, { service, finally: { summarizes } })
    expect(outcome).toMatchObject({ ok: true })
  })
})

describe.each([false, true])('A condition (with rollcall/sim/node: %s)', (simulatesNode) => {
  if (simulatesNode) answersNode()

  const realClocks = Object.entries(CLOCKS).filter(([api]) => !(simulatesNode && /^(?:new )?Date/.test(api)))

  it.each(realClocks)('warns once of %s', async (api, read) => {
    await using sim = new Simulation({ seed: 1, members: 2, service: () => ({ lock: { read } }) })
    await sim.run(13)
    const test = () => sim.service('m0').lock.read() !== undefined
    sim.always('held', test)
    await sim.runUntil(() => test() && sim.now > 1300)
    expect(warnings).toEqual([warningOf('"held"', api), warningOf('of runUntil', api)])
  })

  it('warns in a search, and in a final condition if the clocks are simulated', async () => {
    const test = () => performance.now() > 0
    await checkProperty({
      ...SEARCH,
      service: () => ({}),
      invariants: { a: test },
      sometimes: { b: test },
      // An earlier file of this process may have patched the clocks.
      finally: simulatesNode ? { c: (sim) => sim.run(1300).then(test) } : {},
    })
    const labels = simulatesNode ? ['"a"', '"b"', '"c"'] : ['"a"', '"b"']
    expect(warnings).toEqual(labels.map((label) => warningOf(label)))
  })

  it.runIf(simulatesNode)('judges a lease by the virtual date', async () => {
    const service = () => ({ lease: { untilMs: Date.now() + 3_600_000 } })
    const holders = (sim) => [...sim.services.values()].filter(({ lease }) => Date.now() < lease.untilMs)
    const invariants = { 'one holder': (sim) => holders(sim).length <= 1 }
    const { outcome } = await play({ seed: 1, members: 3, steps: [] }, { service, invariants })
    expect([outcome.ok, warnings]).toEqual([false, []])
  })

  it.runIf(simulatesNode)('reads the virtual date after an await, and leaves the real one to the test', async () => {
    const skews = []
    const fresh = async (sim) => {
      await sim.run(3137)
      skews.push(...[Date.now(), new Date()].map((date) => date - sim.service('m0').now()))
    }
    await play({ seed: 1, members: 1, steps: [] }, { service: () => ({ now: Date.now }), finally: { fresh } })
    expect([skews, warnings]).toEqual([[0, 0], []])
    expect(Math.abs(Date.now() - performance.timeOrigin - performance.now())).toBeLessThan(60_000)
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
