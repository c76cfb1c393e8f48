/** The report of a run as people see it: in Debian's Chromium, which `.ci/run release` installs. */
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { Chromium, LAPTOP, type Look } from './chromium.ts'
import { failureOf, pausedHolder, vacantLease } from './planted.ts'

// As the build does.
vi.mock('../../../sim/report/script.ts', async () => ({ PAGE_SCRIPT: await (await import('../../../.ci/page-script.mjs')).pageScript() }))

const LOOKS: readonly Look[] = ([1280, 760, 400] as const).flatMap((width) => (['light', 'dark'] as const).map((scheme) => ({ width, scheme })))

const folder = mkdtempSync(join(tmpdir(), 'rollcall-report-'))
const file = join(folder, 'report.html')
let chromium: Chromium

beforeAll(async () => {
  chromium = await Chromium.start()
  await using sim = new Simulation({ seed: 7, members: 8 })
  await sim.run(5000)
  sim.crash('m3')
  await sim.run(20_000)
  await sim.report(file)
}, 60_000)

afterAll(async () => {
  await chromium[Symbol.asyncDispose]()
  rmSync(folder, { recursive: true })
})

async function show(sim: Pick<Simulation, 'report'>, look: Look = LAPTOP): Promise<void> {
  const shown = join(folder, 'shown.html')
  await sim.report(shown)
  await chromium.open(shown, look)
}

const shownMs = (): Promise<number> => chromium.evaluate(`Number(document.querySelector('.plot').ariaValueNow)`)
const isPinned = (): Promise<boolean> => chromium.evaluate(`document.querySelector('.pinned') !== null`)

