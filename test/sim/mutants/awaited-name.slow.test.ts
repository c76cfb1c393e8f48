/** The checker `story` expects no join from a member that says that it awaits its name (N4). That must hide no fault. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import type * as Joining from '../../../src/protocol/lifecycle/join.ts'
import type * as Rosters from '../../../src/protocol/members/roster.ts'
import { mutant, withMutant } from './mutants.ts'

const FOUND = JSON.parse(
  readFileSync(new URL('../found/a-peer-replaced-while-a-name-is-probed.json', import.meta.url), 'utf8'),
)

async function outcomeOf(scenario) {
  const { play } = await import('../../../sim/play/play.ts')
  return (await play(scenario)).outcome
}

const endlessWait = mutant<typeof Joining>(
  'a member that awaits its name for ever',
  '../../../src/protocol/lifecycle/join.ts',
  ({ Join }) => ({
    Join: class extends Join {
      #hasAwaited = false
      override get awaitsName() {
        return (this.#hasAwaited ||= super.awaitsName)
      }
      override get withholdsPeers() {
        return this.awaitsName || super.withholdsPeers
      }
    },
  }),
)

const lateJoin = mutant<typeof Rosters>(
  'a member that has its name, and ignores the first ack of a successor',
  '../../../src/protocol/members/roster.ts',
  ({ Roster }) => ({
    Roster: class extends Roster {
      readonly #acked = new Set<string>()
      override onAck(entry, ack, now) {
        if (entry.listings === 0 || this.#acked.has(entry.claim.instance)) super.onAck(entry, ack, now)
        this.#acked.add(entry.claim.instance)
      }
    },
  }),
)

it('The scenario that needs the excuse passes', async () => {
  expect(await outcomeOf(FOUND)).toEqual({ ok: true })
})

it.each([
  { ...endlessWait, failure: /^convergence: / },
  { ...lateJoin, failure: /^story: .* was replaced, and its new instance did not join at once/ },
])('It catches $name', async (wrong) => {
  const outcome = await withMutant(wrong, () => outcomeOf(FOUND))
  expect(outcome).toMatchObject({ ok: false, message: expect.stringMatching(wrong.failure) })
})
