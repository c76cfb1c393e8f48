/** The README's report, written by the installed package and opened in Debian's Chromium. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'rolldown'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { read } from '../repository.ts'
import { Chromium, LAPTOP } from '../sim/report/chromium.ts'
import { LIMIT_MS, output, pack, Project } from './packed.ts'

const project = new Project()
const path = (name: string): string => join(project.folder, name)

beforeAll(async () => {
  await project.install(await pack(project.folder))
  const [, program] = /## Simulate a partition[^]*?```js\n([^]*?)```/.exec(read('README.md'))
  project.write('partition.mjs', `${program}await sim.report(process.argv[2])`)
  await output(project.folder, process.execPath, 'partition.mjs', 'report.html')
}, LIMIT_MS)

afterAll(() => project[Symbol.dispose]())

it("The README's report explains a change at a click, and shows its log", { timeout: LIMIT_MS }, async () => {
  await using chromium = await Chromium.start()
  await chromium.open(path('report.html'), LAPTOP)
  await chromium.clickOn('#changes button')
  expect(await chromium.visibleText('#why')).toMatch(/^Why was m\d .* the network was split between the two\.$/)
  await chromium.clickOn('#log-lines > *')
  expect(await chromium.visibleText('[aria-current=time]')).toContain('ROLLCALL_')
})

it('A minified bundle writes the same report', async () => {
  await build({
    input: path('partition.mjs'),
    platform: 'node',
    output: { dir: path('out'), entryFileNames: '[name].mjs', chunkFileNames: '[hash].mjs', minify: true },
  })
  await output(project.folder, process.execPath, 'out/partition.mjs', 'bundled.html')
  expect(readFileSync(path('bundled.html'), 'utf8')).toBe(readFileSync(path('report.html'), 'utf8'))
})
