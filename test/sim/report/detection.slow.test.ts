/** Compares the lines under "Detection and recovery" with the commands of a run and with the events that its members emitted. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { reportHtml } from '../../../sim/report/html.ts'
import { pictureOf } from '../../../sim/report/picture.ts'
import { Views } from '../../../sim/report/views.ts'
import { IS_FULL } from '../../full.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'
import { answersNode } from '../node/hosts.ts'
import { project } from '../node/projects.ts'
import { expectTrueOfWholeRun, generatedRun, Lists, namesIn, rounded, sidesOf } from './oracle.ts'
import { deployment, drainingRun, faultAfterRemoval, findingsOf, LATE_FAULTS, vacantLease } from './planted.ts'

answersNode()

const REASONS = ['left', 'failed', 'replaced']
const seconds = (ms) => (ms / 1000).toFixed(3)
const duration = (ms) => (ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`)
const isDoubt = ({ kind }) => kind === 'suspect' || kind === 'failed'
const titlesOf = (sim) => findingsOf(sim).map((line) => /^.*? s .*?(?=\. )/.exec(line)[0])
const lineOf = (sim, title) => findingsOf(sim).find((line) => line.includes(` s ${title}`))

/** Notes every removal through the public API. */
function observed(options) {
  const sim = new Simulation(options)
  const removals = []
  sim.on('leave', (observer, { name }, reason) => removals.push({ observer, name, reason, atMs: sim.now }))
  return Object.assign(sim, { removals })
}

/** The line names exactly these removals. */
function expectRemovals(line, removals) {
  const stated = line.split(/(?<=\.) /).flatMap((sentence) => {
    const [, observers, subjects, reason] =
      /^(.+) (?:declared|marked) (.+?) (?:as )?(left|failed|replaced)\.$/.exec(sentence) ?? []
    if (reason === undefined || /^No(?:body| )/.test(sentence)) return []
    return namesIn(observers).names.flatMap((who) => namesIn(subjects).names.map((whom) => `${who} ${reason} ${whom}`))
  })
  expect(new Set(stated), line).toEqual(new Set(removals.map((one) => `${one.observer} ${one.reason} ${one.name}`)))
  expect(/Nobody declared|No member was declared|led nobody/.test(line), line).toBe(
    removals.every((one) => one.reason !== 'failed'),
  )
}

function expectLeave(sim, name, fromMs, untilMs = Infinity) {
  const line = findingsOf(sim).find((one) => one.startsWith(`${seconds(fromMs)} s ${name} left.`))
  const own = sim.removals.filter((one) => one.name === name && one.atMs >= fromMs && one.atMs < untilMs)
  expectRemovals(line, own)
  expect(line).toContain(`All removals were done after ${duration(own.at(-1).atMs - fromMs)}.`)
  const ended = sim.record.entries.find((entry) => entry.do === 'ended' && entry.host === name && entry.atMs >= fromMs)
  expect(line).toContain(` after ${duration(ended.atMs - fromMs)}.`)
  return line
}

