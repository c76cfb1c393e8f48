import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { importMutant } from '../import-mutant.ts'
import { answersNode } from '../sim/node/hosts.ts'
import { GUARANTEES } from './guarantees.ts'
import { hostsOf, NAMES } from './hosts.ts'
import { noOverlap, onceAfterHeal } from './properties.ts'

answersNode()

const SEARCH = { seed: 1, numRuns: 100, endOnFailure: true }
const mutant = async (...edits) => (await importMutant('tasks', ...edits)).createTasks

/** As beside hosts of 0.20. A lost run stops by itself, which would hide the next mistake. */
const NOTHING_IS_LOST = ['side: peer.ownSide', 'side: 0']
const STALE_CONFIRMATIONS = [NOTHING_IS_LOST, ['this.askAgain(serial)', 'this.isDue = true']]

/** The mistake, the guarantee that it breaks, and its edits: the original code, and what replaces that. */
const MUTANTS = [
  [
    'confirmations that outlast a removal',
    'a member that was removed, and has removed nobody, takes its keys back',
    ...STALE_CONFIRMATIONS,
  ],
  [
    'a start before the named hosts are listed',
    'two newcomers that have yet to meet start no key twice',
    ['hasMetAll = false', 'hasMetAll = true'],
  ],
  [
    'a new host that trusts what it has heard before',
    'two members that become hosts together start no key twice',
    ["if (role === 'host') for", 'if (false) for'],
  ],
  [
    'a holder that is stopped first',
    'a holder runs on while a third host is blocked',
    ['this.#sinceOf(id) <= answeredByAll || this.#parts.runner.holds(id)', 'true'],
  ],
]

it.each(MUTANTS)('A script catches %s', async (_, guarantee, ...edits) => {
  await expect(GUARANTEES[guarantee](await mutant(...edits))).rejects.toHaveProperty('name', 'AssertionError')
})

it('The first property finds an overlap if a key starts without confirmations', async () => {
  const create = await mutant(['this.#sinceOf(id) <= answeredByAll && !refused.has(id)', 'true'])
  await expect(fc.assert(noOverlap(create), SEARCH)).rejects.toHaveProperty(
    'cause.message',
    expect.stringMatching(/^overlap/),
  )
})

it('The second property finds confirmations that outlast a removal', { timeout: 300_000 }, async () => {
  const create = await mutant(...STALE_CONFIRMATIONS)
  await expect(fc.assert(onceAfterHeal(create), SEARCH)).rejects.toHaveProperty('cause.name', 'AssertionError')
})

it('Keys whose hashes collide run together', async () => {
  const create = await mutant(['text.isWellFormed() ? text :', "true ? 'the same' :"])
  await using hosts = hostsOf({ create, members: 1, keys: () => undefined })
  await hosts.sim.run(100)
  for (const keys of [['a'], ['a', 'b'], ['b']]) {
    hosts.set(NAMES[0], keys)
    await hosts.sim.run(1000)
    expect(hosts.runningOn(NAMES[0])).toEqual(keys)
  }
})

it('A copy without those mistakes passes the scripts', async () => {
  const create = await mutant(NOTHING_IS_LOST)
  for (const [, guarantee] of MUTANTS) await GUARANTEES[guarantee](create)
})
