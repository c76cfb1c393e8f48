/** Each rule of objects fails in silence when it is broken, so a script must catch each. */
import { expect, it } from 'vitest'
import { importMutant } from '../../import-mutant.ts'
import { answersNode } from '../../sim/node/hosts.ts'
import { GUARANTEES } from './guarantees.ts'
import { startLists } from './lists.ts'

answersNode()

/** The mistake, the guarantee that it breaks, the original code, and what replaces that. */
const MUTANTS: readonly (readonly [string, keyof typeof GUARANTEES, string, string])[] = [
  [
    'an unconditional save',
    'two owners both get on, and each write is stored once',
    'await database.save(this.key, loaded.state, { expected: loaded.version,',
    'await database.save(this.key, loaded.state, { expected: await database.version(this.key),',
  ],
  [
    'memory that is kept after a failed save',
    'a failed save leaves no trace in memory',
    'if (!isSaved) this.unload()',
    '',
  ],
  [
    'memory that is kept after a throw',
    'a write that throws changes nothing',
    '(await copy.load(CODES.notLoaded)).version === expected',
    'true',
  ],
  [
    'a retry of every write',
    'a write to a killed owner is not repeated, and a read moves on',
    '&& error.mayHaveRun === false',
    '',
  ],
  ['an unchecked read', 'a read sees what the other side of a split has written', 'loaded.checkedAt <= since', 'false'],
  [
    'no queue',
    'simultaneous writes load the object once, and each is stored once',
    'if (isIdle) void',
    'if (true) void',
  ],
  [
    'a rerun after every refusal',
    'a save that the client sends twice is applied once',
    'if (isSaved) return acknowledge(batch)',
    '',
  ],
  [
    'a leave that does not wait for a handler',
    'a deployment fails no call',
    'if (isCalledAsRead && !isRead)',
    "if (cluster.state === 'leaving') void cluster.close(); if (isCalledAsRead && !isRead)",
  ],
  [
    'a leave that does not wait for its own calls',
    'a leave fails no write whose save ends within it',
    'shared.support.method',
    'cluster.method',
  ],
  ['a reply that is encoded late', 'writes that share a save each get their own reply', 'new EarlyReply(', '('],
  ['a throw that counts after an unsaved write', 'a refusal rests on a saved state', 'batch.size === 0 }', 'true }'],
  [
    'a failed save that fails its whole batch',
    'bad data fails no other write, also if a save needs a log entry',
    'batch.size > 1 &&',
    'false &&',
  ],
  [
    'a rerun while a failed save may still arrive',
    'a failed save that arrives late doubles no write',
    'const retries: Retry<State>[] = []',
    'const retries = []; for (const call of batch.keys()) call.putBack(0); if (batch.size > 0) return true',
  ],
  [
    'a settling save whose result is trusted',
    'a save that a store skips does not rule out a late one',
    'loaded !== undefined && (await this.#parts.database.version(key, CODES.uncertain)) === loaded.version',
    'loaded !== undefined',
  ],
  ['a batch of any length', 'a save with a query for each entry stays in time', 'batch.size >= mostWrites ||', ''],
  ['a batch of any size', 'large writes make no huge save', 'bytes + inputBytes > MOST_BYTES ||', ''],
  ['a batch right after a spoiled one', 'frequent throws cost few more loads', 'beganAt < this.#aloneUntil', 'false'],
  [
    'a spoiled batch that is split up',
    'writes before a throw survive a slow load',
    'if (!this.isTaken) this.reject',
    'this.reject',
  ],
  [
    'a call that stays with an owner without its database',
    'writes pass over an owner without its database, in their order',
    'remote.code !== CODES.notLoaded ||',
    'true ||',
  ],
  [
    'a call that tries every owner',
    'a call passes over only one owner',
    '|| call.notLoaded !== undefined) return false',
    ') return false',
  ],
  [
    'writes that are sent again in another order',
    'writes pass over an owner without its database, in their order',
    'one.#place - other.#place',
    'other.#place - one.#place',
  ],
  [
    'a failed load that fails only the first write',
    'one failed load fails no waiting write',
    'if (isShared)',
    'if (false)',
  ],
  [
    'an overtaken write that is sent again',
    'a write that a later one has overtaken is not sent again',
    'if (turn?.isOvertaken)',
    'if (false)',
  ],
  [
    'open writes on two owners',
    'writes keep their order while their owner leaves',
    '|| round.owner.instance !== instance',
    '',
  ],
  [
    'a write behind one whose method may be missing',
    'a write of a method that the owner lacks keeps its place',
    'round.servers === servers || round.servers.has(instance)',
    'true',
  ],
  ['a leaving peer as the owner', 'a host serves its own calls when all are leaving', 'owner?.leaving ?', 'false ?'],
  [
    'an owner that does not watch its stalls',
    'a write does not begin after a pause that has removed its owner',
    'support.direct.watchStalls()',
    '',
  ],
  [
    'an owner that ignores a blocked event loop',
    'a write does not begin after a blocked event loop',
    'context.stalledMs ?? 0',
    '0',
  ],
  [
    'a write for a caller that is gone',
    'a write does not begin after its caller is cut off',
    'context.isGivenUp === true',
    'false',
  ],
  [
    'a refused write that is not sent again',
    'writes whose callers still wait succeed after a stall, in their order',
    'if (isUnwanted(error)) return true',
    'if (isUnwanted(error)) return false',
  ],
  [
    'a write that overtakes a refused one',
    'writes whose callers still wait succeed after a stall, in their order',
    '|| this.#refused.has(id)',
    '',
  ],
  ['no bound on queries', 'calls succeed again after an overload', 'this.#limit = 1', ''],
  [
    'a bound that ignores the client’s timeouts',
    'calls succeed again after an overload in which the client times out',
    'tookMs - (this.#fastestMs ?? 0) >= SLOW_FAILURE_MS',
    'false',
  ],
  ['a bound that stays full', 'queries that never settle block no later ones', '&& !this.#mayPass()', ''],
  ['a bound that does not grow', 'queries that never settle block no later ones', 'this.#limit +=', 'void'],
  ['a bound after any timeout', 'locked rows slow no other query', 'this.#succeededPlace > query.place', 'false'],
  ['a bound for ever', 'the bound is lifted after a quiet time', 'since - this.#heldAt > CALM * timeoutMs', 'false'],
  [
    'unloading only by count',
    'the least recently used objects make room in the heap',
    'heapRoom === undefined ||',
    'true ||',
  ],
  [
    'small objects that make room',
    'the service’s own data displaces no small object',
    'bytes <= plan.smallBytes',
    'false',
  ],
  [
    'the newest object that makes room',
    'one large object stays loaded',
    'slot?.newer !== undefined',
    'slot !== undefined',
  ],
  [
    'an unchecked result',
    'a write that returns a new state fails',
    'isUnchanged && isNextState',
    'false && isNextState',
  ],
  ['a check of what an outline does not show', 'a write may return something like its state', 'isWhole(before) &&', ''],
  [
    'unchecked parts',
    'a part that two keys share fails the second',
    'if (version === undefined) claimParts(state)',
    '',
  ],
  [
    'a frozen part that counts as shared',
    'keys may share what is frozen, bytes and instances',
    '&& !Object.isFrozen(value)',
    '',
  ],
  ['no reload for a Date', 'a value that is not restored fails', 'toRestore.length > 0 ? await', 'false ? await'],
  [
    'a reload for plain JSON',
    'a state that is restored is reloaded once, and plain JSON never',
    'toRestore.length > 0 ? await',
    'true ? await',
  ],
  ['a reload ahead of waiting writes', 'that reload fails no write beside a slow load', '&& !mayReload', '&& false'],
  [
    'an untested save',
    'a save that ignores the expected version fails, and no later write begins',
    '#isSaveTested = false',
    '#isSaveTested = true',
  ],
  [
    'a skipped save that counts as a mistake',
    'a correct save passes that test',
    'return await isStored(second)',
    'return true',
  ],
  [
    'a state that is kept after the test has changed it',
    'that test leaves no trace in an instance of a class',
    'if (clone === undefined) copy.unload()',
    '',
  ],
  ['a test on the state itself', 'that test leaves no trace in the state', 'clone ?? state', 'state'],
  [
    'a test ahead of waiting writes',
    'that test fails no write of an instance beside a slow load',
    '|| mayReload',
    '|| true',
  ],
  [
    'an instance of unknown size',
    'the service’s own data displaces no small object',
    'mayHideMore && plan.isCritical',
    'mayHideMore',
  ],
  [
    'an instance that hides nothing',
    'objects with private fields make room',
    'mayHideMore && plan.isCritical',
    'false',
  ],
  [
    'loads that only add',
    'each further object replaces one until a late collection',
    'if (usedBytes <= FULL * limitBytes)',
    'if (true)',
  ],
  [
    'two objects for one at maxLoaded',
    'garbage never lowers the number of objects',
    '&& this.#slots.size < maxLoaded',
    '',
  ],
  ['a warning for garbage', 'replacements for garbage cause no warning', '&& isNearlyFull(heap)', ''],
  ['silent replacements', 'only recently used objects cause a warning', 'this.#hasReplacedRecent &&', 'false &&'],
  ['a small object that replaces one', 'small objects replace none', 'isSmall(added, plan)', 'false'],
  [
    'a measured size that is trusted',
    'a lagging reading is refreshed for objects that may be large',
    'isCritical: true',
    'isCritical: false',
  ],
  [
    'a collection for each object',
    'small objects force no collection',
    'if (!isSmall(added, {',
    'if (true || !isSmall(added, {',
  ],
  ['unloading beside garbage', 'objects in use stay while the heap has room', 'if (used <= full)', 'if (false)'],
  ['a warning for idle objects', 'only recently used objects cause a warning', 'now() - idleSince < RECENT_MS', 'true'],
  [
    'collections that are followed for ever',
    'collections are not followed without objects',
    'if (this.isEmpty) this.#parts',
    'if (false) this.#parts',
  ],
  ['a bound after one failure', 'slow failures without a queue slow no other query', 'if (isAlone)', 'if (false)'],
  [
    'a bound after locked saves',
    'saves that fail while loads succeed slow no other query',
    'shared.passedAt > query.beganAt',
    'false',
  ],
  [
    'an owner for each method',
    'a method that the owner lacks does not stall a busy key',
    'now < substitute.until',
    'false',
  ],
  [
    'an unserved write that keeps its place',
    'a write that no host serves does not stall its key',
    'this.#aside = aside',
    '',
  ],
  [
    'a write that passes on any host',
    'writes of two methods keep their order while they wait for a host',
    '&& aside.instances.has(owner.instance)',
    '',
  ],
  [
    'a leave that misses an unsent write',
    'a leave finishes the writes that wait for their turn, and no loop prolongs it',
    'work === undefined && (isWaiting',
    'false && (isWaiting',
  ],
]

const load = async (...edits) => (await importMutant('objects', ...edits)).createObjects

it.each(MUTANTS)('A script catches %s', async (_, guarantee, original, mutated) => {
  const create = await load([original, mutated])
  const run = GUARANTEES[guarantee]((setup) => startLists({ ...setup, create }))
  await expect(run).rejects.toHaveProperty('name', 'AssertionError')
})

it('An unchanged copy passes those scripts', async () => {
  const create = await load()
  for (const guarantee of new Set(MUTANTS.map(([, name]) => name)))
    await GUARANTEES[guarantee]((setup) => startLists({ ...setup, create }))
})