describe('A leave', () => {
  it('has a line in a deployment, as have the partition and the heal', async () => {
    await using sim = await deployment(observed({ seed: 73, members: 6 }))
    const split = 'split m0 and m2 | m1, m3 and m4, all reach m5'
    expect(titlesOf(sim)).toEqual([
      '10.000 s m1 left',
      '22.000 s Restarted (m1 left)',
      `30.000 s ${split}`,
      '60.000 s m2 left',
      `75.000 s Healed (${split})`,
    ])
    expectLeave(sim, 'm1', 10_000)
    expectLeave(sim, 'm2', 60_000)
    expectRemovals(
      lineOf(sim, split),
      sim.removals.filter(({ reason }) => reason === 'failed'),
    )

    // The lists differ from the first removal to the last.
    const views = new Views(pictureOf(sim.history))
    const own = sim.removals.filter(({ name }) => name === 'm2')
    const areRight = own.map(({ atMs }) => (views.moveTo(atMs), views.shareRight === 1))
    expect(areRight).toEqual([false, false, false, false, true])
  })

  it('inside a partition is dated from its start, and says who declared the member failed', async () => {
    await using sim = observed({ seed: 5, members: 6 })
    await sim.run(10_000)
    sim.partition(['m0', 'm2'])
    await sim.run(500)
    sim.leave('m2')
    await sim.run(20_000)
    sim.heal()
    await sim.run(9000)
    expect(expectLeave(sim, 'm2', 10_500)).toContain('m0 marked m2 as left. m1 and m3 to m5 declared m2 failed.')
    expectRemovals(
      lineOf(sim, 'split'),
      sim.removals.filter(({ reason }) => reason === 'failed'),
    )
    expect(titlesOf(sim)).toHaveLength(3)
  })

  it.each([
    ['a signal', { options: () => ({ leaveOn: ['SIGTERM'] }) }, (sim) => sim.signal('m1', 'SIGTERM')],
    ['the service', {}, (sim) => void sim.cluster('m1').leave()],
    ['a command on links without latency', { network: { latencyMs: 0 } }, (sim) => sim.leave('m1')],
  ])('that is begun by %s has one line', async (_, options, leave) => {
    await using sim = observed({ seed: 1, members: 4, warm: true, ...options })
    await sim.run(1370)
    leave(sim)
    await sim.run(9000)
    expectLeave(sim, 'm1', 1370)
    expect(titlesOf(sim)).toHaveLength(1)
  })

  it('that drains is dated from its start', async () => {
    await using sim = await drainingRun()
    expect(findingsOf(sim)).toEqual([expect.stringMatching(/^1\.470 s m1 left\. Its process ended after 3\.0 s\./)])
  })

  it.each([
    [() => {}, ['1.370 s m1 began to leave. Its process still ran when the run ended, 1.4 s later']],
    [(sim) => sim.crash('m1'), ['1.370 s m1 began to leave. Its process crashed after 500 ms', '1.870 s m1 crashed.']],
  ])('is not said to be done if it is not (%#)', async (interrupt, lines) => {
    const service = ({ cluster }) => void cluster.on('message', () => new Promise(() => {}))
    await using sim = new Simulation({ seed: 1, members: 3, warm: true, service })
    await sim.run(1270)
    sim.cluster('m0').send('m1', 'work')
    await sim.run(100)
    sim.leave('m1')
    await sim.run(500)
    interrupt(sim)
    await sim.run(lines.length === 1 ? 900 : 9000)
    expect(findingsOf(sim)).toEqual(lines.map((line) => expect.stringContaining(line)))
  })

  it('of a program that ignores the signal is only a request', async () => {
    const folder = project({ 'deaf.mjs': "process.on('SIGTERM', () => {}); setInterval(() => {}, 60_000)" })
    await using sim = new Simulation({ seed: 1, members: 1, program: () => ({ entry: `${folder}/deaf.mjs` }) })
    await sim.run(1370)
    sim.leave('m0')
    await sim.run(2000)
    expect(findingsOf(sim)).toEqual([
      '1.370 s m0 was told to leave. Its process still ran when the run ended, 2.0 s later.',
    ])
  })

  it('of each of 50 members in turn has a line, and so has each restart', async () => {
    await using sim = observed({ seed: 1, members: podNames(50), warm: true, options: ordinaryOptions, checks: false })
    for (const name of sim.hosts) {
      await sim.run(300)
      sim.leave(name)
      await sim.run(700)
      sim.restart(name)
    }
    await sim.run(300)
    expect(titlesOf(sim)).toEqual(
      sim.hosts.flatMap((name, index) => [
        `${seconds(1000 * index + 300)} s ${name} left`,
        `${seconds(1000 * index + 1000)} s Restarted (${name} left)`,
      ]),
    )
  })
})

describe.each([
  ['is over', 30_000],
  ['lasts at the end', 7000],
])('A fault that %s', (_, runMs) => {
  const length = runMs > 9000 ? 'It lasted 9.0 s.' : 'It lasted until the run ended, 7.0 s later.'

  it.each([
    ['m4 paused', 5, true, (sim) => sim.pause('m4', 9000)],
    ['m4 paused', 5, true, (sim) => (sim.signal('m4', 'SIGSTOP'), sim.at(19_000, () => sim.signal('m4', 'SIGCONT')))],
    ['m4 disconnected', 5, true, (sim) => sim.disconnect('m4', 9000)],
    ['cut m0 → m1', 2, true, (sim) => (sim.cut(['m0'], ['m1']), sim.at(19_000, () => sim.heal()))],
    ['cut m3 ↔ m9', 40, false, (sim) => (sim.cut(['m3'], ['m9'], { both: true }), sim.at(19_000, () => sim.heal()))],
    ['m4 disk full', 5, false, (sim) => sim.fillDisk('m4', 9000)],
  ])('says who declared whom failed: %s of %i (%#)', async (title, members, hasRemovals, begin) => {
    await using sim = observed({ seed: 5, members, warm: true })
    await sim.run(10_000)
    begin(sim)
    await sim.run(runMs)
    expect(lineOf(sim, title)).toContain(`10.000 s ${title}. ${length}`)
    expect(sim.removals.length > 0).toBe(hasRemovals)
    expectRemovals(lineOf(sim, title), sim.removals)
  })
})

