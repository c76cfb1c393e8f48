import { setTimeout as sleep } from 'node:timers/promises'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { drawScenario } from '../../../sim/index.ts'
import { runScenario } from '../../../sim/play/play.ts'
import { importMutant } from '../../import-mutant.ts'
import { answersNode } from '../../sim/node/hosts.ts'
import { GUARANTEES } from './guarantees.ts'
import { hostsOf, NAMES, urls } from './hosts.ts'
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
    'a holder that is stopped first',
    'a holder runs on while a third host is blocked',
    ['this.#sinceOf(id) <= answeredByAll || this.#parts.runner.holds(id)', 'true'],
  ],
]

/** The first failure of generated scenarios over an ordinary service, which has no condition of its own. */
async function searched(create) {
  const service = ({ cluster }) => create(cluster, 'poll', () => () => sleep(200)).set(urls(12))
  for (let seed = 1; seed <= 10; seed++) {
    const { error } = await runScenario(
      drawScenario(seed, { membersAtLeast: 3, membersAtMost: 4, faults: ['crash'] }),
      { service },
    )
    if (error !== undefined) throw new Error(`seed ${seed}`, { cause: error })
  }
}

it.each(MUTANTS)('A script catches %s', async (_, guarantee, ...edits) => {
  await expect(GUARANTEES[guarantee](await mutant(...edits))).rejects.toHaveProperty('name', 'AssertionError')
})

const blamed = (problem: RegExp) => ({ checker: 'tasks', message: expect.stringMatching(problem) })
const STARTS_TWICE = blamed(/^tasks: the key .* runs twice: .* started it at/)

describe("The simulator's checker finds an overlap", () => {
  it('if a new host trusts what it has heard before', async () => {
    const create = await mutant(["if (role === 'host') for", 'if (false) for'])
    const script = GUARANTEES['two members that become hosts together start no key twice']
    await expect(script(create)).rejects.toMatchObject(STARTS_TWICE)
  })

  it('if a key starts without confirmations, in the first property', async () => {
    const create = await mutant(['this.#sinceOf(id) <= answeredByAll && !refused.has(id)', 'true'])
    await expect(fc.assert(noOverlap(create), SEARCH)).rejects.toMatchObject({ cause: STARTS_TWICE })
  })

  it('if a host confirms a key that is still stopping, in generated scenarios', async () => {
    const create = await mutant([
      "if (runner.holds(id)) return peer.request.taken.has(id) ? runner.stop(id, 'moved') : undefined",
      "runner.stop(id, 'moved')",
    ])
    await expect(searched(create)).rejects.toMatchObject({ cause: blamed(/has not finished stopping it/) })
  })
})

describe("The simulator's checker finds that a key does not return to one run", { timeout: 300_000 }, () => {
  it('if confirmations outlast a removal', async () => {
    await using hosts = hostsOf({ create: await mutant(...STALE_CONFIRMATIONS) })
    await hosts.sim.run(3000)
    hosts.sim.pause(NAMES[0], 15_000)
    await expect(hosts.sim.run(60_000)).rejects.toMatchObject(blamed(/runs twice, on .*, although/))
  })

  it("if a removed host's keys stay declared, in generated scenarios", async () => {
    const create = await mutant(['this.#peers.delete(listing)\nthis.wake()', ''])
    await expect(searched(create)).rejects.toMatchObject({ cause: blamed(/runs nowhere, although/) })
  })

  it('if a failed task is not restarted', async () => {
    const create = await mutant(['() => this.start(), unref)', '() => {}, unref)'])
    await using hosts = hostsOf({ create })
    await hosts.sim.run(3000)
    hosts.setBroken(NAMES[0], true)
    await expect(hosts.sim.run(60_000)).rejects.toMatchObject(blamed(/runs nowhere, although/))
  })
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
