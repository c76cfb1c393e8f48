/** How a reader examines a moment of a report, in Chromium. */
import { mkdtempSync, rmSync } from 'node:fs'
import http from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { play, Simulation } from '../../../sim/index.ts'
import { KIND } from '../../../sim/report/events.ts'
import { pictureOf } from '../../../sim/report/picture.ts'
import { answersNode } from '../node/hosts.ts'
import { Chromium, LAPTOP, MODIFIERS } from './chromium.ts'
import { deployment } from './planted.ts'

// As the build does.
vi.mock('../../../sim/report/script.ts', async () => ({
  PAGE_SCRIPT: await (await import('../../../.ci/page-script.mjs')).pageScript(),
}))

answersNode()

const folder = mkdtempSync(join(tmpdir(), 'rollcall-report-'))
const [small, large, failed, other] = ['small', 'large', 'failed', 'other'].map((name) => join(folder, `${name}.html`))
let chromium: Chromium
let ofSmall, ofLarge

beforeAll(async () => {
  chromium = await Chromium.start()
  await using few = new Simulation({ seed: 1, members: 5 })
  few.at(10_000, () => few.crash('m3'))
  few.at(18_000, () => few.partition(['m0', 'm1']))
  few.at(48_000, () => few.heal())
  await few.run(60_000)
  await few.report(small)
  ofSmall = pictureOf(few.history)

  await using many = new Simulation({ seed: 2, members: 40, warm: true, checks: false })
  many.at(10_000, () => many.partition(many.hosts.slice(0, 8)))
  many.at(30_000, () => many.heal())
  many.at(40_000, () => (many.cut(['m10'], ['m11'], { both: true }), many.vanish('m20')))
  await many.runUntil(() => many.now > 50_000 && many.cluster('m10').member('m11').indirect === true, {
    withinMs: 400_000,
  })
  await many.run(10_000)
  await many.report(large)
  ofLarge = pictureOf(many.history)

  let played
  const steps = [
    { atMs: 40_000, do: 'cut', from: ['m1'], to: ['m2'] },
    { atMs: 40_500, do: 'call', host: 'm1', with: null },
    { atMs: 40_700, do: 'heal' },
  ] as const
  await play(
    { seed: 1, members: 3, steps },
    {
      service: ({ name, log }) => {
        log('listening')
        http.createServer((_, reply) => reply.writeHead(name === 'm2' ? 502 : 200).end()).listen(80)
      },
      call: async () => (await fetch('http://m2/hello')).status,
      finally: {
        never: () => {
          throw new Error('a reason\n'.repeat(30))
        },
      },
      onSimulation: (sim) => void (played ??= sim),
    },
  )
  await played.report(failed)
})

afterAll(async () => {
  await chromium[Symbol.asyncDispose]()
  rmSync(folder, { recursive: true })
})

const textsOf = (selector) =>
  chromium.evaluate<string[]>(
    `[...document.querySelectorAll('${selector}')].filter((one) => one.checkVisibility()).map((one) => one.textContent.replace(/\\s+/g, ' ').trim())`,
  )
const textOf = async (selector) => (await textsOf(selector)).join('\n')
const shownMs = () => chromium.evaluate<number>(`Number(document.querySelector('.plot').ariaValueNow)`)
const range = async () =>
  (await chromium.evaluate<string>(`document.querySelector('#range').textContent`))
    .match(/[\d.]+/g)
    .map((time) => 1000 * Number(time))
const focus = (selector) => chromium.evaluate(`document.querySelector('${selector}').focus()`)
const type = (key) => chromium.press(key, 0, key)
const right = (modifiers = 0) => chromium.press('ArrowRight', 39, undefined, modifiers)

