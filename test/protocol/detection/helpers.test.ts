import { expect, it } from 'vitest'
import { Helpers } from '../../../src/protocol/detection/helpers.ts'
import { onLinkBroken, REACHABLE } from '../../../src/protocol/members/reachability.ts'
import { LAN, seeded } from '../support.ts'

function among(count) {
  const peers = Array.from({ length: count }, (_, index) => ({
    name: `m${index}`,
    verdict: 'alive',
    reachability: REACHABLE,
  }))
  const members = { self: 'self', size: count + 1, peers, get: (name) => peers.find((peer) => peer.name === name) }
  const helpers = new Helpers({ members, settings: LAN, helperRandom: seeded(1) })
  return { peers, helpers, namesFor: (target) => helpers.choose(target, 3).map(({ name }) => name) }
}

it("P3 asks the target's own helper first, and then the one that last relayed any ack", () => {
  const { helpers, namesFor } = among(50)
  helpers.onRelayedAck('m1', 'm11')
  helpers.onRelayedAck('m2', 'm12')
  expect(namesFor('m1')).toEqual(['m11', 'm12', expect.any(String)])
  expect(namesFor('m3')).toEqual(['m12', expect.any(String), expect.any(String)])
  expect(namesFor('m12')).not.toContain('m12')
})

it('P3 asks no helper behind a broken link', () => {
  const { peers, helpers, namesFor } = among(50)
  helpers.onRelayedAck('m0', 'm2')
  for (const peer of peers.slice(2)) onLinkBroken(peer, 'main', 0)
  expect(namesFor('m0')).toEqual(['m1'])
})
