/**
 * The assignment of 0.20: rendezvous hashing with bounded loads. Members of that release declare nothing, so all hosts
 * compute it while one of them is listed. Delete this file when 0.20 is no longer the last release.
 */
import { finishHash, hashText } from '../../protocol/tools/hash.ts'
import type { Assignment, Candidate, Share } from './assignment.ts'
import { type Id, type Ids, indexIn, type Job, NO_KEYS, STEPS, union } from './keys.ts'
import { NOBODY } from './loads.ts'

/** How far above its share a host may be, in tenths. */
const SPARE_TENTHS = 1

class HashedAssignment implements Assignment {
  readonly #names: readonly string[]
  readonly #ids: Ids
  /** For each ID, the index of its owner's name. */
  readonly #owners: Int32Array

  constructor(names: readonly string[], ids: Ids, owners: Int32Array) {
    this.#names = names
    this.#ids = ids
    this.#owners = owners
  }

  ownerOf(id: Id): string | undefined {
    return this.#names[this.#owners[indexIn(this.#ids, id)] ?? NOBODY]
  }

  shareOf(name: string): Share {
    const host = this.#names.indexOf(name)
    return { claims: [...this.#ids.filter((_, index) => this.#owners[index] === host)], surplus: new Map(), free: [] }
  }

  mayLend(): boolean {
    return false
  }
}

/**
 * Each key goes to the host that ranks first for it, among those that have set it. The keys that find that host full then
 * go to their best host with room, or else to the least loaded.
 */
export function* previousAssignment(unsorted: readonly Candidate[]): Job<Assignment> {
  const hosts = unsorted.toSorted((one, other) => (one.name < other.name ? -1 : 1))
  const lists = [...Map.groupBy(hosts.keys(), (host) => (hosts[host] as Candidate).list.digest).values()].map(
    (members): Walk => ({ members, ids: (hosts[members[0] as number] as Candidate).list.ids, at: 0 }),
  )
  let ids = NO_KEYS.ids
  for (const list of lists) {
    ids = union(ids, list.ids)
    yield
  }
  const share = ids.length / hosts.length
  const room = Math.max(Math.ceil(share), Math.floor((ids.length * (10 + SPARE_TENTHS)) / (10 * hosts.length)))
  const seeds = Uint32Array.from(hosts, ({ name }) => hashText(name))
  const owners = new Int32Array(ids.length).fill(NOBODY)
  const loads = new Int32Array(hosts.length)
  /** By how much each host is beyond its room. The first pass ignores that. */
  const excess = new Int32Array(hosts.length)
  for (const isFirstPass of [true, false]) {
    for (const list of lists) list.at = 0
    for (let index = 0; index < ids.length; index++) {
      if (index % STEPS === STEPS - 1) yield
      if (owners[index] !== NOBODY) continue
      const host = bestHost(ids[index] as Id, lists, seeds, excess)
      if (isFirstPass && (loads[host] as number) >= room) continue
      owners[index] = host
      loads[host] = (loads[host] as number) + 1
      if (!isFirstPass && (loads[host] as number) >= room) excess[host] = (excess[host] as number) + 1
    }
    excess.set(loads.map((load) => Number(load >= room)))
  }
  const names = hosts.map(({ name }) => name)
  return new HashedAssignment(names, ids, owners)
}

/** A list, the hosts that have it, and how far a pass over all IDs has come in it. */
interface Walk {
  readonly members: readonly number[]
  readonly ids: Ids
  at: number
}

/** The highest rank among those with the least excess. IDs must come in ascending order. */
function bestHost(id: Id, lists: readonly Walk[], seeds: Uint32Array, excess: Int32Array): number {
  const bits = id | 0
  let best = NOBODY
  let bestScore = -Infinity
  for (const list of lists) {
    const { ids, members } = list
    while (list.at < ids.length && (ids[list.at] as Id) < id) list.at++
    if (list.at === ids.length || ids[list.at] !== id) continue
    for (const host of members) {
      const score = finishHash(bits ^ (seeds[host] as number)) - (excess[host] as number) * 0x1_0000_0000
      if (score <= bestScore) continue
      best = host
      bestScore = score
    }
  }
  return best
}