it('A pause is not blamed for the removals of a later pause or crash', async () => {
  await using sim = observed({ seed: 5, members: 5, warm: true })
  for (const fault of [() => sim.pause('m4', 100), () => sim.pause('m4', 9000), () => {}, () => sim.crash('m4')]) {
    await sim.run(5000)
    fault()
  }
  await sim.run(9000)
  const [short, long, , crash] = findingsOf(sim)
  expectRemovals(short, [])
  expect(short).toContain('This led nobody to declare m4 failed.')
  expectRemovals(
    long,
    sim.removals.filter(({ atMs }) => atMs < 20_000),
  )
  expectRemovals(
    crash,
    sim.removals.filter(({ atMs }) => atMs > 20_000),
  )
})

it('A fault beside another says so, and is not blamed for a member that has crashed', async () => {
  await using sim = observed({ seed: 5, members: 5, warm: true })
  sim.network({ latencyMs: 3 })
  await sim.run(1370)
  sim.crash('m3')
  await sim.run(9000)
  expect(lineOf(sim, 'every link')).toContain('No running member was declared failed.')
  sim.pause('m4', 9000)
  await sim.run(9000)
  expect(lineOf(sim, 'every link')).toMatch(/m0 to m2 declared m4 failed\..* Other faults were active too\.$/)
})

it('A restart of a running member says who replaced it, and an added member when it was listed', async () => {
  await using sim = observed({ seed: 1, members: 4, warm: true })
  await sim.run(1370)
  sim.restart('m1')
  await sim.run(5000)
  sim.partition(['m0'])
  await sim.run(10)
  sim.heal()
  sim.add('late')
  await sim.run(5000)
  expectRemovals(lineOf(sim, 'm1 restarted'), sim.removals)
  expect(lineOf(sim, 'Added (late)')).toMatch(/All lists agreed after/)
  expect(titlesOf(sim)).toContain('6.370 s split m0 | m1 to m3')
})

it.each([
  [
    'is behind NAT',
    0,
    (sim) => (sim.addresses('m1', ['172.17.0.2']), sim.translate('m1', '198.18.0.2', { 7390: 7390 })),
  ],
  ['has changed its address', 1370, (sim) => sim.addresses('m1', ['100.64.0.7'])],
])('A member that %s is followed like any other', async (_, atMs, move) => {
  const options = (name) => (name === 'm1' && atMs === 0 ? { advertise: { host: '198.18.0.2' } } : {})
  await using sim = observed({ seed: 1, members: 4, options })
  if (atMs > 0) await sim.run(atMs)
  move(sim)
  await sim.run(30_000 - atMs)
  sim.crash('m1')
  await sim.run(20_000)
  const removals = sim.removals.filter((one) => one.atMs > 30_000)
  expect(removals).toHaveLength(3)
  expectRemovals(lineOf(sim, 'm1 crashed'), removals)
})

describe.each([
  [['m0', 'm1'], 'm2 to m5'],
  [['m1'], 'm0 and m2 to m5'],
])('A member of the side %j, which the others have removed,', (side, others) => {
  it.each(Object.entries(LATE_FAULTS))('is said to have been declared failed when it has %s', async (title, fault) => {
    await using sim = await faultAfterRemoval(side, fault)
    const line = lineOf(sim, `m1 ${title}`)
    expect(line).toContain(`${others} had already declared m1 failed, first m`)
    expect(line.includes('So they did not see the leave.')).toBe(title === 'left')
    expect(line).not.toMatch(/Nobody|No member/)
    expectTrueOfWholeRun(findingsOf(sim), sim)
  })
})

it('A host that vanishes has a line that says who declared it failed first', async () => {
  await using sim = observed({ seed: 1, members: 6, warm: true })
  await sim.run(1370)
  sim.vanish('m0')
  await sim.run(20_000)
  const [{ observer, atMs }] = sim.removals
  expect(lineOf(sim, 'm0 vanished')).toContain(
    `m1 to m5 declared m0 failed. Of these, ${observer} was first: it declared m0 failed after ${duration(atMs - 1370)}.`,
  )
})

it("Each time without a lease's holder has a line", async () => {
  const { sim, first, second, firstMs, lostMs, gainedMs } = await vacantLease()
  await using _ = sim
  const lines = findingsOf(sim).filter((line) => line.includes('Lease'))
  expect(lines.map((line) => line.replaceAll('&#34;', '"').replace(/ \(.*\)/, ''))).toEqual([
    `0.000 s Lease "billing" had no holder for the first ${duration(firstMs)}. Then ${first} gained it. No two members ever held it at once.`,
    `${seconds(lostMs)} s Lease "billing" had no holder for ${duration(gainedMs - lostMs)}. That was from when ${first} lost it until ${second} gained it at ${seconds(gainedMs)} s.`,
    `${seconds(gainedMs + 1370)} s Lease "billing" had no holder for 2.0 s. That was from when ${second} lost it until the run ended.`,
  ])
})

