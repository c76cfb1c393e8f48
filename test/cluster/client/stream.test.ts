import { expect, it } from 'vitest'
import { ItemStream } from '../../../src/cluster/client/stream.ts'
import { Account } from '../../../src/protocol/tools/memory.ts'

it('A reader loses its unread messages beyond half of the account, and keeps other events', async () => {
  const dropped = []
  const stream = new ItemStream({
    beginning: [],
    mostUnread: 100,
    account: new Account(2000),
    onDrop: (count) => dropped.push(count),
    settled() {},
    onEnd() {},
  })
  stream.push('read in time', 1000)
  await stream.next()
  stream.push('at the limit', 1000)
  stream.push('join')
  expect(dropped).toEqual([])
  stream.push('beyond it', 1)
  stream.push('afterwards', 1)
  expect([dropped, (await stream.next()).value, (await stream.next()).value]).toEqual([[2], 'join', 'afterwards'])
})
