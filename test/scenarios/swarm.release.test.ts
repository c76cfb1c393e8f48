import { expect, it } from 'vitest'
import { runCampaign, Tally } from '../../sim/cli/campaign.ts'
import { findingLines } from '../../sim/cli/failure.ts'
import { type Examined } from '../../sim/cli/worlds.ts'
import { COMMON_FAULTS, type FaultKind } from '../../sim/kernel/faults.ts'
import { playerOf, worldOf } from '../sim/plans.ts'

const ORDINARY = { ordinaryMembers: true }

/** What is needed to play it again stands in the message of the test. */
function told(examined: Examined): string {
  return findingLines({ examined, scenario: worldOf(ORDINARY, examined), note: 'The scenario:', file: null, drawn: null, html: null }, 'npm run sim --', 120).join('\n')
}

it('Twenty drawn worlds keep all promises, and converge when their faults are over', async () => {
  const tally = new Tally()
  await runCampaign({ seeds: [1, 20], stopAfter: 1 }, [playerOf(ORDINARY)], tally)
  expect(tally.failures.map(told)).toEqual([])
  expect(tally.worlds).toBe(20)
})

/** A crash or a restart is also part of what other faults bring; and a host that starts before its network has none. */
const BROUGHT: readonly FaultKind[] = ['crash', 'restart', 'disconnected']

it('A drawn world has no fault of a kind that is left out', async () => {
  const player = playerOf({ ...ORDINARY, members: [3, 5] })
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
