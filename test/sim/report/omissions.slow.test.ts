import { describe, expect, it } from 'vitest'
import { describeScenario, play, type Scenario, Simulation } from '../../../sim/index.ts'
import { reportHtml, reportSvg } from '../../../sim/report/html.ts'

const rowOf = (sim: Simulation, host: string) =>
  sim
    .chart()
    .split('\n')
    .find((line) => line.startsWith(`${host} `))

describe('A report', () => {
  it.each([0, 60_000])('marks a short removal %i ms before the end', async (restMs) => {
    await using sim = new Simulation({ seed: 1, members: 4 })
    await sim.run(60_000)
    expect(reportSvg(sim.history)).not.toContain('class="removed"')
    sim.exit('m3')
    await sim.runUntil(() => sim.cluster('m0').size === 3, { withinMs: 10_000 })
    sim.restart('m3')
    await sim.run(restMs)
    expect(rowOf(sim, 'm3')).toMatch(/[▄·]/)
    for (const draw of [reportSvg, reportHtml]) expect(draw(sim.history)).toContain('<path class="removed"')
  })

  it.each([
    { side: ['m3'], crashMs: 1000, headings: ['What the members see of one another'] },
    { side: ['m2', 'm3'], crashMs: 1000, headings: ['What m0 and m1 see', 'What m2 and m3 see'] },
    { side: ['m2', 'm3'], crashMs: 6000, headings: ['What m0 and m1 see', 'What m2 and m3 see'] },
    { side: ['m3'], crashMs: 6000, headings: ['What m0 to m2 see', 'What m3 saw before ending'] },
  ])('names the observers when $side is cut off and m3 crashes at $crashMs ms', async ({ side, crashMs, headings }) => {
    await using sim = new Simulation({ seed: 1, members: 4 })
    sim.at(crashMs, () => sim.crash('m3'))
    sim.at(5000, () => sim.partition(side))
    await sim.run(20_000)
    expect(reportSvg(sim.history).match(/What [^<]+/g)).toEqual(headings)
  })

  it('lists the output of services and counts the lines that it has no room for', async () => {
    await using sim = new Simulation({
      seed: 1,
      members: 1,
      service: (host) => {
        for (let line = 1; line <= 16_389; line++) host.log(`<${line}>`)
      },
    })
    await sim.run(1000)
    expect(reportHtml(sim.history)).toMatch(/5 earlier lines dropped to stay within 2 MiB[^]*m0: &#60;16389&#62;/)
  })

  it('mentions the final heal, however many faults precede it', async () => {
    const pauses = Array.from(
      { length: 12 },
      (_, index) => ({ atMs: 2000 + index, do: 'pause', host: 'm1', forMs: 7000 - index }) as const,
    )
    const scenario: Scenario = {
      seed: 1,
      members: 3,
      steps: [{ atMs: 1000, do: 'partition', groups: [['m0']] }, ...pauses],
    }
    let sim!: Simulation
    await play(scenario, { onSimulation: (made) => (sim = made) })
    for (const text of [sim.chart(), reportSvg(sim.history)]) expect(text).toContain('healed, no more faults')
    for (const text of [describeScenario(scenario), reportHtml(sim.history)])
      expect(text).toContain('At 9 s, all faults end and the network heals.')
    const healed = [...scenario.steps, { atMs: 3000, do: 'heal', groups: [['m0'], ['m1', 'm2']] } as const]
    expect(describeScenario({ ...scenario, steps: healed })).not.toContain('heals')
  })
})
