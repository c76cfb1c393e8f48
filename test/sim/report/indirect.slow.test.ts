import { expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { KIND } from '../../../sim/report/events.ts'
import { reportHtml, reportSvg } from '../../../sim/report/html.ts'
import { pictureOf } from '../../../sim/report/picture.ts'
import { Views } from '../../../sim/report/views.ts'
import { ordinaryOptions } from '../../ordinary.ts'

async function brokenLink(members: number) {
  const sim = new Simulation({ seed: 1, members, warm: true, options: ordinaryOptions })
  await sim.run(1370)
  sim.cut(['m0'], ['m1'])
  sim.cut(['m1'], ['m0'])
  const isMarked = () => sim.cluster('m0').member('m1')?.indirect && sim.cluster('m1').member('m0')?.indirect
  await sim.runUntil(() => isMarked() === true, { withinMs: 120_000 })
  return sim
}

const rowOf = (sim, name) => new RegExp(`^${name} +(.*)$`, 'm').exec(sim.chart())[1]

it('draws a mark in the chart from its first moment until the repair', async () => {
  await using sim = await brokenLink(3)
  for (const name of ['m0', 'm1']) expect(rowOf(sim, name)).toMatch(/^█.*▒$/)
  expect(rowOf(sim, 'm2')).toMatch(/^█+$/)
  expect(sim.chart()).toMatch(/^▒ indirect/m)
  for (const line of sim.chart(40).split('\n')) expect(line.length).toBeLessThanOrEqual(40)
  sim.heal()
  await sim.run(11_300)
  expect(rowOf(sim, 'm1')).toMatch(/▒█+$/)
})

it('ends the marks of a member that crashes, and those about it', async () => {
  await using sim = await brokenLink(3)
  sim.crash('m0')
  await sim.run(21_300)
  const views = new Views(pictureOf(sim.history))
  views.moveTo(sim.now)
  expect(new Set(views.flags)).toEqual(new Set([0]))
  expect(rowOf(sim, 'm1')).toMatch(/█$/)
})

it('gives the two ends of one broken link among many members their own rows, with a visible area', async () => {
  await using sim = await brokenLink(16)
  await sim.run(3100)
  for (const report of [reportSvg(sim.history), reportHtml(sim.history)]) {
    expect(report).toContain('listed as indirect')
    for (const name of ['m0', 'm1']) expect(report).toContain(`>${name}</text>`)
    const [, area] = /<path class="indirect" d="([^"]+)"/.exec(report)
    const boxes = [...area.matchAll(/ ([\d.]+)H[\d.]+v([\d.]+)/g)]
    expect(new Set(boxes.map(([, y]) => y)).size).toBe(2)
    for (const [, , height] of boxes) expect(Number(height)).toBeGreaterThanOrEqual(4)
  }
})

it('does not compress the moment of a mark as idle time', async () => {
  await using sim = await brokenLink(3)
  await sim.run(301_700)
  const cuts = pictureOf(sim.history).scale.stretches.filter(({ isCut }) => isCut)
  expect(cuts).toHaveLength(1)
  expect(cuts[0].fromMs).toBeGreaterThan(sim.history.events().findLast(({ kind }) => kind === KIND.indirect).atMs)
})

it('leaves the sign out of the legends of a run without marks', async () => {
  await using sim = new Simulation({ seed: 1, members: 3, warm: true })
  await sim.run(1370)
  expect(sim.chart()).not.toContain('indirect')
  expect(reportSvg(sim.history)).not.toContain('as indirect')
})
