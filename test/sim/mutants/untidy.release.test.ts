/** Each mutant restores a fault of 0.4 that tidy scenarios could not show. A few untidy ones must find it. */
import { expect, it } from 'vitest'
import type * as Sweeps from '../../../src/protocol/detection/sweep.ts'
import type * as Rosters from '../../../src/protocol/members/roster.ts'
import type * as Straying from '../../../src/runtime/strays.ts'
import { mutant, withMutant } from './mutants.ts'

/** Those with a step, among the kinds of fault that the mutant needs. */
const SCENARIOS = 40

function rosterWithout(name, rule) {
  return mutant<typeof Rosters>(name, '../../../src/protocol/members/roster.ts', ({ Roster }) => ({
    Roster: class extends Roster {
      constructor(parts, now) {
        const settings = { ...parts.settings, rules: { ...parts.settings.rules, [rule]: false } }
        // The engine adds some parts later.
        super(Object.create(parts, { settings: { value: settings } }), now)
      }
    },
  }))
}

const MUTANTS = [
  {
    ...rosterWithout('a restarted process that joins beside its predecessor', 'onePerAddress'),
    faults: ['crash', 'restart'],
    failure: /^story: .* its (prede|suc)cessor there, is listed/,
  },
  {
    ...mutant<typeof Sweeps>(
      'a heal left to random probes',
      '../../../src/protocol/detection/sweep.ts',
      ({ Sweep }) => ({
        Sweep: class extends Sweep {
          override nextTargets() {
            return []
          }
        },
      }),
    ),
    faults: ['vanish', 'cut'],
    failure: /^convergence: not reached/,
  },
  {
    ...mutant<typeof Straying>('a warning about stray probes', '../../../src/runtime/strays.ts', ({ Strays }) => ({
      Strays: class extends Strays {
        override isStray() {
          return false
        }
      },
    })),
    faults: ['vanish', 'readdressed', 'address-reuse'],
    failure: /^separation: foreign .* warned/,
  },
  {
    ...rosterWithout('a join without an ack', 'joinNeedsAck'),
    faults: ['vanish'],
    failure: /^story: .* about joiner.* cannot have answered/,
  },
]

async function firstFailure(faults) {
  const { drawUntidy } = await import('../../../sim/scenario/untidy.ts')
  const { play } = await import('../../../sim/play/play.ts')
  for (let seed = 1, played = 0; played < SCENARIOS; seed++) {
    const scenario = drawUntidy(seed, { faults, membersAtMost: 6 })
    if (scenario === undefined || scenario.steps.length === 0) continue
    played++
    const { outcome } = await play(scenario)
    if (outcome.ok) continue
    process.stdout.write(`caught with seed ${seed}, in scenario ${played}\n`)
    return outcome.message
  }
  return 'none'
}

it.each(MUTANTS)(
  'Untidy scenarios catch $name',
  async (wrong) => {
    expect(await withMutant(wrong, () => firstFailure(wrong.faults))).toMatch(wrong.failure)
  },
  600_000,
)
