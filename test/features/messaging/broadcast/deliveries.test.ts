import { expect, it } from 'vitest'
import { Drain } from '../../../../src/cluster/drain/drain.ts'
import { Deliveries } from '../../../../src/features/messaging/broadcast/deliveries.ts'
import { costOf } from '../../../../src/features/messaging/broadcast/kept.ts'

it('bounds and reports the broadcasts that wait for slow handlers, and lets requests overtake them', () => {
  const handled = []
  let feed
  let overflows = 0
  const deliveries = new Deliveries({
    intake: {
      inbox: { feed: (_, given) => ((feed = given), () => {}) },
      senders: { find: (author) => author, asOfNow: (member) => member },
    },
    drain: new Drain({}),
    lifecycle: {},
    memory: { budget: { bytes: 48 * 2 ** 20 } },
    deliver: ({ how }) => handled.push(how),
    onOverflow: () => overflows++,
  })
  const broadcast = { from: { name: 'a' }, how: 'broadcast', data: new Uint8Array(900) }
  const room = Math.floor((6 * 2 ** 20) / costOf(broadcast))
  for (let count = 1; count < room; count++) deliveries.add(broadcast)
  deliveries.add({ ...broadcast, how: 'ask' })
  deliveries.add(broadcast)
  expect([deliveries.size, overflows]).toEqual([room, 1])
  while (feed.hasNext()) feed.next()
  expect([handled[0], handled.length, deliveries.size]).toEqual(['ask', room, 0])
})
