/** Steps through every change of generated runs in Chromium, and compares what the page says with the run's events. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { drawScenario, play } from '../../../sim/index.ts'
import { drawn, STEPS } from '../../../sim/report/drawing.ts'
import { pictureOf } from '../../../sim/report/picture.ts'
import { sampled } from '../../../sim/report/samples.ts'
import { IS_FULL } from '../../full.ts'
import { answersNode } from '../node/hosts.ts'
import { Chromium, LAPTOP } from './chromium.ts'
import { expectTrueOfWholeRun, generatedRun, Lists, namesIn, sidesOf } from './oracle.ts'
import { drainingRun, faultAfterRemoval, LATE_FAULTS } from './planted.ts'
import { expectTrueOfTasks, notingTasks, tenants, twoHolders } from './task-runs.ts'

// As the build does.
vi.mock('../../../sim/report/script.ts', async () => ({
  PAGE_SCRIPT: await (await import('../../../.ci/page-script.mjs')).pageScript(),
}))

answersNode()

const folder = mkdtempSync(join(tmpdir(), 'rollcall-report-'))
let chromium: Chromium

beforeAll(async () => void (chromium = await Chromium.start()))

afterAll(async () => {
  await chromium[Symbol.asyncDispose]()
  rmSync(folder, { recursive: true })
})

const VERBS = {
  listed: 'join',
  suspected: 'suspect',
  'marked alive': 'recover',
  'marked as left': 'left',
  'declared failed': 'failed',
  'marked as replaced': 'replaced',
  'marked as busy': 'busy',
  'no longer marked as busy': 'responsive',
  'marked as indirect': 'indirect',
  'no longer marked as indirect': 'direct',
  'marked as leaving': 'leaving',
}
const CHANGE = new RegExp(`^(?:([\\d.]+)–)?([\\d.]+) s (\\S+) (${Object.keys(VERBS).join('|')}) by (.+)$`)
const seconds = (ms) => (ms / 1000).toFixed(3)
const isChange = ({ kind }) => Object.values(VERBS).includes(kind)
const isDoubt = ({ kind }) => kind === 'suspect' || kind === 'failed'

/** Runs in the page. At each step it points at another row, and asks for the reason of the latest change. */
const WALK = `(rowYs) => {
  const $ = (selector) => document.querySelector(selector)
  const texts = (selector) => [...document.querySelectorAll(selector)].map((one) => one.textContent.replace(/\\s/g, ' '))
  const press = (key) => $('.plot').dispatchEvent(new KeyboardEvent('keydown', { key, shiftKey: true, bubbles: true }))
  const style = getComputedStyle(document.documentElement)
  const names = ['ink', 'gone', 'alive', 'suspect', 'busy', 'indirect', 'leaving', 'paper']
  const colours = new Map(names.map((name) => [style.getPropertyValue('--' + name), name]))
  if ($('#key') !== null) Object.assign($('#key'), { selectedIndex: 1 }).dispatchEvent(new Event('change'))
  let cells = []
  Object.assign(CanvasRenderingContext2D.prototype, {
    scale: () => (cells = []),
    fillRect(x, y, width) {
      const colour = colours.get(this.fillStyle)
      if (colour !== undefined) cells.push(width <= 4 ? '!' : ' ' + colour)
    },
  })
  const moments = []
  for (press('Home'); moments.at(-1)?.ms !== Number($('.plot').ariaValueNow); press('ArrowRight')) {
    const row = moments.length % rowYs.length
    const { left, top } = $('.plot').getBoundingClientRect()
    $('.plot').dispatchEvent(new PointerEvent('pointermove', { clientX: left + 200, clientY: top + rowYs[row] }))
    const [[heading], [now], [tip], changes] = ['aside h2', '#now', '.tip', '#changes button'].map(texts)
    $('#changes button')?.click()
    const [steps, verdicts] = ['#why li', '#why p'].map(texts)
    moments.push({ ms: Number($('.plot').ariaValueNow), application: texts('#application p'), heading, now, row, tip, changes, steps, verdicts, lists: $('#matrix').ariaLabel, cells: cells.join('').trim() })
  }
  return moments
}`

