/** How a reader follows one key of tasks, in Chromium. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { answersNode } from '../node/hosts.ts'
import { Chromium, LAPTOP } from './chromium.ts'
import { crashAndPartition, tenants } from './task-runs.ts'

// As the build does.
vi.mock('../../../sim/report/script.ts', async () => ({
  PAGE_SCRIPT: await (await import('../../../.ci/page-script.mjs')).pageScript(),
}))

answersNode()

const folder = mkdtempSync(join(tmpdir(), 'rollcall-report-'))
const file = join(folder, 'report.html')
let chromium: Chromium

beforeAll(async () => void (chromium = await Chromium.start()))

afterAll(async () => {
  await chromium[Symbol.asyncDispose]()
  rmSync(folder, { recursive: true })
})

const textsOf = (selector) =>
  chromium.evaluate<string[]>(
    `[...document.querySelectorAll('${selector}')].map((one) => one.textContent.replace(/\\s+/g, ' ').trim())`,
  )

async function find(text) {
  await chromium.clickOn('#key-text')
  for (const key of text) await chromium.press(key, 0, key)
}

it.each([1366, 360])('A reader finds who ran a key through a crash and a partition, %i px wide', async (width) => {
  await using run = await crashAndPartition()
  const { key } = run.at(4000).find(({ host }) => host === 'm1')
  await run.sim.report(file)
  await chromium.open(file, { ...LAPTOP, width })
  await find(key)
  const lines = await textsOf('#key-runs p')
  const until = (ms) => (ms === Infinity ? 'the end' : `${(ms / 1000).toFixed(3)} s`)
  expect(lines.filter((line) => !line.includes('It ran')).map((line) => line.replace(/: .*/, ''))).toEqual(
    run.runs
      .filter((one) => one.key === key)
      .map((one) => `${until(one.fromMs)} ${one.host} ran it until ${until(one.toMs)}`),
  )
  expect(lines.join('\n')).toMatch(
    /m1 ran it until 5\.000 s: its process crashed\n5\.000 s It ran nowhere[^]*It ran twice/,
  )
  expect(await textsOf('.plot .head')).toContain(`Key "${key}" of "relay"`)
  expect(await chromium.visibleText('#key-text')).not.toBeNull()

  const twice = `#key-runs p:nth-child(${lines.findIndex((line) => line.includes('twice')) + 1})`
  await chromium.clickOn(twice)
  expect(await chromium.visibleText(twice)).toMatch(/It ran twice for/)
  expect((await textsOf('#application p'))[0]).toMatch(new RegExp(`^The key "${key}" runs on m\\d and m3$`))
  expect(await chromium.evaluate('document.documentElement.scrollWidth - innerWidth')).toBeLessThanOrEqual(0)
})

it('Keys stay text, and a long one keeps the page narrow', async () => {
  const keys = ['<img src=x onerror="window.hacked=1">', '</select></script><b>', '&amp;', 'x'.repeat(5000)]
  await using run = await crashAndPartition(keys)
  await run.sim.report(file)
  await chromium.open(file, { ...LAPTOP, width: 360 })
  expect(await textsOf('#key optgroup option')).toEqual(expect.arrayContaining(keys.slice(0, 3)))
  await chromium.clickOn('#key-text')
  await chromium.evaluate(`document.querySelector('#key').focus()`)
  for (const _ of keys) {
    await chromium.press('ArrowDown', 40)
    expect(await textsOf('#key-runs p')).not.toEqual([])
    const state = `[window.hacked, document.querySelector('img'), document.documentElement.scrollWidth > innerWidth]`
    expect(await chromium.evaluate(state)).toEqual([null, null, false])
  }
})

it('A search for a key that is left out says so', async () => {
  await using run = await crashAndPartition(tenants(1200))
  await run.sim.report(file)
  await chromium.open(file, LAPTOP)
  const kept = new Set(await textsOf('#key option'))
  await find(tenants(1200).findLast((key) => !kept.has(key)))
  expect([await textsOf('#key-count'), await textsOf('#key-runs p')]).toEqual([
    ['0 keys; 200 are left out of this page'],
    [],
  ])
})