/** The place of a time in the last row with this name. */
async function placeOf(name, ms) {
  const [fromMs, toMs] = await range()
  const { left, right, y } = await chromium.evaluate<Record<string, number>>(`{
    const label = [...document.querySelectorAll('.plot text.name')].filter((text) => text.textContent === '${name}')
      .findLast((text) => text.getBBox().y < document.querySelector('.plot .alive').getBBox().y + document.querySelector('.plot .alive').getBBox().height)
    label.scrollIntoView({ block: 'nearest' })
    const [{ top, height }, plot] = [label.getBoundingClientRect(), document.querySelector('.plot').getBoundingClientRect()]
    ;({ left: plot.left + Number(label.getAttribute('x')) + 7, right: plot.right, y: top + height / 2 })
  }`)
  return [left + ((ms - fromMs) / (toMs - fromMs)) * (right - left), y] as const
}

describe('The zoom', () => {
  it('takes a drag, and draws that period in detail', async () => {
    await chromium.open(small, LAPTOP)
    const [[from, y], [to]] = [await placeOf('m3', 10_000), await placeOf('m3', 13_000)]
    const suspicion = `document.querySelector('.plot .suspect').getBBox()`
    await chromium.drag(to, from, y)
    const [fromMs, toMs] = await range()
    expect([Math.round(fromMs / 200), Math.round(toMs / 200)]).toEqual([50, 65])
    // It lasts for a second, a third of the period.
    expect(await chromium.evaluate<number>(`${suspicion}.width`)).toBeGreaterThan(250)
    expect(await textsOf('.plot text')).toContain('11.5 s')
    expect(await textOf('.plot text')).not.toMatch(/split|ROLLCALL_REMOVED/)
    await chromium.clickOn('#zoom-reset')
    expect(await range()).toEqual([0, 60_000])
  })

  it('keeps the time under the pointer at a turn of the wheel with Ctrl, and leaves a plain turn to the page', async () => {
    await chromium.open(small, LAPTOP)
    const [x, y] = await placeOf('m3', 20_000)
    await chromium.wheel(x, y, -100, MODIFIERS.ctrl)
    const zoomed = await range()
    expect(zoomed[1] - zoomed[0]).toBeCloseTo(40_000, -1)
    expect(Math.abs((await placeOf('m3', 20_000))[0] - x)).toBeLessThan(1)
    await chromium.wheel(x, y, 100)
    expect(await range()).toEqual(zoomed)
  })

  it('takes keys, stops at its limits, and follows the time', async () => {
    await chromium.open(small, LAPTOP)
    await focus('.plot')
    const ms = await shownMs()
    for (let count = 0; count < 20; count++) await type('+')
    const [fromMs, toMs] = await range()
    expect(toMs - fromMs).toBeCloseTo(5, -0.5)
    expect(fromMs - 1 <= ms && ms <= toMs + 1).toBe(true)
    await type('-')
    await chromium.press('End', 35)
    expect(await range()).toEqual([59_990, 60_000])
    await type('0')
    await type('-')
    expect(await range()).toEqual([0, 60_000])
  })

  it("shows a delay only with its fault's start, and keeps the names of empty rows apart", async () => {
    await chromium.open(small, LAPTOP)
    expect(await textsOf('.plot .delay')).not.toEqual([])
    await chromium.clickOn('#findings [data-from="48000"]')
    expect(await textsOf('.plot .delay')).toEqual([])
    await chromium.clickOn('#findings [data-from="10000"]')
    const ys = await chromium.evaluate<number[]>(
      `[...document.querySelectorAll('.plot .name')].map((name) => name.getBBox().y)`,
    )
    expect(Math.min(...ys.slice(1).map((y, index) => y - ys[index]))).toBeGreaterThanOrEqual(14)
  })

  it('goes into compressed idle time, and gives it an axis', async () => {
    await using sim = new Simulation({ seed: 1, members: 3, warm: true })
    await sim.run(3170)
    sim.crash('m2')
    await sim.run(313_000)
    await sim.report(other)
    await chromium.open(other, LAPTOP)
    expect(await textOf('.plot text')).toMatch(/… \d+ s …/)
    const { x, y } = await chromium.evaluate<Record<string, number>>(
      `document.querySelector('.plot .cut').getBoundingClientRect().toJSON()`,
    )
    await chromium.drag(x - 15, x + 20, y + 30)
    const [fromMs, toMs] = await range()
    expect(toMs - fromMs).toBeGreaterThan(100_000)
    expect(await textsOf('.plot text')).toContain('150 s')
    expect(await textsOf('.plot .cut')).toEqual([])
  })
})

