import { expect, it, vi } from 'vitest'
import { playerOf } from '../../sim/cli/worlds.ts'
import { COMMON_FAULTS, type FaultKind } from '../../sim/kernel/faults.ts'

vi.setConfig({ testTimeout: 300_000 })

/** A crash or a restart is also part of what other faults bring; and a host that starts before its network has none. */
const BROUGHT: readonly FaultKind[] = ['crash', 'restart', 'disconnected']

it('A drawn world has no fault of a kind that is left out', async () => {
  const player = playerOf({ members: [3, 5], constraints: { lengthAtMostMs: 12_000 } })
  const wanted = new Set(COMMON_FAULTS.filter((kind) => !BROUGHT.includes(kind)))
  for (let seed = 1; wanted.size > 0 && seed <= 40; seed++) {
    const { faults } = await player({ seed })
    for (const without of [...wanted].filter((kind) => faults[kind] !== undefined)) {
      expect((await player({ seed, without })).faults[without], `${seed} ${without}`).toBeUndefined()
      wanted.delete(without)
    }
  }
  expect([...wanted]).toEqual([])
})
