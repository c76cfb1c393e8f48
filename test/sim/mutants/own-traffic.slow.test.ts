/** Without a bound on what all streams together have in flight, a member's own traffic gets members removed. */
import { expect, it } from 'vitest'
import type { Scenario, Step } from '../../../sim/index.ts'
import type * as Window from '../../../src/layers/streams/shared-window.ts'
import { sample } from '../../full.ts'
import { mutant, withMutant } from './mutants.ts'

const UNBOUNDED = mutant<typeof Window>(
  'the shared window has no bound',
  '../../../src/layers/streams/shared-window.ts',
  ({ SharedWindow }) => ({
    SharedWindow: class<Stream> extends SharedWindow<Stream> {
      override get size(): number {
        return Infinity
      }
    },
  }),
)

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
  const played = async () => (await import('../../../sim/play/play.ts')).play(scenario)
  const { outcome, stats } = await played()
  expect(outcome).toEqual({ ok: true })
  expect(stats.membership.leaves.failed).toBe(0)
  expect((await withMutant(UNBOUNDED, played)).outcome).toMatchObject({ ok: false, checker: 'blameless' })
})
