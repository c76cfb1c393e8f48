import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { play, Simulation } from '../../../sim/index.ts'
import type { Machine } from '../../../sim/machine/machine.ts'
import { RunRecord } from '../../../sim/record/run-record.ts'
import { History } from '../../../sim/report/history.ts'
import { reportHtml, reportSvg } from '../../../sim/report/html.ts'
import { pictureOf } from '../../../sim/report/picture.ts'
import { sampled } from '../../../sim/report/samples.ts'
import { hostsText } from '../../../sim/report/words.ts'
import type { Member } from '../../../src/index.ts'

/** Two members are cut off from four for half a minute, after one of the four has crashed. */
async function divided(): Promise<Simulation> {
  const sim = new Simulation({ seed: 3, members: 6 })
  await sim.run(5000)
  sim.crash('m5')
  await sim.run(5000)
  sim.partition(['m0', 'm1'])
  await sim.run(30_000)
  sim.heal()
  await sim.run(10_000)
  return sim
}

describe('The report of a run', () => {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-report-'))
  afterAll(() => rmSync(folder, { recursive: true }))

  it('is one file that names what was done and how long each side of a partition took, and asks for nothing else', async () => {
    await using sim = await divided()
    const file = join(folder, 'report.html')
    await sim.report(file)
    const html = readFileSync(file, 'utf8')
    expect(html).toContain('<title>6 members, a crash and a partition</title>')
    expect(html).toContain('What m0 and m1 see')
    expect(html).toContain('What m2 to m5 see')
    // Each side has lost the running members of the other, and both have lost m5.
    expect(html.match(/[> ]gone at \+\d+\.\d s</g)).toHaveLength(3 + 2 + 2)
    expect(html).not.toMatch(/https?:|<link|<img|\bsrc=|@import|url\(/)
  })

  it('can be asked for after a failure and after the end, and then says what failed', async () => {
    const sim = new Simulation({ seed: 3, members: 3 })
    sim.always('nobody is <alone>', () => sim.now < 2000)
    await expect(sim.run(5000)).rejects.toThrow('nobody is <alone>')
    await sim[Symbol.asyncDispose]()
    const html = reportHtml(sim.history)
    expect(html).toContain('Failed at 2.')
    expect(html).toContain('<b>not always: nobody is &#60;alone&#62;</b>')
    // Its processes ended with the simulation, not in the run.
    expect(pictureOf(sim.history).bands.map(({ label }) => label)).toEqual(['FAILED'])
  })

  it('of a scenario holds the scenario, and says when all agreed', async () => {
    let played: Simulation | undefined
    await play({ seed: 1, members: 3, steps: [{ atMs: 1000, do: 'crash', host: 'm2' }] }, { onSimulation: (sim) => void (played = sim) })
    const html = reportHtml((played as Simulation).history)
    expect(html).toMatch(/All agree \d+\.\d s after the last fault\./)
    expect(html).toContain('npx rollcall-sim run --scenario rollcall-seed-1.json')
  })

  it('has a row for each service that said something, with its words', async () => {
    await using sim = new Simulation({
      seed: 1, members: 3,
      service: (host) => void host.cluster.on('leave', ({ name }) => host.log(`<${name}> is gone`)),
    })
    await sim.run(1000)
    sim.crash('m2')
    await sim.run(10_000)
    expect(sim.history.words.map(({ host, words }) => `${host} ${words}`).sort()).toEqual(['0 <m2> is gone', '1 <m2> is gone'])
    expect(reportHtml(sim.history).match(/>&#60;m2&#62; is gone</g)?.length).toBe(2)
    sim.always('fails', () => false)
    await expect(sim.run(1)).rejects.toThrow(/m\d: says <m2> is gone/)
  })

  it('has room for what comes after a start of many members, who hear of all others in one moment', () => {
    const scheduler = { nowMs: 0, doing: { cause: () => ({ by: 'start' }) } } as unknown as ConstructorParameters<typeof History>[1] & { nowMs: number }
    const history = new History(1, scheduler, new RunRecord())
    const machines = Array.from({ length: 1000 }, (_, number) => ({ number, name: `m${number}`, address: `10.0.0.${number}` }) as Machine)
    const members = machines.map(({ address: host }) => ({ host }) as Member)
    for (const machine of machines) history.started(machine, 'default', false)
    for (const machine of machines) for (const member of members) history.saw(machine, 'join', member, undefined)
    scheduler.nowMs = 5000
    history.saw(machines[7] as Machine, 'leave', members[9] as Member, 'failed')
    const events = history.events()
    expect([events.length, history.fullMs]).toEqual([1_001_001, Infinity])
    expect(events.at(-1)).toMatchObject({ atMs: 5000, observer: 7, subject: 9 })
    expect(events[1000 + 1000 * 3 + 4]).toMatchObject({ atMs: 0, observer: 3, subject: 4 })
  })

  it('is refused before anything has run', async () => {
    await using sim = new Simulation({ seed: 1, members: 3 })
    await expect(sim.report(join(folder, 'none.html'))).rejects.toMatchObject({ code: 'SIMULATION_STATE' })
    expect(() => sim.chart()).toThrow('the members start with the first run')
  })
})

describe('The picture of a run', () => {
  it('puts observers that were parted into panels of their own, and knows who was right', async () => {
    await using sim = await divided()
    const picture = pictureOf(sim.history)
    expect(picture.panels).toEqual([[0, 1], [2, 3, 4, 5]])
    expect(picture.bands.map(({ label, fromMs, toMs }) => [label, fromMs, toMs])).toEqual([['m5 crashed', 5000, 50_000], ['split m0 and m1 | m2 to m5', 10_000, 40_000]])
    const { seen, right } = sampled(picture, picture.panels, 50)
    // At the end of each second: those two still list the others when the partition begins, and have given them up before it ends.
    expect([seen[0]?.[2]?.alive[10], seen[0]?.[2]?.alive[38], seen[0]?.[1]?.alive[38]]).toEqual([1, 0, 1])
    expect([right[3], right[38], right[49]]).toEqual([1, 1, 1])
    expect(right[10]).toBeLessThan(0.7)
  })
})

it('What a link does is told in a label that fits, however much that is', async () => {
  await using sim = new Simulation({ seed: 1, members: 3 })
  sim.network({ latencyMs: 1, loss: 0.1, duplication: 0.1, spikes: { chance: 0.1, ms: 50 }, bytesPerSecond: 50_000, queueBytes: 24_000 })
  await sim.run(1000)
  expect(pictureOf(sim.history).bands.map(({ label }) => label)).toEqual(['every link takes 1 ms, loses 10 % …'])
})

it('A drawing alone has its colours in it, as many programs know no variables', async () => {
  await using sim = await divided()
  const svg = reportSvg(sim.history)
  expect(svg).not.toMatch(/var\(|--\w/)
  expect(svg).toMatch(/path\.alive\{fill:#\w{6}\}/)
})

it('A member that is alone has a row, which shows when its process runs', async () => {
  await using sim = new Simulation({ seed: 1, members: 1 })
  await sim.run(5000)
  sim.crash('m0')
  await sim.run(5000)
  expect(sim.chart()).toMatch(/^m0 +█+·+$/m)
  const picture = pictureOf(sim.history)
  expect([...sampled(picture, picture.panels, 4).seen[0]?.[0]?.alive ?? []]).toEqual([1, 0, 0, 0])
})

describe('The chart of a run', () => {
  it('has a line for each thing that was done and for each member, and fits the width', async () => {
    await using sim = await divided()
    const lines = sim.chart(60).split('\n')
    expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(60)
    expect(lines.slice(1, 3).map((line) => line.replaceAll('─', '').trim())).toEqual(['├ m5 crashed', '├ split 2 | 4 ┤'])
    expect(lines.filter((line) => /^m\d /.test(line)).map((line) => line.slice(0, 2))).toEqual(['m0', 'm1', 'm2', 'm3', 'm4', 'm5'])
    expect(lines.find((line) => line.startsWith('m5'))).toMatch(/^m5 +█+\?+·+$/)
    expect(lines.find((line) => line.startsWith('m0'))).toMatch(/^m0 +█+\?+▄+█+$/)
  })

  it('refuses a width in which nothing can be seen', async () => {
    await using sim = await divided()
    expect(() => sim.chart(10)).toThrow('width must be a whole number of at least 40')
  })
})

it('Hosts are named by ranges, and only so many', () => {
  expect(hostsText(['m0', 'm1', 'm2', 'm7'])).toBe('m0 to m2 and m7')
  expect(hostsText(['a', 'db-1', 'db-3', 'db-5', 'x'])).toBe('a, db-1 and 3 others')
  expect(hostsText(['m9', 'm10'])).toBe('m9 and m10')
})
