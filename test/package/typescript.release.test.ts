/** Follows "A property in TypeScript" with the tarball, in a project that `tsc --init` has made. */
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { blocksIn } from '../readme/programs.ts'
import { read } from '../repository.ts'
import { LIMIT_MS, output, pack, Project, run } from './packed.ts'
import { current } from './pinned-tools.ts'

vi.setConfig({ testTimeout: LIMIT_MS, hookTimeout: 2 * LIMIT_MS })

const [, page] = read('sim/docs/services.md').split('## A property in TypeScript\n')
const blocksOf = (wanted) => blocksIn(page).flatMap(({ language, text }) => (language === wanted ? text : []))
const [setup, commands] = blocksOf('sh')
const [compile, search] = commands.split('\n')
const names = [...page.matchAll(/Save this as `(.*?)`/g)].map(([, name]) => name)
const files = new Map(blocksOf('ts').map((text, index) => [names[index], text]))

describe.runIf(process.platform === 'linux')('The property in TypeScript', () => {
  const project = new Project()
  const shell = (script) => output(project.folder, 'sh', '-ec', script)

  /** Until the end of the test. */
  function edit(name, from, to) {
    expect(files.get(name)).toContain(from)
    project.write(name, files.get(name).replace(from, to))
    onTestFinished(() => project.write(name, files.get(name)))
  }

  function searchBriefly() {
    edit('prices.test.ts', '{ signal })\n', '{ signal, runs: 3, workers: 2, reportDirectory: "reports" })\n')
    return run(project.folder, 'sh', '-ec', search)
  }

  beforeAll(async () => {
    const { file } = await pack(project.folder)
    const tools = `${current('typescript')} ${current('@types/node')}`
    await shell(`npm pkg set type=module; npm install --prefer-offline --ignore-scripts '${file}'`)
    await shell(setup.replace('typescript @types/node', `--prefer-offline ${tools}`))
    for (const [name, text] of files) project.write(name, text)
  })
  afterAll(() => project[Symbol.dispose]())

  it('has no type errors', async () => {
    expect(await shell('npx tsc --showConfig')).toContain('"strict": true')
    expect(await shell(compile)).toBe('')
  })

  it.each([
    ['metadata', "role: 'prices'", 'role: 1'],
    ['call', "item: 'coffee'", "name: 'coffee'"],
    ['method of the service', 'prices.priceOf(order)', 'prices.costOf(order)'],
    ['type of metadata', '<Prices, Metadata,', '<Prices, Order,'],
  ])('has one with a wrong %s', async (_, right, wrong) => {
    edit('prices.sim.ts', right, wrong)
    expect((await run(project.folder, 'sh', '-ec', compile)).out).toMatch(/^prices\.sim\.ts.* error TS2/m)
  })

  it('passes a short search on two workers', async () => {
    expect(await searchBriefly()).toMatchObject({ code: 0, out: expect.stringContaining('3 runs, ') })
  })

  it('finds a wrong price', async () => {
    edit('prices.ts', '250 *', '250 +')
    const failure = expect.stringContaining('final check failed: no price is wrong')
    expect(await searchBriefly()).toMatchObject({ code: 1, out: failure })
  })
})