describe('A heal of 40 members', () => {
  it('has its length in a label and in the findings, where a click zooms in on it', async () => {
    await chromium.open(large, LAPTOP)
    const lastMs = ofLarge.events.findLast(({ kind }) => kind === KIND.join).atMs
    const took = `${Math.round(lastMs - 30_000)} ms`
    expect(await textsOf('.plot text')).toContain(`all lists agree ${took} after the heal`)
    expect(await textsOf('#findings button')).toContain(
      `30.000 s Healed (split m0 to m7 | m8 to m39). All lists agreed after ${took}.`,
    )
    await chromium.clickOn('#findings [data-from="30000"]')
    expect(await shownMs()).toBeCloseTo(lastMs, 2)
    const [fromMs, toMs] = await range()
    expect(toMs - fromMs).toBeLessThan(2 * (lastMs - 30_000))
    expect(await chromium.visibleText('#now')).toBe('The member lists are up to date. No fault is active.')
  })

  it('is a stop of the arrow key, and so are the faults after it', async () => {
    await chromium.open(large, LAPTOP)
    await focus('.plot')
    await chromium.press('Home', 36)
    const stops = new Map<number, string>()
    while (!stops.has(40_000) && stops.size < 100) {
      await right()
      stops.set(await shownMs(), await textOf('#now'))
    }
    expect(stops.get(Math.round(1000 * ofLarge.recoveries[0].toMs) / 1000)).toContain('up to date')
    expect(stops.get(30_000)).toMatch(/^67% .* No fault is active/)
    expect(stops.get(40_000)).toContain('Now: m20 vanished; cut m10 ↔ m11.')
  })
})

describe('A click', () => {
  it('on the stripe of a broken link explains that', async () => {
    await chromium.open(large, LAPTOP)
    const { atMs } = ofLarge.events.find(({ kind, observer }) => kind === KIND.indirect && observer === 10)
    await chromium.click(...(await placeOf('m11', atMs)))
    expect(await chromium.visibleText('#why')).toMatch(
      /^Why was m11 marked as indirect by m10\?.*Faults meanwhile: cut m10 ↔ m11\.$/,
    )
    expect(await textOf('#changes [aria-pressed=true]')).toContain('m11 marked as indirect by m10')
  })

  it('on a change moves the tooltip to its time, and names the first detector', async () => {
    await chromium.open(small, LAPTOP)
    const first = ofSmall.events.find(({ kind }) => kind === KIND.suspect)
    const [x, y] = await placeOf('m3', first.atMs)
    await chromium.click(x - 3, y)
    const time = ((await shownMs()) / 1000).toFixed(3)
    expect(await textOf('.tip')).toBe(`m3 at ${time} s: 2 of 2 list it, 1 as suspected`)
    await chromium.click(...(await placeOf('m3', 15_000)))
    expect(await textOf('#why')).toContain(
      `First detected by m${first.observer}, which suspected m3 at ${(first.atMs / 1000).toFixed(3)} s.`,
    )
  })

  it("on a warning's text goes to the warning's time", async () => {
    await chromium.open(small, LAPTOP)
    await chromium.clickOn('.plot text.warning')
    expect(await shownMs()).toBeCloseTo(ofSmall.said.find(({ host }) => host === 0).atMs, 2)
  })

  it.each([
    [1100, 700],
    [400, 700],
  ])('on a log line leaves the time in sight, at %i by %i', async (width, height) => {
    await chromium.open(large, { width, height, scheme: 'light' })
    await chromium.clickOn('#log-lines > :last-child')
    const time = `${(ofLarge.said.at(-1).atMs / 1000).toFixed(3)} s`
    expect(await chromium.visibleText('#time')).toBe(time)
    if (width > 1000) expect(await chromium.visibleText('aside h2')).toContain(time)
  })
})

