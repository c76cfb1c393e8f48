import { expect, it } from 'vitest'
import { Outbox } from '../../src/protocol/outbox.ts'
import { claim } from './support.ts'

it('The layers get each peer event once, even after the driver has taken it', () => {
  const outbox = new Outbox()
  const join = { type: 'join', claim: claim('a'), returns: 0 }
  outbox.tell(join)
  outbox.tell({ type: 'joined' })
  expect(outbox.takeEvents()).toEqual([join, { type: 'joined' }])
  expect([outbox.takePeerEvents(), outbox.takePeerEvents()]).toEqual([[join], []])
})
