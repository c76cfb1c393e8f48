import { expect, it } from 'vitest'
import { Shedder } from '../../../src/layers/messaging/shedder.ts'

it('drops only messages without flow control, and counts them', () => {
  const shedder = new Shedder()
  const direct = { type: 'message', from: { name: 'old' } }
  const events = [{ type: 'broadcast', event: direct }, direct, { ...direct, streamed: true }, { type: 'reply' }]
  const offer = () => events.map((event) => shedder.sheds(event))
  expect(offer()).not.toContain(true)
  shedder.isActive = true
  expect(offer()).toEqual([true, true, false, false])
  expect([shedder.take(), shedder.take()]).toEqual([
    { broadcasts: 1, direct: { name: 'old', count: 1 } },
    { broadcasts: 0 },
  ])
})
