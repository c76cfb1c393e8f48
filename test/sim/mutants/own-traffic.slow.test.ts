/** Without a bound on what all streams together have in flight, a member's own traffic gets members removed. */
import { expect, it } from 'vitest'
import type { Scenario, Step } from '../../../sim/index.ts'
import type * as Window from '../../../src/features/shared/streams/shared-window.ts'
import { sample } from '../../full.ts'
import { mutant, withMutant } from './mutants.ts'

const UNBOUNDED = mutant<typeof Window>(
  'the shared window has no bound',
  '../../../src/features/shared/streams/shared-window.ts',
  ({ SharedWindow }) => ({
    SharedWindow: class<Stream> extends SharedWindow<Stream> {
      override get size(): number {
        return Infinity
      }
    },
  }),
)

const enlarged = (factor: number) =>
  mutant<typeof Window>(
    `the shared window is ${factor} times too large`,
    '../../../src/features/shared/streams/shared-window.ts',
    ({ SharedWindow }) => ({
      SharedWindow: class<Stream> extends SharedWindow<Stream> {
        override get size(): number {
          return factor * super.size
        }
      },
    }),
  )

async function played(scenario: Scenario) {
  return (await import('../../../sim/play/play.ts')).play(scenario)
}

// The flood fills the uplink's queue itself, so that queue must not excuse the accusations.
it.each([16, 32])('blameless catches a window that is %i times too large on a constant uplink', async (factor) => {
  const scenarios = [1, 2, 3].map((seed) => ({
    seed,
    members: 10,
    warm: true,
    settings: { profile: 'fast' },
    internal: { falseSuspicionsAtMost: 1, site: ['m0', 'm1'] },
    steps: [
      { atMs: 300, do: 'network', uplink: 'm0', options: { bytesPerSecond: 1_500_000 } },
      {
        atMs: 300,
        do: 'publish',
        host: 'm0',
        count: 1,
        bytes: 8000,
        fanOut: { via: 'publish', forMs: 1500, everyMs: 5 },
      },
    ],
  }))
  expect((await played(scenarios[0])).outcome).toEqual({ ok: true })
  await withMutant(enlarged(factor), async () => {
    for (const scenario of scenarios)
      expect((await played(scenario)).outcome).toMatchObject({ ok: false, checker: 'blameless' })
  })
})

// These use send(), because the backpressure of publish() alone reduces both faults to suspicions.
const period = { atMs: 1000, host: 'm0' }
const fanOut = { via: 'send', forMs: 20_000, everyMs: 100 } as const

it.each<[title: string, members: number, ...steps: Step[]]>(
  sample([
    [
      'a sender that works in slices',
      41,
      { ...period, do: 'block-service', forMs: 20_000, sliceMs: 250 },
      { ...period, do: 'publish', fanOut, count: 3, bytes: 600 },
    ],
    [
      'a sender behind an uplink of 3 Mbit/s',
      25,
      { atMs: 1000, do: 'network', uplink: 'm0', options: { bytesPerSecond: 375_000 } },
      { ...period, do: 'publish', fanOut, count: 1, bytes: 4000 },
    ],
  ]),
)('blameless catches an unbounded window with %s', async (_title, members, ...steps) => {
  const scenario: Scenario = { seed: 1, members, warm: true, steps }
  const { outcome, stats } = await played(scenario)
  expect(outcome).toEqual({ ok: true })
  expect(stats.membership.leaves.failed).toBe(0)
  expect((await withMutant(UNBOUNDED, () => played(scenario))).outcome).toMatchObject({
    ok: false,
    checker: 'blameless',
  })
})