/** `truths` are the faults, where the test knows them. */
async function compare(sim, truths?) {
  const file = join(folder, 'report.html')
  await sim.report(file)
  await chromium.open(file, LAPTOP)
  await chromium.press('0', 48)
  const picture = pictureOf(sim.history)
  const hosts = picture.hosts.map(({ name }) => name)
  const width = await chromium.evaluate<number>(`document.querySelector('.plot').clientWidth`)
  const { rows } = drawn(picture, sampled(picture, picture.panels, STEPS), width)
  const rowYs = rows.map(({ y, height }) => y + height / 2)
  const moments = await chromium.evaluate<any>(`(${WALK})(${JSON.stringify(rowYs)})`)

  const findings = `[...document.querySelectorAll('#findings button')].map((one) => one.textContent.replace(/\\s/g, ' '))`
  expectTrueOfWholeRun(await chromium.evaluate(findings), sim)
  const lists = new Lists(sim)
  const visited = new Set(moments.map(({ ms }) => ms))
  expect(lists.future.filter(({ atMs }) => !visited.has(atMs))).toEqual([])
  for (const moment of moments) {
    lists.advance(moment.ms)
    const truth = truths?.findLast(({ fromMs }) => fromMs <= moment.ms)
    const verdicts = truth && lists.verdicts(hosts, truth)
    const [panel, members] = [picture.panels[rows[moment.row].panel], rows[moment.row].members]
    const named = (numbers) => numbers.map((host) => hosts[host])
    try {
      expect(moment.heading).toBe(`Who sees whom at ${seconds(moment.ms)} s`)
      compareChanges(moment, lists)
      compareMatrix(moment, lists, named(picture.panels.flat()), verdicts)
      compareMatrixText(moment, lists)
      compareTip(moment, lists, named(panel), named(members))
      compareFlags(moment, lists)
      compareExplanation(moment, lists, hosts, truth)
      if (truth !== undefined) compareFaults(moment, truth, verdicts)
    } catch (error) {
      error.message += `\nin ${JSON.stringify({ ...moment, cells: undefined, truth }, null, 1)}`
      throw error
    }
  }
  return moments
}

function compareChanges({ changes }, { past }) {
  const latest = past.findLast(isChange)
  expect(changes.length > 0).toBe(latest !== undefined)
  changes.forEach((text, index) => {
    const [, from, to, subject, verb, observers] = CHANGE.exec(text)
    if (index === 0) expect([to, subject, VERBS[verb]]).toEqual([seconds(latest.atMs), latest.subject, latest.kind])
    const same = past.filter((event) => event.subject === subject && event.kind === VERBS[verb])
    const within = same.filter(
      ({ atMs }) => Number(seconds(atMs)) >= Number(from ?? to) && Number(seconds(atMs)) <= Number(to),
    )
    const { names, count } = namesIn(observers)
    const real = new Set(within.map(({ observer }) => observer))
    expect(names.filter((name) => !real.has(name))).toEqual([])
    // An observer that repeats itself begins a new change, which may be within the same millisecond.
    const edges = new Set([from ?? to, to])
    const isShared = same.some(
      (event, at) =>
        edges.has(seconds(event.atMs)) &&
        same.some(
          (other, place) =>
            place !== at && other.observer === event.observer && Math.abs(other.atMs - event.atMs) < 10_000,
        ),
    )
    if (isShared) expect(count).toBeLessThanOrEqual(real.size)
    else expect(count).toBe(real.size)
  })
}

function compareMatrix({ cells }, lists, order, verdicts) {
  const wrong = new Set(verdicts?.filter(([, , isRight]) => !isRight).map(([one, other]) => `${one} ${other}`))
  const cell = (observer, subject) =>
    observer === subject ? 'ink' : lists.look(observer, subject) + (wrong.has(`${observer} ${subject}`) ? '!' : '')
  const expected = order
    .filter((name) => lists.lists.has(name))
    .flatMap((observer) => order.map((subject) => cell(observer, subject)))
  expect(verdicts === undefined ? cells.replaceAll('!', '') : cells).toBe(expected.join(' '))
}

function compareMatrixText({ lists: text }, { lists }) {
  const stated = [...text.matchAll(/Seen by (.+?): (.+?) alive(?:; (.+?) suspected)?\./g)]
  for (const [, observers, ...parts] of stated) {
    for (const observer of namesIn(observers).names) {
      const views = [[observer, { state: 'alive' }], ...lists.get(observer)]
      for (const [index, state] of ['alive', 'suspect'].entries()) {
        const real = views.filter(([, view]) => view.state === state).map(([name]) => name)
        const { names, count } = parts[index] === undefined ? { names: [], count: 0 } : namesIn(parts[index])
        expect([count, names.filter((name) => !real.includes(name))]).toEqual([real.length, []])
      }
    }
  }
  if (text.includes('Other lists')) return
  expect(stated.reduce((sum, [, observers]) => sum + namesIn(observers).count, 0)).toBe(lists.size)
}