it('Log lines are reached by keyboard, and the other keys go on working', async () => {
  await chromium.open(small, LAPTOP)
  await focus('#log-problems')
  await chromium.press('Tab', 9)
  for (const { atMs } of ofSmall.said.slice(0, 2)) {
    await chromium.press('ArrowDown', 40)
    expect(await shownMs()).toBeCloseTo(atMs, 2)
    expect(await chromium.visibleText('[aria-current=time]')).toContain('ROLLCALL_REMOVED')
  }
  await chromium.clickOn('#log-lines > *')
  const ms = await shownMs()
  await right(MODIFIERS.shift)
  expect(await shownMs()).toBeGreaterThan(ms)
  await chromium.press('Escape', 27)
  expect(await textsOf('.pinned')).toEqual([])
})

it('The matrix of 40 members has names, and explains a cell', async () => {
  await chromium.open(large, LAPTOP)
  const labels = await chromium.evaluate<string[]>(`{
    const labels = []
    CanvasRenderingContext2D.prototype.fillText = (text) => labels.push(text)
    dispatchEvent(new Event('resize'))
    labels
  }`)
  expect(new Set(labels).size).toBeGreaterThanOrEqual(20)
  const { left, top, width, height } = await chromium.evaluate<Record<string, number>>(
    `document.querySelector('#matrix').getBoundingClientRect().toJSON()`,
  )
  await chromium.click(left + width - 4, top + height * 0.11)
  const [, observer] = /^(m\d) (?:lists|suspects) m39, which is wrong$/.exec(await textOf('.tip'))
  expect(await textOf('#why h3')).toMatch(new RegExp(`^Why was m39 \\w+ by ${observer}\\?`))
})

it('The peak of the traffic is the same at any width, and no labels overlap', async () => {
  const peaks = new Set()
  for (const width of [1366, 760, 400]) {
    await chromium.open(small, { width, scheme: 'light' })
    peaks.add((await textsOf('.plot text')).at(-1))
    const overlaps = await chromium.evaluate(`{
      const boxes = [...document.querySelectorAll('.plot text')].map((text) => Object.assign(text.getBBox(), { words: text.textContent }))
      const meet = (a, b) => a.x < b.x + b.width && b.x < a.x + a.width && Math.abs(a.y - b.y) < 10
      boxes.flatMap((a, at) => boxes.slice(0, at).filter((b) => meet(a, b)).map((b) => [a.words, b.words]))
    }`)
    expect(overlaps).toEqual([])
  }
  expect([...peaks]).toEqual([expect.stringMatching(/^\d+\.\d$/)])
})

it('The labels and headings of a deployment are whole at 320 px', async () => {
  await using sim = await deployment()
  await sim.report(other)
  await chromium.open(other, { width: 320, scheme: 'light' })
  const labels = (await textsOf('.plot text:is(.label, .head)')).join(' ')
  expect(labels).toContain('split m0 and m2 | m1, m3 and m4, all reach m5')
  expect(labels).toContain('What the members see of one another')
  expect(labels).not.toContain('…')
  expect(await chromium.evaluate('document.documentElement.scrollWidth - innerWidth')).toBeLessThanOrEqual(0)
})

