import { expect, it } from 'vitest'
import { QueueDetector } from '../../../src/cluster/pool/queue-detector.ts'

const timed = (startedAt, ms) => ({ startedAt, endedAt: startedAt + ms, timeoutMs: 2000 })

// Calls usually take 500 ms, with a standard deviation of 200 ms.
it.each([
  ['a growing queue', [0, 300, 600, 900], [750, 850, 950, 1050], true],
  ['too few long calls', [0, 600, 900], [750, 950, 1050], false],
  ['a usual call in between', [0, 300, 600, 700, 900], [750, 850, 650, 950, 1050], false],
  ['a queue below half the timeout', [0, 300, 600, 900], [750, 850, 950, 990], false],
  ['a long call that was overtaken', [0, 600, 300, 900], [750, 850, 1250, 1050], false],
  ['two bursts', [0, 0, 0, 1500], [750, 850, 1250, 1050], false],
  ['a stall', [0, 100, 200, 300], [1500, 1400, 1300, 1200], false],
])('QueueDetector judges %s', (_, starts, durations, isQueue) => {
  const detector = new QueueDetector()
  for (let index = 0; index < 20; index++) detector.learn(timed(-1000, index % 2 === 0 ? 300 : 700))
  expect(starts.some((startedAt, index) => detector.detect(timed(startedAt, durations[index])))).toBe(isQueue)
})