function compareTip({ tip, ms }, { lists }, observers, members) {
  const views = observers
    .filter((name) => lists.has(name))
    .flatMap((observer) => members.filter((name) => name !== observer).map((name) => lists.get(observer).get(name)))
  const [, names, time, listed, all] = /^(.+) at (\S+) s: (\d+) of (\d+) /.exec(tip)
  const stated = (word) => Number(new RegExp(`(\\d+) as ${word}`).exec(tip)?.[1] ?? 0)
  expect([
    namesIn(names).count,
    time,
    Number(listed),
    Number(all),
    stated('suspected'),
    stated('indirect'),
    stated('leaving'),
  ]).toEqual([
    members.length,
    seconds(ms),
    views.filter(Boolean).length,
    views.length,
    views.filter((view) => view?.state === 'suspect').length,
    views.filter((view) => view?.state === 'alive' && view.indirect).length,
    views.filter((view) => view?.state === 'alive' && view.leaving).length,
  ])
}

function compareFlags({ now }, { lists }) {
  const flagged = (flag) =>
    [...lists].flatMap(([observer, list]) =>
      [...list].filter(([, view]) => view.state === 'alive' && view[flag]).map(([subject]) => [observer, subject]),
    )
  const links = flagged('indirect')
  const stated = /No direct link (.*?)\./.exec(now)?.[1]
  expect(stated !== undefined).toBe(links.length > 0)
  for (const name of stated?.match(/m\d+/g) ?? []) expect(links.flat()).toContain(name)
  const leaving = /Listed as leaving: (.*?)\./.exec(now)?.[1]
  expect(leaving === undefined ? 0 : namesIn(leaving).count).toBe(
    new Set(flagged('leaving').map(([, subject]) => subject)).size,
  )
}

function compareExplanation({ steps, verdicts }, { past }, hosts, truth) {
  const event = past.findLast(isChange)
  if (event === undefined) return
  const { subject } = event
  let actor = event.observer
  for (const step of steps) {
    const [, time, who, from] = /^(\S+) s: (\S+) (?:learned it from (\S+),)?/.exec(step)
    expect(who).toBe(actor)
    expect(past.some((one) => one.observer === who && one.subject === subject && seconds(one.atMs) === time)).toBe(true)
    actor = from ?? who
  }
  const [, detector, time] = /^First detected.* by (\S+), which \w+ \S+ at (\S+) s\.$/.exec(verdicts[0]) ?? []
  expect(detector !== undefined).toBe(isDoubt(event))
  const doubts = past.filter((one) => isDoubt(one) && one.subject === subject)
  if (detector !== undefined)
    expect(doubts.some((one) => one.observer === detector && seconds(one.atMs) === time)).toBe(true)
  if (truth === undefined || truth.fromMs > event.atMs) return
  const sides = sidesOf(hosts, truth)
  // Without a refutation or a split, the first detector is simply the first.
  const isPlain =
    new Set(sides.values()).size === 1 &&
    !past.some(
      (one) => one.subject === subject && ['join', 'recover'].includes(one.kind) && one.atMs >= doubts[0]?.atMs,
    )
  if (detector !== undefined && isPlain) expect([detector, time]).toEqual([doubts[0].observer, seconds(doubts[0].atMs)])
  expect(/had (?:crashed|vanished) at/.test(verdicts.at(-1))).toBe(truth.down.includes(subject))
  if (verdicts.at(-1).includes('the network was split')) expect(sides.get(subject)).not.toBe(sides.get(event.observer))
}

function compareFaults({ now }, { down, paused, group, cuts }, verdicts) {
  const right = verdicts.filter(([, , isRight]) => isRight).length
  expect(now).toMatch(
    right === verdicts.length
      ? /^The member lists are up to date/
      : new RegExp(`^${Math.floor((100 * right) / verdicts.length)}% of`),
  )
  const expected = [
    ...down.map((name) => `${name} (?:crashed|vanished)`),
    ...paused.map((name) => `${name} paused`),
    ...cuts.map(([from, to]) => `cut ${from} ↔ ${to}`),
    ...(group.length > 0 ? ['split m0'] : []),
  ]
  const [, labels, more = 0] = /Now: (.*?)(?: and (\d+) more)?\./.exec(now) ?? []
  expect(now.includes('No fault is active')).toBe(expected.length === 0)
  expect((labels?.split('; ').length ?? 0) + Number(more)).toBe(expected.length)
  for (const label of labels?.split('; ') ?? []) expect(label).toMatch(new RegExp(`^(?:${expected.join('|')})`))
}

const seeds = (count) => Array.from({ length: IS_FULL ? 8 * count : count }, (_, index) => index + 1)

it.each([...seeds(3).map((seed) => [5, 14, seed]), ...seeds(1).map((seed) => [40, 6, seed])])(
  'With %i members and %i commands, the page is right at every change (seed %i)',
  async (members, length, seed) => {
    const { sim, truths } = await generatedRun(seed, members, length)
    await using _ = sim
    await compare(sim, truths)
  },
)

