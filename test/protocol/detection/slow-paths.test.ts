import { expect, it } from 'vitest'
import { retryOf } from '../../../src/protocol/detection/sequences.ts'
import { at, claim } from '../support.ts'
import { rig } from './detector-rig.ts'

it.each([
  ['the first ping show', (sequence) => sequence, true],
  ['a repeated ping, as over a dropped flow, do not show', retryOf, false],
])('Late acks to %s a slow path', (_title, acked, isSlow) => {
  const table = rig({ peers: ['b'] })
  for (let round = 0; round < 20; round++) {
    const startedAt = table.detector.earliest(at(0))
    const [{ message }] = table.pings(startedAt)
    table.pings(startedAt + 500)
    expect(table.detector.results.onAck(acked(message.sequence), claim('b'), undefined, at(startedAt + 505))).toBe(true)
  }
  expect(table.outbox.takeEvents().some(({ type }) => type === 'slow-path')).toBe(isSlow)
})
