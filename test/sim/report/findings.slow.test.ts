/** What a report states about faults, without a browser. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { KIND } from '../../../sim/report/events.ts'
import { reportSvg } from '../../../sim/report/html.ts'
import { pictureOf } from '../../../sim/report/picture.ts'
import { SEEN, Views } from '../../../sim/report/views.ts'
import { durationText } from '../../../sim/report/words.ts'
import { answersNode } from '../node/hosts.ts'
import { project } from '../node/projects.ts'
import { drainingRun, findingsOf } from './planted.ts'

answersNode()

function shareRight(sim) {
  const views = new Views(pictureOf(sim.history))
  views.moveTo(sim.now)
  return views.shareRight
}

it('Each row has its own delays, also that of a member which crashed before a partition', async () => {
  await using sim = new Simulation({ seed: 1, members: 5 })
  const seen = []
  for (const kind of ['suspect', 'leave'] as const)
    sim.on(kind, (observer, { name }) => seen.push({ kind, observer, name, atMs: sim.now }))
  sim.at(10_000, () => sim.crash('m3'))
  sim.at(18_000, () => sim.partition(['m0', 'm1']))
  await sim.run(48_000)
  const labels = [...reportSvg(sim.history).matchAll(/y="([\d.]+)" class="delay">([^<]+)/g)].sort(
    ([, one], [, other]) => Number(one) - Number(other),
  )
  const label = (observers, name) => {
    const own = seen.filter((event) => event.name === name && observers.includes(event.observer))
    const since = ({ atMs }) => durationText(atMs - (name === 'm3' ? 10_000 : 18_000))
    return `${own[0].observer} noticed at +${since(own[0])}, gone at +${since(own.at(-1))}`
  }
  expect(labels.map(([, , words]) => words)).toEqual([
    ...['m2', 'm3', 'm4'].map((name) => label(['m0', 'm1'], name)),
    ...['m0', 'm1', 'm3'].map((name) => label(['m2', 'm4'], name)),
  ])
})

describe('The findings', () => {
  it.each([
    ['the run ends', () => {}, / s Healed \(.*\)\. Some lists were still wrong when the run ended, 0 ms later\.$/],
    [
      'another fault begins',
      (sim) => sim.at(sim.now + 0.01, () => sim.crash('m2')),
      /still wrong when the next fault began/,
    ],
  ])('claim no agreement if %s first', async (what, then, finding) => {
    await using sim = new Simulation({ seed: 1, members: 4, warm: true })
    await sim.run(1370)
    sim.partition(['m0'])
    await sim.run(20_000)
    sim.heal()
    then(sim)
    await sim.run(what === 'the run ends' ? 0 : 20_000)
    expect(findingsOf(sim)[1]).toMatch(finding)
    expect(reportSvg(sim.history)).not.toContain('all lists agree')
  })

  it('do not take a partition that replaces another for a heal', async () => {
    await using sim = new Simulation({ seed: 1, members: 4, warm: true })
    for (const name of ['m0', 'm1']) {
      await sim.run(1370)
      sim.partition([name])
      await sim.run(20_000)
    }
    expect(findingsOf(sim).join()).not.toContain('Healed')
  })
})

describe('A partition with shared hosts', () => {
  const withDatabase = () => {
    const folder = project({ 'db.mjs': 'setInterval(() => {}, 60_000)' })
    return new Simulation({ seed: 1, members: 4, warm: true, backends: { db: { entry: `${folder}/db.mjs` } } })
  }

  it.each([
    [{}, 'split m0 and m2 | m1 and m3 + db'],
    [{ shared: ['db'] }, 'split m0 and m2 | m1 and m3, all reach db'],
  ])('names the backend, and has two sides: %j', async (options, label) => {
    await using sim = withDatabase()
    await sim.run(1370)
    sim.partition(['m0', 'm2'], options)
    await sim.run(20_000)
    const { bands, headings } = pictureOf(sim.history)
    expect(bands.map((band) => band.label)).toEqual([label])
    expect(headings).toEqual(['What m0 and m2 see', 'What m1 and m3 see'])
    expect(shareRight(sim)).toBe(1)
    expect(findingsOf(sim)).toEqual([
      expect.stringMatching(/First detected by .* All removals across the split were done/),
    ])
  })

  it('has one side while a shared member bridges it, and two once that has crashed', async () => {
    await using sim = new Simulation({ seed: 1, members: 3, warm: true })
    await sim.run(1370)
    sim.partition(['m0'], { shared: ['m2'] })
    await sim.run(20_000)
    expect([sim.cluster('m0').size, shareRight(sim), findingsOf(sim)]).toEqual([
      3,
      1,
      [expect.stringContaining('No member was declared failed.')],
    ])
    expect(pictureOf(sim.history).bands[0].label).toBe('split m0 | m1, all reach m2')
    sim.crash('m2')
    await sim.run(30_000)
    expect([sim.cluster('m0').size, shareRight(sim)]).toEqual([1, 1])
  })
})

it('A fault is known after a thousand other steps, and at the very end of a run', async () => {
  await using sim = new Simulation({ seed: 1, members: 3, warm: true })
  for (let step = 0; step < 1001; step++) {
    await sim.run(1)
    sim.heal()
  }
  sim.partition(['m0'])
  await sim.run(1)
  sim.heal()
  sim.crash('m1')
  const { bands } = pictureOf(sim.history)
  expect(bands.map(({ kind, isOpen }) => [kind, isOpen])).toEqual([
    ['split', false],
    ['down', true],
  ])
})

it('Hosts with the same log share a row, and a rare line is drawn before one that repeats', async () => {
  const lineOf = (number) => (number < 10 ? 'the same' : number < 19 ? `listening on port ${number}` : 'a rare line')
  await using sim = new Simulation({
    seed: 1,
    members: 20,
    warm: true,
    service: ({ name, log }) => log(lineOf(Number(name.slice(1)))),
  })
  await sim.run(137)
  const svg = reportSvg(sim.history)
  expect(svg.match(/>(?:the same|a rare line)</g)).toEqual(['>the same<', '>a rare line<'])
  expect(svg).toContain('Logs and warnings (17 of 20 hosts)')
})

describe('A member that leaves', () => {
  it('is drawn as leaving for as long as it drains', async () => {
    await using sim = await drainingRun()
    const { events } = pictureOf(sim.history)
    const of = (kind) => events.filter((event) => event.kind === kind)
    expect(
      of(KIND.leaving)
        .map(({ observer, subject }) => `${observer} ${subject}`)
        .sort(),
    ).toEqual(['0 1', '2 1', '3 1', '4 1'])
    expect(of(KIND.left)[0].atMs - of(KIND.leaving)[0].atMs).toBeGreaterThan(2000)
    expect(sim.chart()).toMatch(/^m1 +█+░+▄?·+$[^]*^░ leaving/m)
    expect(reportSvg(sim.history)).toMatch(/<path class="leaving" d="M.*listed as leaving/)
  })

  it('makes only those lists wrong that still have it, once another has removed it', async () => {
    await using sim = await drainingRun()
    const views = new Views(pictureOf(sim.history))
    const wrong = new Set()
    for (views.moveTo(1000); views.nextMs < Infinity; views.moveTo(views.nextMs)) {
      for (const observer of [0, 2, 3, 4])
        if (views.isRight(observer, 1) === false) wrong.add(views.stateOf(observer, 1))
    }
    expect(wrong).toEqual(new Set([SEEN.alive]))
  })
})

it.each([15_000, 17_000, 20_000, 24_000])('No delay hides where the line of a crash at %i ms begins', async (atMs) => {
  await using sim = new Simulation({ seed: 1, members: 4, warm: true })
  sim.at(10_000, () => sim.partition(['m3']))
  sim.at(atMs, () => sim.crash('m3'))
  await sim.run(60_000)
  const svg = reportSvg(sim.history)
  const numbers = (pattern) => Array.from(svg.matchAll(pattern), (match) => match.slice(1).map(Number))
  const starts = numbers(/"truth down" d="M([\d.]+) ([\d.]+)H/g)
  const grounds = numbers(/"gone" d="M([\d.]+) ([\d.]+)h(\d+)v10/g)
  const isOnRow = ([, top], [, y]) => top <= y && y <= top + 10
  const pairs = grounds.flatMap((ground) => starts.filter((start) => isOnRow(ground, start)).map(([x]) => [ground, x]))
  expect(pairs).not.toEqual([])
  expect(pairs.filter(([[left, , wide], x]) => left < x + 10 && x < left + wide)).toEqual([])
})