describe('In a browser, a report', { timeout: 60_000 }, () => {
  it('names the broken links of a partial partition, and fills their cells in the matrix', async () => {
    await using sim = new Simulation({ seed: 7, members: 4, warm: true })
    await sim.run(1370)
    sim.cut(['m0'], ['m1'])
    await sim.run(41_300)
    const marked = join(folder, 'marked.html')
    await sim.report(marked)
    await using browser = await Chromium.start()
    await browser.open(marked, { width: 1280, scheme: 'light' })
    await browser.evaluate(`document.querySelector('.plot').focus()`)
    const look = () => browser.evaluate(`(() => {
      const matrix = document.querySelector('#matrix')
      const hex = (bytes) => [...bytes].map((byte) => byte.toString(16).padStart(2, '0')).join('')
      const fill = getComputedStyle(document.documentElement).getPropertyValue('--indirect').slice(1)
      const isFilled = hex(matrix.getContext('2d').getImageData(0, 0, matrix.width, matrix.height).data).includes(fill + 'ff')
      return { isFilled, now: document.querySelector('#now').textContent }
    })()`)
    await browser.press('End', 35)
    expect(await look()).toEqual({ isFilled: true, now: expect.stringContaining('No direct link from m0 to m1; from m1 to m0.') })
    await browser.press('Home', 36)
    expect(await look()).toEqual({ isFilled: false, now: expect.not.stringContaining('No direct link') })
  })

  it.each([1280, 400])('labels every row and column of the matrix with the end of its name, %i px wide', async (width) => {
    const members = ['price-1', 'price-2', 'stock-1', 'stock-2', 'storefront-7d9f8b6c5-x2k4p', 'storefront-7d9f8b6c5-q8z7w']
    await using sim = new Simulation({ seed: 7, members, warm: true })
    await sim.run(1370)
    const named = join(folder, 'named.html')
    await sim.report(named)
    await using browser = await Chromium.start()
    await browser.open(named, { width, scheme: 'light' })
    const labels = await browser.evaluate<string[]>(`(() => {
      const labels = []
      CanvasRenderingContext2D.prototype.fillText = (text) => labels.push(text)
      dispatchEvent(new Event('resize'))
      return labels
    })()`)
    const shown = [...members.slice(0, 4), 'storefro…-x2k4p', 'storefro…-q8z7w']
    expect(labels).toEqual(shown.flatMap((label) => [label, label]))
  })

  it.each(LOOKS)('is drawn $width px wide in $scheme, all of it fits, and nothing else is asked for', async (look) => {
    await chromium.open(file, look)
    const seen = await chromium.evaluate(`({
      plots: [...document.querySelectorAll('.plot')].filter((plot) => plot.offsetWidth > 0).length,
      overflow: document.documentElement.scrollWidth - innerWidth,
      now: document.querySelector('#now').textContent,
    })`)
    expect(seen).toEqual({ plots: 1, overflow: expect.any(Number), now: expect.stringContaining('m3') })
    expect((seen as { overflow: number }).overflow).toBeLessThanOrEqual(0)
    expect([...new Set(chromium.requests)]).toEqual([pathToFileURL(file).href])
  })

  it.each(['light', 'dark'] as const)('has text with a contrast of at least 4.5 to 1, and fills of 2 to 1, in %s', async (scheme) => {
    await chromium.open(file, { width: 1280, scheme })
    const contrasts = await chromium.evaluate<Record<string, number>>(`(() => {
      const style = getComputedStyle(document.documentElement)
      const light = (name) => {
        const parts = style.getPropertyValue(name).trim().match(/[0-9a-f]{2}/g).map((part) => parseInt(part, 16) / 255)
        const [red, green, blue] = parts.map((part) => (part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4))
        return 0.2126 * red + 0.7152 * green + 0.0722 * blue + 0.05
      }
      const contrast = (one, other) => Math.max(light(one) / light(other), light(other) / light(one))
      const fills = [['--alive', '--suspect'], ['--alive', '--indirect'], ['--alive', '--leaving'], ['--alive', '--gone'], ['--suspect', '--gone']].map(([one, other]) => [one + ' beside ' + other, 2.3 * contrast(one, other)])
      return Object.fromEntries([...fills, ...['--ink', '--soft', '--alarm', '--caution'].flatMap((text) => ['--paper', '--gone'].map((ground) => [text + ' on ' + ground, contrast(text, ground)]))])
    })()`)
    expect(Object.entries(contrasts).filter(([, contrast]) => contrast < 4.5)).toEqual([])
  })

  it('names the failure and the holder of a lease, and does not praise the member lists beside them', async () => {
    const { sim, second } = await pausedHolder()
    await using _ = sim
    const failed = join(folder, 'failed.html')
    await sim.report(failed)
    await chromium.open(failed, { width: 1280, scheme: 'light' })
    const aside = await chromium.evaluate<string>(`document.querySelector('aside').innerText`)
    expect(aside).toMatch(new RegExp(`^Failed: the invariant "the holder stays" did not hold.*${second} holds lease "billing"`, 's'))
    expect(aside).not.toMatch(/correct|up to date/)
  })

  it('shows the moment under the pointer, stays at one that was clicked, and lets go at Esc', async () => {
    await chromium.open(file, { width: 1280, scheme: 'light' })
    const time = (): Promise<string> => chromium.evaluate(`document.querySelector('aside h2').textContent`)
    const [left, top, width] = await chromium.evaluate<[number, number, number]>(`(() => {
      const plot = document.querySelector('.plot').getBoundingClientRect()
      return [plot.left, plot.top, plot.width]
    })()`)
    await chromium.move(left + width - 1, top + 5)
    expect(await time()).toMatch(/2[45]\.\d/)
    await chromium.click(left + width / 2, top + 5)
    const clicked = await time()
    expect(clicked).toMatch(/1[12]\.\d/)
    await chromium.move(left + width - 1, top + 5)
    expect(await time()).toBe(clicked)
    await chromium.press('Escape', 27)
    await chromium.move(left + width - 2, top + 5)
    expect(await time()).not.toBe(clicked)
  })

  it('tells at a click why a member was given up, back to who found out by itself', async () => {
    await chromium.open(file, { width: 1280, scheme: 'light' })
    const [x, y] = await chromium.evaluate<[number, number]>(`(() => {
      const name = [...document.querySelectorAll('.plot text')].find((text) => text.textContent === 'm3').getBoundingClientRect()
      const plot = document.querySelector('.plot').getBoundingClientRect()
      return [plot.left + plot.width * 0.6, name.top + name.height / 2]
    })()`)
    await chromium.click(x, y)
    const why = await chromium.evaluate<string>(`document.querySelector('#why').textContent`)
    expect(why).toMatch(/^Why was m3 declared failed by m\d\?/)
    expect(why).toMatch(/(?:had probed m3 itself and got no answer in time|sent to m3, whose machine replied with ICMP port unreachable)\.First detected by m\d, which suspected m3 at [\d.]+\ss\.In fact, m3 had crashed at 5\.000\ss\.$/)
  })

  it('can be read by keyboard: arrows go from change to change, and Enter on a change tells why', async () => {
    await chromium.open(file, { width: 1280, scheme: 'light' })
    await chromium.evaluate(`document.querySelector('.plot').focus()`)
    const time = (): Promise<string> => chromium.evaluate(`document.querySelector('aside h2').textContent`)
    await chromium.press('End', 35)
    expect(await time()).toMatch(/25\.0/)
    await chromium.press('ArrowLeft', 37)
    expect(await time()).not.toMatch(/25\.0/)
    await chromium.press('Tab', 9)
    await chromium.press('Enter', 13, '\r')
    expect(await chromium.evaluate(`document.querySelector('#why').textContent`)).toMatch(/^Why was m3 declared failed/)
    expect(await chromium.evaluate(`document.activeElement.getAttribute('aria-pressed')`)).toBe('true')
  })

  it('keeps its labels apart, with many gaps and calls, and "FAILED" clear of the edge', async () => {
    await using sim = new Simulation({ seed: 1, members: 4, warm: true, service: ({ cluster }) => {
      const topic = cluster.topic('prices')
      topic.subscribe(() => {})
      return topic
    } })
    for (const name of ['m1', 'm2', 'm3']) {
      await sim.run(1370)
      sim.partition([name])
      await sim.call('m0', (topic) => void topic.publish('WARM'))
      await sim.run(9100)
      sim.heal()
    }
    await sim.run(2000)
    sim.always('never', () => false)
    await failureOf(sim)
    const crowded = join(folder, 'crowded.html')
    await sim.report(crowded)
    for (const width of [1280, 760, 400]) {
      await chromium.open(crowded, { width, scheme: 'light' })
      const seen = await chromium.evaluate(`(() => {
        const plot = [...document.querySelectorAll('.plot')].find((one) => one.offsetWidth > 0)
        const labels = [...plot.querySelectorAll('text')].map((text) => ({ words: text.textContent, box: text.getBBox() }))
        // A box includes a little of the space between lines.
        const meet = (a, b) => a.x < b.x + b.width && b.x < a.x + a.width && Math.abs(a.y - b.y) < 10
        const { box } = labels.find(({ words }) => words === 'FAILED')
        return {
          overlaps: labels.flatMap((a, at) => labels.slice(0, at).filter((b) => meet(a.box, b.box)).map((b) => [a.words, b.words])),
          hasGaps: labels.some(({ words }) => words.startsWith('gap in topic')),
          isClear: box.x + box.width < plot.querySelector('svg').viewBox.baseVal.width - 3,
        }
      })()`)
      expect(seen, `${width} px`).toEqual({ overlaps: [], hasGaps: true, isClear: true })
    }
  })

  it.each(LOOKS)('shows log lines as text, and filters them, $width px wide in $scheme', async (look) => {
    const markup = '</pre></script><script>throw 1</script><img src=x><!--'
    await using sim = new Simulation({
      seed: 1,
      members: 2,
      service: ({ name, log }) => {
        log(JSON.stringify({ level: 50, order: `order-of-${name}`, markup, padding: 'x'.repeat(2000), msg: 'no owner' }))
        log(JSON.stringify({ level: 'warn', message: 'slow' }))
        log(markup)
      },
    })
    await sim.run(1000)
    const logs = join(folder, 'logs.html')
    await sim.report(logs)
    await chromium.open(logs, look)
    const rows = `[...document.querySelector('#log-lines').children].filter((row) => row.offsetHeight > 0)`
    const shown = () => chromium.evaluate<string[]>(`${rows}.map((row) => row.innerText.replace(/^.*? s  /, '').trim()).sort()`)
    const focus = (selector: string) => chromium.evaluate(`document.querySelector('${selector}').focus()`)
    expect(await shown()).toHaveLength(6)
    expect(await chromium.evaluate(`new Set(${rows}.map((row) => getComputedStyle(row).color)).size`)).toBe(3)

    const withFields = expect.stringMatching(/^m1: ERROR no owner \{"order":"order-of-m1","markup":"<\/pre>.{1,100}$/)
    await focus('#log-host')
    await chromium.press('End', 35)
    expect(await shown()).toEqual([`m1: ${markup}`, withFields, 'm1: WARN slow'])
    await focus('#log-problems')
    await chromium.press(' ', 32, ' ')
    expect(await shown()).toEqual([withFields, 'm1: WARN slow'])
    await focus('#log-text')
    for (const key of 'ORDER') await chromium.press(key, key.charCodeAt(0), key)
    expect(await shown()).toEqual([withFields])
    await focus('#log-lines > :not([hidden]) summary')
    await chromium.press('Enter', 13, '\r')
    expect(await shown()).toEqual([expect.stringContaining(`"order":"order-of-m1","markup":"${markup}"`)])

    expect(await chromium.evaluate('[document.images.length, document.scripts.length]')).toEqual([0, 1])
    expect(await chromium.evaluate('document.documentElement.scrollWidth - innerWidth')).toBeLessThanOrEqual(0)
  })

  it('starts at the end of a long log, and shows the rest on demand', async () => {
    await using sim = new Simulation({
      seed: 1,
      members: 1,
      service: ({ log }) => {
        for (let line = 1; line <= 1200; line++) log(`line ${line}`)
      },
    })
    await sim.run(1000)
    const flood = join(folder, 'flood.html')
    await sim.report(flood)
    await chromium.open(flood, { width: 1280, scheme: 'light' })
    const first = () => chromium.evaluate(`document.querySelector('#log-lines > :not([hidden])').textContent`)
    expect(await first()).toMatch(/line 201$/)
    await chromium.evaluate(`document.querySelector('#log-all').click()`)
    expect(await first()).toMatch(/line 1$/)
  })

  describe.each([375, 600, 900, 1000])('%i px wide, while scrolled,', (width) => {
    async function showFlood(): Promise<void> {
      const service = ({ log }) => { for (let line = 1; line <= 300; line++) log(`line ${line}`) }
      await using sim = new Simulation({ seed: 1, members: 6, warm: true, service })
      sim.at(1370, () => sim.crash('m3'))
      await sim.run(9000)
      await show(sim, { width, height: 400, scheme: 'light' })
    }

    it('keeps the toolbar above the side panel', async () => {
      await showFlood()
      for (const scroll of [`scrollBy(0, document.querySelector('#matrix').getBoundingClientRect().top + 20)`, 'scrollBy(0, 1e6)']) {
        await chromium.evaluate(scroll)
        expect([await chromium.visibleText('#time'), await chromium.visibleText('#zoom-reset')]).toEqual([expect.stringMatching(/ s$/), 'Whole run'])
      }
    })

    it("keeps the reader's place and focus when it shows earlier lines", async () => {
      await showFlood()
      await chromium.evaluate(`{
        window.line = document.querySelector('#log-lines > :not([hidden])')
        line.parentNode.scrollTop = 7
        scrollBy(0, document.querySelector('#log-all').getBoundingClientRect().top - 150)
      }`)
      const top = () => chromium.evaluate<number>('line.getBoundingClientRect().top')
      const before = await top()
      await chromium.clickOn('#log-all')
      expect(Math.abs((await top()) - before)).toBeLessThan(2)
      expect(await chromium.evaluate('[line.previousElementSibling.hidden, document.activeElement.id]')).toEqual([false, 'log-lines'])
    })
  })

  it("goes to the time of a lease's event, and says that the lease has no holder", async () => {
    const { sim, lostMs } = await vacantLease()
    await using _ = sim
    await show(sim)
    await chromium.clickOn('#events summary')
    const loss = await chromium.evaluate<number>(`[...document.querySelectorAll('#events p')].findIndex((line) => /loses lease.*no holder for/.test(line.textContent))`)
    await chromium.clickOn(`#events p:nth-child(${loss + 1})`)
    expect(await shownMs()).toBeCloseTo(lostMs, 2)
    expect(await chromium.evaluate(`document.querySelector('#application').textContent`)).toContain('Lease "billing" has had no holder since')
  })

  it.each([
    '<script>console.error("planted")</script>', '<script>Promise.reject("planted")</script>', '<script>class { planted</script>', '<script src="planted.js"></script>',
  ])('fails its test with %s', async (markup) => {
    const broken = join(folder, 'broken.html')
    writeFileSync(broken, readFileSync(file, 'utf8').replace('<header>', `${markup}<header>`))
    await expect(chromium.open(broken, LAPTOP)).rejects.toThrow('console has errors')
  })

  it.each([1366, 1000, 400])('explains a click without scrolling or covering it, below a long failure, %i px wide', async (width) => {
    const members = ['x2k4p', 'q8z7w', 'b5n6m'].map((suffix) => `storefront-7d9f8b6c5-${suffix}`)
    await using sim = new Simulation({ seed: 1, members, service: ({ log }) => void log('a long line '.repeat(30)) })
    await sim.run(3170)
    sim.vanish(members[2])
    await sim.run(21_300)
    sim.always('never', () => {
      throw new Error('a reason\n'.repeat(7))
    })
    await failureOf(sim)
    await show(sim, { ...LAPTOP, width })
    await chromium.clickOn('#changes button')
    expect(await chromium.visibleText('#why')).toMatch(/^Why was \S+b5n6m declared failed.*vanished/)
    expect(await chromium.visibleText('#changes [aria-pressed=true]')).toContain('declared failed')
    await chromium.clickOn('#why button')
    expect(await chromium.visibleText('#why')).toBeNull()
    await chromium.evaluate('scrollTo(0, 0)')
    await chromium.clickOn('.plot .truth')
    expect(await chromium.visibleText('#why')).toMatch(/^Why was \S+b5n6m /)
  })

  it('takes the arrows in a fresh page, and Esc after a click on a listed change', async () => {
    await chromium.open(file, LAPTOP)
    const first = await shownMs()
    await chromium.press('ArrowLeft', 37)
    const earlier = await shownMs()
    expect(earlier).toBeLessThan(first)
    await chromium.clickOn('#changes button')
    await chromium.press('Escape', 27)
    expect([await chromium.visibleText('#why'), await isPinned()]).toEqual([null, false])
    await chromium.press('Home', 36)
    await chromium.evaluate(`document.body.dispatchEvent(new KeyboardEvent('keydown', { key: 'ArrowLeft', altKey: true, bubbles: true }))`)
    expect(await shownMs()).toBe(earlier)
    await chromium.press('ArrowRight', 39)
    expect(await shownMs()).toBeGreaterThan(earlier)
  })

  it('holds the time of a click while another is held', async () => {
    await chromium.open(file, LAPTOP)
    await chromium.press('ArrowLeft', 37)
    const heldMs = await shownMs()
    await chromium.clickOn('.plot .traffic')
    expect([await isPinned(), (await shownMs()) > heldMs + 1000]).toEqual([true, true])
  })

  it('keeps the focus on a change whose explanation is closed', async () => {
    await chromium.open(file, LAPTOP)
    const focused = `document.activeElement.closest('#changes button')?.textContent`
    for (const close of [() => chromium.clickOn('#why button'), () => chromium.press('Escape', 27)]) {
      await chromium.clickOn('#changes button')
      const change = await chromium.evaluate(focused)
      await close()
      expect([await chromium.visibleText('#why'), await chromium.evaluate(focused)]).toEqual([null, change])
      expect(change).toContain('m3')
    }
  })

  it('releases the time at a second click on empty space', async () => {
    await chromium.open(file, LAPTOP)
    for (const expected of [true, false]) {
      await chromium.clickOn('.plot .traffic')
      expect(await isPinned()).toBe(expected)
    }
  })

  it('goes to the time of a clicked log line, and leaves the keys to its filters', async () => {
    await using sim = new Simulation({ seed: 1, members: 2, service: ({ log }) => ({ log }) })
    for (const line of ['plain', '{"level":50,"msg":"structured"}']) {
      await sim.run(1370.1234)
      await sim.call('m1', ({ log }) => log(line))
    }
    await sim.run(2100)
    await show(sim)
    for (const [selector, ms, text] of [['summary', 2740.247, 'ERROR structured'], ['p', 1370.123, 'plain']]) {
      await chromium.clickOn(`#log-lines ${selector}`)
      expect(await shownMs()).toBe(ms)
      expect(await chromium.evaluate(`document.querySelector('#said p').textContent`)).toContain(text)
      expect(await chromium.evaluate(`[...document.querySelectorAll('[aria-current=time]')].map((line) => line.textContent)`)).toEqual([expect.stringContaining(text)])
    }
    for (const id of ['log-text', 'log-host']) {
      await chromium.evaluate(`document.getElementById('${id}').focus()`)
      await chromium.press('ArrowLeft', 37)
      await chromium.press('Escape', 27)
      expect([await shownMs(), await isPinned()]).toEqual([1370.123, true])
    }
  })

  it.each([
    ['total loss', (sim) => sim.network({ loss: 1 }), 'declared failed', /m1 was running\. Faults meanwhile: every link loses 100/],
    ['a leave', (sim) => void sim.leave('m1'), 'marked as left', /In fact, m1 had begun to leave at 3\.170 s(?:, and had ended at 3\.1\d\d s)?\.$/],
    ['a restart', (sim) => sim.restart('m1'), '(?:marked as replaced|declared failed)', /In fact, m1 had restarted at 3\.170 s\.$/],
    ['a partition', (sim) => sim.partition(['m1']), 'declared failed', /the network was split between the two\.$/],
  ])('says what really happened to a member after %s', async (_, fault, change, truth) => {
    await using sim = new Simulation({ seed: 1, members: 2, warm: true })
    await sim.run(3170)
    fault(sim)
    await sim.run(61_300)
    await show(sim)
    await chromium.evaluate(`document.querySelector('.plot').focus()`)
    await chromium.press('End', 35)
    await chromium.evaluate(`[...document.querySelectorAll('#changes button')].find((button) => /m1 ${change}/.test(button.textContent)).click()`)
    expect(await chromium.visibleText('#why')).toMatch(truth)
  })

  it('filters commands by host and text, and goes to the time of one', async () => {
    await using sim = new Simulation({ seed: 7, members: 2 })
    await sim.run(1370)
    const { queries } = sim.history
    for (const host of sim.hosts) queries.add(host, 'db', `GET <${host}>`)('OK')
    await sim.run(313)
    sim.crash('m0')
    queries.add('m1', 'db', 'SET a 1')('OK')
    await sim.run(5000)
    await show(sim)
    const filter = (name, value, event) => chromium.evaluate(`(() => {
      Object.assign(document.querySelector('#queries-${name}'), { value: '${value}' }).dispatchEvent(new Event('${event}'))
      return document.querySelector('#queries-lines').innerText.match(/(?<= s  ).*/g)
    })()`)
    const counts = () => chromium.evaluate(`[...document.querySelectorAll('#queries summary, #queries-count')].map((one) => one.textContent)`)
    expect(await counts()).toEqual(['Commands and queries: 3', '3 of 3 shown'])
    expect(await filter('host', 1, 'change')).toEqual(['m1 to db: GET <m1> -> OK', '-- crash m0', 'm1 to db: SET a 1 -> OK'])
    expect(await counts()).toEqual(['Commands and queries: 3', '2 of 3 shown'])
    expect(await filter('text', 'get', 'input')).toEqual(['m1 to db: GET <m1> -> OK'])
    await chromium.evaluate(`document.querySelector('#queries-lines > :not([hidden])').click()`)
    expect(await shownMs()).toBe(1370)
  })

  it.each([1280, 760, 400])('crosses no label with the mark for compressed time, %i px wide', async (width) => {
    const service = ({ cluster, log }) => {
      cluster.lease('the nightly billing of all customers', { voters: ['m0', 'm1', 'm2'] })
      cluster.on('leave', () => log('a line that is long enough to reach across the mark & beyond it '.repeat(3)))
    }
    await using sim = new Simulation({ seed: 1, members: 4, warm: true, service })
    await sim.run(3170)
    sim.crash('m3')
    await sim.run(313_000)
    await show(sim, { width, scheme: 'light' })
    const { marked, inLine, crossed } = await chromium.evaluate<{ marked: number; inLine: string[]; crossed: string[] }>(`{
      const plot = [...document.querySelectorAll('.plot')].find((one) => one.offsetHeight > 0)
      const points = [...plot.querySelectorAll('.cut')].flatMap((path) => Array.from({ length: path.getTotalLength() }, (_, at) => path.getPointAtLength(at)))
      const labels = (test) => [...plot.querySelectorAll('text')].filter((label) => points.some(test(label.getBBox()))).map((label) => label.textContent)
      const isBetween = (value, from, length) => value >= from && value <= from + length
      ;({
        marked: points.length,
        inLine: labels((box) => ({ x }) => isBetween(x, box.x, box.width)),
        crossed: labels((box) => ({ x, y }) => isBetween(x, box.x, box.width) && isBetween(y, box.y, box.height)),
      })
    }`)
    expect(marked).toBeGreaterThan(100)
    // Apart from the one on the axis, which is below the mark.
    expect(inLine.filter((label) => !label.startsWith('…'))).not.toEqual([])
    expect(crossed).toEqual([])
  })

  it('of 50 members and ten minutes takes less than 1 MB', { timeout: 600_000 }, async () => {
    await using sim = new Simulation({ seed: 1, members: 50, network: { loss: 0.02 }, checks: false })
    await sim.run(60_000)
    sim.partition(['m0', 'm1', 'm2', 'm3', 'm4', 'm5'])
    await sim.run(60_000)
    sim.heal()
    await sim.run(480_000)
    const long = join(folder, 'long.html')
    await sim.report(long)
    expect(statSync(long).size).toBeLessThan(1_000_000)
    await chromium.open(long, { width: 1280, scheme: 'light' })
  })

  it('of 200 members that were parted takes less than 1 MB, and is drawn too', { timeout: 300_000 }, async () => {
    await using sim = new Simulation({ seed: 1, members: 200, warm: true, checks: false })
    await sim.run(1000)
    sim.partition(Array.from({ length: 80 }, (_, index) => `m${index}`))
    await sim.run(30_000)
    const large = join(folder, 'large.html')
    await sim.report(large)
    expect(statSync(large).size).toBeLessThan(1_000_000)
    await chromium.open(large, { width: 1280, scheme: 'light' })
  })
})