describe("A failure's report", () => {
  it('opens at the first failed request, and names the fault before it', async () => {
    await chromium.open(failed, LAPTOP)
    expect(Math.round((await shownMs()) / 100)).toBe(415)
    expect(await textOf('#now')).toBe('The last fault was from 40.000 s to 40.700 s: cut m1 → m2.')
  })

  it('has the times of its requests in seconds, and goes to one at a click', async () => {
    await chromium.open(failed, LAPTOP)
    expect(await textsOf('#failure summary')).toContain(
      'The requests around "cut m1 -> m2" at 40.000 s, and the last ones',
    )
    expect(await textsOf('#failure .lines > *')).toEqual([expect.stringMatching(/^40\.500 s m1: GET \S+ 502/)])
    await chromium.clickOn('#failure .lines > *')
    expect(await shownMs()).toBe(40_500)
  })

  it.each([1366, 400])('opens on its faults, which are on the first screen, %i px wide', async (width) => {
    await chromium.open(failed, { ...LAPTOP, width })
    const [fromMs, toMs] = await range()
    expect(fromMs).toBeLessThan(40_000)
    expect(toMs).toBeGreaterThan(41_500)
    expect(toMs - fromMs).toBeLessThan(5000)
    expect(
      await chromium.evaluate<number>(`document.querySelector('.plot .alive').getBoundingClientRect().bottom`),
    ).toBeLessThan(LAPTOP.height)
  })

  it('gives the outcome of a stall and of a request the time at which it was known', async () => {
    await chromium.open(failed, LAPTOP)
    expect(await textOf('#application')).toMatch(
      /41\.50\d s m1: TCP connect to m2:80 established after a stall of 1\.0 s/,
    )
    expect(await textOf('#asked')).toMatch(/^41\.5\d\d s m1: GET \S+ 502/)
    await chromium.clickOn('#log-lines > .warning')
    expect(await textOf('#asked')).toMatch(/^40\.500 s m1: GET \S+ no answer yet$/)
    await right()
    expect(await textOf('#application')).toMatch(/^40\.500 s m1: TCP connect to m2:80 stalls$/)
  })

  it('lists requests among the lines, where both filters find one that failed', async () => {
    await chromium.open(failed, LAPTOP)
    const request = expect.stringMatching(/^40\.500 s m1: request GET http:\/\/m2\/hello: 502 after/)
    expect(await textsOf('#log-lines > *')).toHaveLength(4)
    await chromium.clickOn('#log-problems')
    expect(await textsOf('#log-lines > *')).toEqual([request])
    await chromium.clickOn('#log-problems')
    await focus('#log-text')
    for (const key of '502') await type(key)
    expect(await textsOf('#log-lines > *')).toEqual([request])
  })
})

it("A failure's report opens after the request whose error a server has logged", async () => {
  let played
  const steps = [
    { atMs: 5000, do: 'pause', host: 'm1', forMs: 100 },
    { atMs: 5500, do: 'call', host: 'm0', with: null },
  ]
  await play(
    { seed: 1, members: 2, steps },
    {
      onSimulation: (sim) => void (played = sim),
      service: ({ log }) =>
        void http
          .createServer((_request, response) => {
            log('ERROR no stock')
            setTimeout(() => response.writeHead(500).end(), 700)
          })
          .listen(80),
      call: async () => (await fetch('http://m1/')).status,
      finally: { never: () => false },
    },
  )
  await played.report(other)
  await chromium.open(other, LAPTOP)
  expect([await textOf('#asked'), await textOf('#said')]).toEqual([
    expect.stringMatching(/GET \S+ 500/),
    expect.stringContaining('no stock'),
  ])
})

it.each([1366, 400])("Clearing the log's filter keeps the selected line in view, %i px wide", async (width) => {
  const service = ({ log }) => {
    let count = 0
    setInterval(() => log(++count === 300 ? 'needle' : `line ${count}`), 10)
  }
  await using sim = new Simulation({ seed: 1, members: 1, service })
  await sim.run(20_000)
  await sim.report(other)
  await chromium.open(other, { ...LAPTOP, width })
  await focus('#log-text')
  await type('d')
  await chromium.clickOn('#log-lines > :not([hidden])')
  await focus('#log-text')
  await chromium.press('Backspace', 8)
  expect(await textOf('#log-count')).toBe('1801 of 2000 shown')
  expect(await chromium.visibleText('#log-lines > [aria-current=time]')).toMatch(/needle$/)
})
