import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { expect, it } from 'vitest'
import { runScenario } from '../../../sim/play/play.ts'
import { reportHtml } from '../../../sim/report/html.ts'
import { answersNode } from '../node/hosts.ts'

answersNode()

it.each([
  ['a final condition', { finally: { never: () => false } }, [], '<details open><summary>The last requests'],
  [
    'a final assertion after a fault',
    { finally: { never: () => expect(1).toBe(2) } },
    [{ atMs: 217, do: 'restart', host: 'm0' }],
    '<details open><summary>The requests around',
  ],
  ['an invariant', { invariants: { early: ({ now }) => now < 300 } }, [], '<details><summary>The last requests'],
])('A report of %s that fails shows its requests accordingly', async (_, conditions, faults, html) => {
  const { sim } = await runScenario(
    { seed: 1, members: 1, steps: [{ atMs: 137, do: 'call', host: 'm0', with: '/' }, ...faults] },
    {
      service: () => void createServer((_request, response) => response.end()).listen(80),
      call: async () => (await fetch('http://m0/')).status,
      ...conditions,
    },
  )
  expect(reportHtml(sim.history)).toContain(html)
  expect(reportHtml(sim.history)).toContain('<details><summary>The last events')
})

it('A report of a failure shows what a power failure has lost, apart from the rest of the message', async () => {
  const { sim } = await runScenario(
    { seed: 1, members: 1, steps: [{ atMs: 217, do: 'vanish', host: 'm0' }] },
    { service: () => writeFileSync('/data/orders', 'one'), finally: { never: () => false } },
  )
  expect(reportHtml(sim.history)).toMatch(/<details open><summary>Unsynced changes that m0 lost .* at 0\.217\ss</)
})
