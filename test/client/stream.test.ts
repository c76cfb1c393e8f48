import { expect, it } from 'vitest'
import { ItemStream, UNREAD_BYTES_LIMIT } from '../../src/client/stream.ts'

it('A reader loses its unread messages beyond the byte limit, and keeps other events', async () => {
  const dropped = []
  const stream = new ItemStream({
    beginning: [],
    mostUnread: 100,
    onDrop: (count) => dropped.push(count),
    settled() {},
    onEnd() {},
  })
  stream.push('read in time', UNREAD_BYTES_LIMIT)
  await stream.next()
  stream.push('at the limit', UNREAD_BYTES_LIMIT)
  stream.push('join')
  expect(dropped).toEqual([])
  stream.push('beyond it', 1)
  stream.push('afterwards', 1)
  expect([dropped, (await stream.next()).value, (await stream.next()).value]).toEqual([[2], 'join', 'afterwards'])
})
