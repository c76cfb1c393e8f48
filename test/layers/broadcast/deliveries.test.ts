import { expect, it } from 'vitest'
import { Deliveries, UNHANDLED_BYTES } from '../../../src/layers/broadcast/deliveries.ts'
import { costOf } from '../../../src/layers/broadcast/kept.ts'

it('bounds and reports the broadcasts that wait for slow handlers, and lets requests overtake them', () => {
  const [turns, handled] = [[], []]
  let overflows = 0
  const deliveries = new Deliveries(
    {
      inbox: { push: (_, turn) => turns.push(turn) },
      view: { sender: (member) => member },
      memberOf: (author) => author,
      deliver: ({ how }) => handled.push(how),
    },
    () => overflows++,
  )
  const broadcast = { from: { name: 'a' }, how: 'broadcast', data: new Uint8Array(900) }
  const room = Math.floor(UNHANDLED_BYTES / costOf(broadcast))
  for (let count = 1; count < room; count++) deliveries.add(broadcast)
  deliveries.add({ ...broadcast, how: 'ask' })
  deliveries.add(broadcast)
  expect([deliveries.size, overflows]).toEqual([room, 1])
  for (const turn of turns) turn()
  expect([handled[0], handled.length, deliveries.size]).toEqual(['ask', room, 0])
})
