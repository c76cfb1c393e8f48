import { expect, it } from 'vitest'
import {
  onAck,
  onDirectAck,
  onNoDirectAck,
  onProbeFailed,
  REACHABLE,
} from '../../../src/protocol/members/reachability.ts'
import { Entry } from '../../../src/protocol/members/table.ts'

it('a peer shares the healthy state again only after a direct ack', () => {
  const address = { host: '127.0.0.1', port: 7390 }
  const peer = new Entry('a', 0, { state: 'alive', address }, 0)
  expect(peer.reachability).toBe(REACHABLE)
  onNoDirectAck(peer, address)
  onProbeFailed(peer)
  expect(peer.reachability).toEqual({ silentAt: address, missedProbes: 1 })
  onAck(peer)
  expect(peer.reachability).toEqual({ silentAt: address, missedProbes: 0 })
  onDirectAck(peer)
  expect(peer.reachability).toBe(REACHABLE)
})
