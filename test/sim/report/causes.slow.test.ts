/** A report shows the cause of a failure: its place in the code, its logged error and its fault. */
import { basename, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { runScenario } from '../../../sim/play/play.ts'
import { reportHtml, reportSvg } from '../../../sim/report/html.ts'
import { pictureOf } from '../../../sim/report/picture.ts'
import { withRelativePaths } from '../../../sim/report/stacks.ts'
import { answersNode } from '../node/hosts.ts'
import { temporaryProject } from '../node/projects.ts'

answersNode()
const project = temporaryProject()

async function historyOf(source: string) {
  await using sim = project.simulate(source)
  await sim.run(1370).catch(() => {})
  return sim.history
}

const inTimer = (body: string, ms = 137) => 'setTimeout(function chargeCard() {' + body + `}, ${ms})`

const placeIn = (history) => /Where it was thrown<\/summary><pre>([^<]*)/.exec(reportHtml(history))?.[1]

describe('A report says where an error was thrown', () => {
  it.each([
    ['null.total', /cjs:2:/],
    ['setTimeout(() => null.total, 137)', /cjs:2:/],
    ['setTimeout(async () => null.total, 137)', /cjs:2:/],
    [
      "const cause = new Error('inner')\nsetTimeout(() => { throw new Error('outer', { cause }) })",
      /cjs:3:[^]*Caused by: .*inner\n.*cjs:2:/,
    ],
  ])('by %j', async (source, place) => {
    expect(placeIn(await historyOf(source))).toMatch(place)
  })

  it.each([`'text'`, `Object.assign(new Error(), { stack: null })`])('but not for %s', async (value) => {
    const history = await historyOf(inTimer(`throw ${value}`))
    expect([history.failure.code, placeIn(history)]).toEqual(['SIMULATION_UNCAUGHT', undefined])
  })

  it('in a final check, whose name it quotes', async () => {
    const { sim } = await runScenario(
      { seed: 1, members: 1, steps: [] },
      { finally: { 'no order is lost': () => null.total } },
    )
    expect(placeIn(sim.history)).toContain(`(test/sim/report/${basename(import.meta.filename)}:`)
    expect(reportHtml(sim.history)).toContain(
      'Failed: the final check &#34;no order is lost&#34; did not hold: Cannot read',
    )
  })

  it.each(['  at FILE:1:2', '  at async FILE:1:2', '  at Layer.handle [as run] (FILE:1:2)', '  at GET /a (FILE:1:2)'])(
    'with a relative path in %j',
    (frame) => {
      const path = 'app/(shop) é/a.js'
      for (const file of [resolve(path), pathToFileURL(path).href])
        expect(withRelativePaths(frame.replace('FILE', file))).toBe(frame.replace('FILE', path))
    },
  )
})

describe('The timeline', () => {
  it.each([
    [`console.error(new Error('declined'))`, ['Error: declined']],
    [
      `console.log('charge:', Object.assign(new Error('declined'), { code: 7, card: { id: 'x'.repeat(80) } }))`,
      ['charge: Error: declined'],
    ],
    [
      `console.error(new Error('declined\\nby\\nthe bank', { cause: new Error('why') }))`,
      ['Error: declined (Error: why)'],
    ],
    [`console.error(new AggregateError([new Error('a'), new Error('b')], 'declined'))`, ['AggregateError: declined']],
    [
      `console.error(Object.assign(new Error('declined'), { code: 7 }), 'for order 7')`,
      ['Error: declined', '} for order 7'],
    ],
    [`console.log(JSON.stringify({ level: 50, msg: new Error('declined').stack }))`, ['ERROR Error: declined']],
  ])('has the first line of %s, and the log its stack', async (statement, lines) => {
    const history = await historyOf(inTimer(`${statement}; console.error('  next')`))
    expect(pictureOf(history).said.map(({ words }) => words)).toEqual([...lines, '  next'])
    expect(reportSvg(history)).not.toContain('chargeCard')
    expect(reportHtml(history)).toContain('chargeCard')
  })

  it('leaves out the fields of an error without frames', async () => {
    const history = await historyOf(`console.error('[Error: ENOENT] {\\n  errno: -2\\n}')`)
    expect(pictureOf(history).said).toMatchObject([{ words: '[Error: ENOENT] {' }])
  })

  it('keeps lines that only resemble a stack', async () => {
    const lines = [
      'Error: full',
      '  at capacity',
      '  at 12:30:45',
      '  at 2026-01-02T12:30:45',
      '  at most (3)',
      '{',
      '  id: 7',
      '}',
    ]
    const history = await historyOf(`for (const line of ${JSON.stringify(lines)}) console.error(line)`)
    expect(pictureOf(history).said.map(({ words }) => words)).toEqual(lines)
  })

  it.each([
    [1070, /class="soft warning">WARN SLOW[^<]*…</],
    [1369, /text-anchor="end">at 1\.4 s: WARN SLOW[^<]*…</],
  ])('keeps a long label at %i ms with its time, and has all of it in a tooltip', async (atMs, label) => {
    const line = `WARN${' SLOW'.repeat(20)}`
    const svg = reportSvg(await historyOf(inTimer(`console.log('${line}')`, atMs)))
    expect(svg).toMatch(label)
    expect(svg).toContain(`<title>${line}</title>`)
  })

  it.each([
    [{ do: 'disconnect', host: 'm1', forMs: 0, reset: true }, 'm1 connections reset'],
    [{ do: 'leap', host: 'm1', byMs: 700 }, 'm1 clock ahead'],
    [{ do: 'add', host: 'm2' }, 'm2 added'],
  ])('labels the last step, %j', async (step, label) => {
    const { sim } = await runScenario(
      { seed: 1, members: 2, network: { latencyMs: 3 }, steps: [{ atMs: 1370, ...step }] },
      {},
    )
    expect(pictureOf(sim.history).bands.map((band) => band.label)).toEqual([label, 'no more faults'])
  })

  it('names a single host on one side of a partition', async () => {
    const members = ['x2k4p', 'q8z7w', 'b5n6m'].map((suffix) => `storefront-7d9f8b6c5-${suffix}`)
    await using sim = new Simulation({ seed: 1, members })
    await sim.run(137)
    sim.partition([members[0]])
    await sim.run(137)
    expect(reportSvg(sim.history)).toMatch(
      /7d9f8b6c5-x2k4p[^<]*<\/title><text[^>]*>split storefro…-x2k4p \| 2 members</,
    )
    expect(reportSvg(sim.history)).toContain(`<title>${members[1]}</title>`)
  })
})
