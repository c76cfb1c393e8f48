/** The commands that change a host's network, in the chart and the report. */
import { expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { reportHtml } from '../../../sim/report/html.ts'
import { pictureOf } from '../../../sim/report/picture.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'

const members = podNames(3)
const [first, second, third] = members

async function started() {
  const sim = new Simulation({ seed: 1, members, warm: true, options: ordinaryOptions })
  await sim.run(1370)
  return sim
}

it('shows a disconnect, and takes the removals that it causes for right', async () => {
  await using sim = await started()
  sim.disconnect(third, 20_300)
  await sim.run(30_000)
  expect(sim.chart(120)).toMatch(/├ .*disconnected ─+┤/)
  const html = reportHtml(sim.history)
  expect(html).toContain('<h1>3 members, a disconnect</h1>')
  expect(html).toContain(`At 1.37 s, ${third} has no network for 20.3 s.`)
  const { facts, panels } = pictureOf(sim.history)
  expect(facts.map(({ fromMs, sides }) => [fromMs, sides])).toEqual([
    [0, [0, 0, 0]],
    [1370, [0, 0, 2]],
    [21_670, [0, 0, 0]],
  ])
  expect(panels).toEqual([[0, 1], [2]])
})

it('does not show a reset as a disconnect', async () => {
  await using sim = await started()
  sim.reset(third)
  await sim.run(730)
  expect(sim.chart()).toContain('connections reset')
  expect(reportHtml(sim.history)).toContain('<h1>3 members, a connection reset</h1>')
  expect(pictureOf(sim.history).facts).toHaveLength(1)
})

it('shows new addresses, routers and forwarded addresses', async () => {
  await using sim = await started()
  sim.addresses(first, ['10.0.0.1', '10.0.0.77'])
  sim.translate(second, '10.0.0.102')
  sim.forward('10.0.0.200', [])
  await sim.run(730)
  sim.translate(second)
  await sim.run(310)
  expect(pictureOf(sim.history).bands.map(({ fromMs, what, hosts }) => [fromMs, what, hosts])).toEqual([
    [1370, 'readdressed', [0]],
    [1370, 'behind NAT', [1]],
    [1370, '10.0.0.200 → nowhere', []],
    [2100, 'no longer behind NAT', [1]],
  ])
  expect(reportHtml(sim.history)).toContain(`${first} has the addresses 10.0.0.1 and 10.0.0.77 from now on`)
})

it('lists the addresses that hosts start with, but does not mark them', async () => {
  await using sim = new Simulation({ seed: 1, members, options: ordinaryOptions })
  sim.addresses(first, ['10.0.0.77'])
  await sim.run(730)
  expect(pictureOf(sim.history).bands).toEqual([])
  expect(reportHtml(sim.history)).toContain(`${first} has the address 10.0.0.77`)
})

it('records nothing of a command that is refused', async () => {
  await using sim = await started()
  const { traceHash } = sim
  expect(() => sim.forward('10.0.0.200', ['nobody'])).toThrow('nobody')
  expect(() => sim.link(first, second, { loss: 2 })).toThrow('loss')
  expect(() => sim.add(first)).toThrow(first)
  expect([sim.record.steps, sim.traceHash]).toEqual([[], traceHash])
})
