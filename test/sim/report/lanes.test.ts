/** Where the label of a mark goes in a crowded row. */
import { expect, it } from 'vitest'
import { applicationLanes } from '../../../sim/report/lanes.ts'
import { textWidth } from '../../../sim/report/svg.ts'
import { TimeScale } from '../../../sim/report/time-scale.ts'

const WIDTH = 600
const mark = (atMs, kind, words) => ({ host: 0, atMs, toMs: atMs, kind, words })

it.each([37, 293, 311, 577])('joins a long label to its mark at %i, and keeps the cause at its end', (atMs) => {
  const failed = mark(atMs, 'failed-call', `POST ${'/orders'.repeat(40)} failed: ECONNRESET`)
  const marks = [mark(atMs - 13, 'call', 'ok'), failed, mark(atMs + 13, 'call', 'ok')]
  const scale = new TimeScale([{ fromMs: 0, toMs: WIDTH, from: 0, to: 1, isCut: false }])
  const { svg } = applicationLanes(
    { hosts: [{ name: 'm0' }], terms: [], marks, endMs: WIDTH, scale },
    (ms) => ms,
    WIDTH,
    0,
  )

  const [, lineX] = /<path class="curve" d="M([\d.]+)/.exec(svg)
  const [, labelX, words] = /<text x="([\d.]+)"[^>]*>(POST[^<]*)/.exec(svg)
  expect(words).toMatch(/^POST \/orders.* … .*ECONNRESET$/)
  expect(textWidth(words)).toBeLessThan(Math.max(atMs, WIDTH - atMs))
  expect(Math.abs(lineX - atMs)).toBeLessThan(3)
  expect(Math.abs(labelX - lineX)).toBeLessThan(5)
})