it('A host that is down from the beginning has a line', async () => {
  await using sim = new Simulation({ seed: 1, members: 3 })
  sim.crash('m1')
  expect(() => sim.chart()).toThrow('the members start with the first run')
  await sim.run(1370)
  expect(findingsOf(sim)).toEqual(['0.000 s m1 crashed. No member listed m1.'])
})

it("A host's name stays text", async () => {
  await using sim = new Simulation({ seed: 1, members: ['<img/src=x>', 'a&b', 'c'], warm: true })
  await sim.run(1370)
  sim.leave('<img/src=x>')
  sim.pause('a&b', 9000)
  await sim.run(20_000)
  expect(findingsOf(sim).join()).toContain('&#60;img/src=x&#62; left')
  expect(reportHtml(sim.history)).not.toContain('<img')
})

function compareDelays(findings, sim, truths) {
  const { hosts } = sim
  const events = new Lists(sim).future.toReversed()
  const times = [...new Set([...events.map(({ atMs }) => atMs), ...truths.map(({ fromMs }) => fromMs)])].sort(
    (one, other) => one - other,
  )
  const truthAt = (ms) => truths.findLast(({ fromMs }) => fromMs <= ms)
  /** The first time from then on at which the condition holds. */
  const when = (fromMs, holds) => {
    const lists = new Lists(sim)
    return times.find((ms) => ms >= fromMs && holds(lists.advance(ms), ms))
  }
  // Only the end of a pause may have no line.
  const changes = truths.filter((truth, index) => index > 0 && truths[index - 1].paused.length === 0)
  expect(changes.filter(({ fromMs }) => !findings.some((line) => line.startsWith(`${seconds(fromMs)} s `)))).toEqual([])
  for (const finding of findings) {
    const truth = truths.find(({ fromMs }) => finding.startsWith(`${seconds(fromMs)} s `))
    const { fromMs } = truth
    const sides = sidesOf(hosts, truth)
    const [, ended] = /^\S+ s (m\d+) (?:crashed|vanished)\./.exec(finding) ?? []
    const before = sidesOf(hosts, truths[truths.indexOf(truth) - 1])
    const isLost = (observer, subject) =>
      ended === undefined
        ? sides.has(subject) &&
          sides.get(observer) !== sides.get(subject) &&
          before.get(observer) === before.get(subject)
        : subject === ended
    if (finding.includes('First detected')) {
      const first = events.find((one) => one.atMs > fromMs && isDoubt(one) && isLost(one.observer, one.subject))
      expect(finding).toMatch(
        new RegExp(`by ${first.observer}, which \\w+ ${first.subject} after ${duration(first.atMs - fromMs)}`),
      )
    }
    if (finding.includes('All removals')) {
      // Each list is done with its first removal, since it may get a new instance in the same instant.
      const listed = [...new Lists(sim).advance(fromMs).lists].flatMap(([observer, list]) =>
        [...list.keys()].filter((subject) => isLost(observer, subject)).map((subject) => [observer, subject]),
      )
      const dropsMs = listed.map(([observer, subject]) => {
        const drops = (one) => one.kind === 'end' || (one.subject === subject && REASONS.includes(one.kind))
        return events.find((one) => one.atMs > fromMs && one.observer === observer && drops(one)).atMs
      })
      const goneMs = Math.max(...dropsMs)
      expect(finding).toContain(`were done after ${duration(goneMs - fromMs)}.`)
    }
    if (/agreed|as correct|still wrong|already correct/.test(finding)) {
      const rightMs = when(fromMs, (lists, ms) => lists.verdicts(hosts, truthAt(ms)).every(([, , isRight]) => isRight))
      if (finding.includes('still wrong'))
        expect(rightMs ?? Infinity).toBeGreaterThanOrEqual(
          truths.find((one) => one.fromMs > fromMs)?.fromMs ?? rounded(sim.now),
        )
      else if (finding.includes('already correct')) expect(rightMs).toBe(fromMs)
      else expect(finding).toMatch(new RegExp(`[aA]fter ${duration(rightMs - fromMs)}`))
    }
  }
}

it.each(Array.from({ length: IS_FULL ? 60 : 12 }, (_, index) => [index < 11 ? 5 : 16, index + 1]))(
  'With %i members, each generated command has a line with the right delays (seed %i)',
  async (members, seed) => {
    const { sim, truths } = await generatedRun(seed, members, 14)
    await using _ = sim
    compareDelays(findingsOf(sim), sim, truths)
    expectTrueOfWholeRun(findingsOf(sim), sim)
  },
)
