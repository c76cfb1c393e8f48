import { expect, it } from 'vitest'
import { CONFLICT_BACKOFF_INTERVALS, NameConflict } from '../../../src/protocol/detection/name-conflict.ts'
import { claim, LAN, STRANGE, tables } from '../support.ts'

const rival = (life) => claim('a', { life, incarnation: 5000 * life, address: STRANGE })

it('N5 A rival that claims the name during the backoff is probed afterwards, without a second claim', () => {
  const probed = []
  const conflict = new NameConflict(tables(), (target) => probed.push(target))
  conflict.onClaim(rival(1), 0)
  conflict.onTimeout({ target: rival(1) }, 1000)
  conflict.onClaim(rival(2), 2000)
  const dueAt = 1000 + CONFLICT_BACKOFF_INTERVALS * LAN.probeIntervalMs
  expect([probed, conflict.nextProbeAt]).toEqual([[rival(1)], dueAt])
  conflict.duties(dueAt)
  expect(probed).toEqual([rival(1), rival(2)])
})