it.each(seeds(2))('The page of a generated scenario is right at every change (seed %i)', async (seed) => {
  let played
  const scenario = drawScenario(seed, { membersAtLeast: 5, membersAtMost: 5, lengthAtMostMs: 40_000, namesakes: false })
  await play(scenario, { onSimulation: (sim) => void (played = sim) })
  await compare(played)
})

it.each(Object.entries(LATE_FAULTS))(
  'The page is right if a member that is already removed has %s',
  async (_, fault) => {
    await using sim = await faultAfterRemoval(['m0', 'm1'], fault)
    await compare(sim)
    const headings = `[...document.querySelectorAll('.plot .head')].map((one) => one.textContent).slice(0, 2)`
    expect(await chromium.evaluate(headings)).toEqual(['What m0 and m1 see', 'What m2 to m5 see'])
  },
)

it('The page is right at every change of a draining leave', async () => {
  await using sim = await drainingRun()
  const moments = await compare(sim)
  expect(moments.map(({ now }) => now)).toContainEqual(expect.stringContaining('Listed as leaving: m1.'))
})

const textsOf = (selector) =>
  chromium.evaluate<string[]>(
    `[...document.querySelectorAll('${selector}')].map((one) => one.textContent.replaceAll('\u00a0', ' '))`,
  )

it.each(seeds(3))('The page is right about tasks at every change (seed %i)', async (seed) => {
  const noted = notingTasks(tenants(7))
  const { sim, truths } = await generatedRun(seed, 5, 10, noted.service)
  await using _ = sim
  const moments = await compare(sim, truths)
  const faultsMs = sim.record.steps.filter((step) => !['heal', 'restart'].includes(step.do)).map(({ atMs }) => atMs)
  const times = await chromium.evaluate(
    `[...document.querySelectorAll('#tasks .lines p')].map((one) => one.dataset.ms)`,
  )
  const lines = (await textsOf('#tasks .lines p')).map((text, index) => [Number(times[index]), text])
  expectTrueOfTasks(lines, noted, sim.now, faultsMs)
  for (const { ms, application } of moments) {
    const [picked, loads] = application
    const runs = noted.at(ms)
    const hosts = runs.filter(({ key }) => key === 'tenant-0').map(({ host }) => host)
    const [, where] = /^The key "tenant-0" runs (?:nowhere|on (.+))$/.exec(picked)
    expect(where === undefined ? [] : namesIn(where).names, `at ${ms}`).toEqual(
      sim.hosts.filter((name) => hosts.includes(name)),
    )
    const counts = sim.hosts.map((name) => `${runs.filter(({ host }) => host === name).length} on ${name}`)
    const [stated, ...lapses] = loads.split('; at least one key runs ')
    expect(stated).toBe(
      `Tasks "relay" that run: ${counts.filter((text) => !text.startsWith('0')).join(', ') || 'none'}`,
    )
    for (const kind of lapses) expect(noted.keysThatRun(kind, ms), `at ${ms}`).not.toEqual([])
  }
  expect(moments.some(({ application }) => application[1].includes('at least one key'))).toBe(true)
})

it('The page is right about a lease with two holders', async () => {
  await using run = await twoHolders()
  const moments = await compare(run.sim)
  const [first, second, loss] = run.changes
  const duration = (ms) => `${(ms / 1000).toFixed(1)} s`
  expect((await textsOf('#findings span')).filter((line) => line.startsWith('Lease'))).toEqual([
    `Lease "billing" had no holder for the first ${duration(first.atMs)}. Then ${first.name} gained it. Two members held it at once on one occasion.`,
    `Lease "billing" had two holders for ${duration(loss.atMs - second.atMs)}. That was from when ${second.name} gained it while ${first.name} held it, ` +
      `until ${first.name} lost it at ${seconds(loss.atMs)} s (expired). ${first.name} was stalled, and had not noticed the end of its term.`,
  ])
  const texts = [
    ['Lease "billing" has had no holder yet'],
    [`${first.name} holds lease "billing"`],
    [`${first.name} has not noticed that it lost lease "billing"`, `${second.name} holds lease "billing"`],
    [`${second.name} holds lease "billing"`],
  ]
  const phases = moments.map(({ ms }) => run.changes.filter(({ atMs }) => atMs <= ms).length)
  expect(new Set(phases).size).toBe(texts.length)
  expect(moments.map(({ application }) => application.map((text) => text.replace(/, token \d+$/, '')))).toEqual(
    phases.map((phase) => texts[phase]),
  )
})
