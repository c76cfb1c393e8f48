import { expect, it } from 'vitest'
import { axisBreak, labelBoxes, text } from '../../../sim/report/svg.ts'

/** From where to where the mark at x = 200 runs. */
function stretchesBeside(...labels: string[]) {
  const path = axisBreak(200, 0, 100, labelBoxes(labels.join('')))
  return [...path.matchAll(/M200 (\d+)([^M"]+)/g)].map(([, top, teeth]) => [
    Number(top),
    Number(top) + 10 * teeth.match(/l/g).length,
  ])
}

it.each([
  ['begins before it', text(170, 55, 'a long label', 'label')],
  ['ends after it', text(230, 55, 'a long label', 'soft error', 'end', 'a long label with a tooltip')],
  ['is centred near it', text(220, 55, 'a long label', 'delay', 'middle')],
  ['reaches it only in bold', text(115, 55, 'a long label', 'head')],
])('The mark for compressed time leaves a gap for a label that %s', (_, label) => {
  expect(stretchesBeside(label)).toEqual([
    [0, 40],
    [60, 100],
  ])
})

it('The mark for compressed time has no gap for labels beside it', () => {
  const labels = [
    text(115, 55, 'a long label', 'label'),
    text(190, 25, 'before', 'label', 'end'),
    text(160, 75, '<&>', 'label'),
  ]
  expect(stretchesBeside(...labels)).toEqual([[0, 100]])
})
