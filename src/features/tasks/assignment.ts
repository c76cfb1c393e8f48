/**
 * Where each key should run, given where the hosts have declared it. Hosts with the same input get the same result, and
 * it stays the same while they carry it out.
 */
import type { Catalog } from './catalog.ts'
import { type Holdings, type Id, indexIn, type Job, type KeyList, STEPS } from './keys.ts'
import { type Capacity, Loads, NOBODY } from './loads.ts'

export interface Candidate extends Capacity {
  readonly name: string
  readonly list: KeyList
  readonly holdings: Holdings
  /** Most of its tasks fail. */
  readonly isFailing: boolean
}

/** What one host is to do. */
export interface Share {
  readonly claims: readonly Id[]
  /** It keeps each of these until the named host asks for it. */
  readonly surplus: ReadonlyMap<Id, string>
  /** It has set these, and nobody has declared them, but they are meant for another host. */
  readonly free: readonly Id[]
}

export interface Assignment {
  /** The host that has declared that key, or else the one that is to claim it. */
  ownerOf(id: Id): string | undefined
  shareOf(name: string): Share
  /** False if the key is lent already, or if several hosts declare it: its lender may be taking it back. */
  mayLend(id: Id): boolean
}

/** So an outage of all hosts moves nothing, and no borrower gets more than twice its share. */
export function allowsLoans(fitHosts: number, allHosts: number): boolean {
  return 2 * fitHosts >= allHosts
}

/** `isReloading`: lists are changing, so a declared key moves only between hosts with equal lists. */
export function* assign(hosts: readonly Candidate[], catalog: Catalog, isReloading: boolean): Job<Assignment> {
  const assignment = new StickyAssignment(hosts, catalog)
  yield* assignment.compute(isReloading)
  return assignment
}

/** Keys, lists and hosts are given by their indexes. */
class StickyAssignment implements Assignment {
  readonly #hosts: readonly Candidate[]
  readonly #catalog: Catalog
  readonly #loads: Loads
  /** For each host, its list. For each list, its hosts. */
  readonly #listOf: readonly number[]
  readonly #hostsWith: readonly number[][]
  /** For each key: the lowest name that declares it, the declarer that counts as having it, and the host that should. */
  readonly #keepers: Int32Array
  readonly #holders: Int32Array
  readonly #owners: Int32Array
  /** Key: a lent key. */
  readonly #lenders = new Map<number, number>()
  /** The keys that several hosts declare, and those hosts. */
  readonly #rivals = new Map<number, number[]>()
  /** For each host, the keys that it is given here. They count as newer than those that only it declares. */
  readonly #received: readonly number[][]
  /** For a host that has had its turn to give, and for each list: its keys that are in that list, oldest first. */
  readonly #stacks = new Map<number, readonly number[][]>()

  constructor(hosts: readonly Candidate[], catalog: Catalog) {
    this.#hosts = hosts.toSorted((one, other) => one.rank - other.rank)
    this.#catalog = catalog
    this.#loads = new Loads(this.#hosts)
    this.#listOf = this.#hosts.map(({ list }) => catalog.digests.indexOf(list.digest))
    this.#hostsWith = catalog.digests.map(() => [])
    for (const [host, list] of this.#listOf.entries()) this.#hostsWith[list]?.push(host)
    this.#keepers = new Int32Array(catalog.ids.length).fill(NOBODY)
    this.#holders = this.#keepers.slice()
    this.#owners = this.#keepers.slice()
    this.#received = hosts.map(() => [])
  }

  *compute(isReloading: boolean): Job<void> {
    yield* this.#keepDeclared()
    const unsettled = yield* this.#settleRivals()
    this.#holders.set(this.#owners)
    yield* this.#placeFree()
    yield* this.#balance(unsettled, isReloading)
    yield* this.#lineUp()
    yield* this.#placeLent()
  }

  ownerOf(id: Id): string | undefined {
    const key = indexIn(this.#catalog.ids, id)
    const holder = this.#holders[key]
    return this.#hosts[(holder === NOBODY ? this.#owners[key] : holder) ?? NOBODY]?.name
  }

  mayLend(id: Id): boolean {
    const key = indexIn(this.#catalog.ids, id)
    return !this.#lenders.has(key) && !this.#rivals.has(key)
  }

  shareOf(name: string): Share {
    const { ids, kinds, listsOf } = this.#catalog
    const self = this.#hosts.findIndex((host) => host.name === name)
    const share = { claims: [] as Id[], surplus: new Map<Id, string>(), free: [] as Id[] }
    if (self === NOBODY) return share
    const hasSet = listsOf.map((lists) => lists.includes(this.#listOf[self] as number))
    for (let key = 0; key < ids.length; key++) {
      const owner = this.#owners[key] as number
      const keeper = this.#keepers[key]
      if (owner === self) share.claims.push(ids[key] as Id)
      else if (keeper === self) share.surplus.set(ids[key] as Id, (this.#hosts[owner] as Candidate).name)
      else if (keeper === NOBODY && hasSet[kinds[key] as number] === true && this.#lenders.get(key) !== self)
        share.free.push(ids[key] as Id)
    }
    return share
  }

  /** A key that only one host declares stays there. A lent key counts for its lender, so a loan moves no other key. */
  *#keepDeclared(): Job<void> {
    const [keepers, owners] = [this.#keepers, this.#owners]
    const counts = new Int32Array(this.#hosts.length)
    // The keeper must be the one that refuses a rival's claim, or it would not see the rival ask.
    const byName = [...this.#hosts.entries()].sort(([, one], [, other]) => (one.name < other.name ? -1 : 1))
    for (const [host, { holdings }] of byName) {
      for (const key of this.#catalog.keysOf(holdings)) {
        if (key < 0) this.#lenders.getOrInsert(~key, host)
        else if (keepers[key] === NOBODY) keepers[key] = host
        else this.#rivals.getOrInsert(key, [keepers[key] as number]).push(host)
      }
      yield
    }
    owners.set(keepers)
    for (const key of this.#rivals.keys()) owners[key] = NOBODY
    for (const [key, lender] of this.#lenders) owners[key] = lender
    for (const owner of owners) if (owner !== NOBODY) (counts[owner] as number)++
    for (const [host, count] of counts.entries()) this.#loads.add(host, count)
  }

  /** Both sides of a healed partition keep their share, and a moving key counts where it goes. Returns the rivals. */
  *#settleRivals(): Job<ReadonlySet<number>> {
    const unsettled = new Set<number>()
    let step = 0
    for (const [key, rivals] of this.#rivals) {
      if (++step % STEPS === 0) yield
      if (this.#lenders.has(key)) continue
      this.#give(key, this.#loads.leastOf(rivals))
      for (const host of rivals) unsettled.add(host)
    }
    return unsettled
  }

  /** Keys that few hosts have set go first. */
  *#placeFree(): Job<void> {
    const kinds = [...this.#byKind((key) => this.#owners[key] === NOBODY)]
    const groups = kinds.map(([kind, keys]) => ({ keys, takers: this.#takersOf(kind) }))
    let step = 0
    for (const { keys, takers } of groups.sort((one, other) => one.takers.length - other.takers.length))
      for (const key of keys) {
        if (++step % STEPS === 0) yield
        this.#give(key, this.#loads.leastOf(takers))
      }
  }

  /** The most loaded host gives its newest key to the least loaded one. A rival gives none, since its load is about to change. */
  *#balance(unsettled: ReadonlySet<number>, isReloading: boolean): Job<void> {
    const loads = this.#loads
    const settled = [...this.#hosts.keys()].filter((host) => !unsettled.has(host))
    /** They take nothing until they have given a declared key, or their own claims would keep them rivals. */
    const giving = new Set<number>()
    for (let donors = settled, hasMoved = false, step = 1; donors.length > 0; step++) {
      if (step % STEPS === 0) yield
      const donor = donors.reduce((most, host) => (loads.levelOf(host) >= loads.levelOf(most) ? host : most))
      const taker = this.#takerFrom(donor, giving, isReloading)
      if (taker === NOBODY) {
        donors = donors.filter((host) => host !== donor)
        // With unequal lists, a move can make room for a donor that had found no taker.
        if (donors.length === 0 && hasMoved) [donors, hasMoved] = [settled, false]
        continue
      }
      const key = this.#newestFor(donor, taker) as number
      if (this.#holders[key] !== NOBODY) giving.add(donor)
      loads.add(donor, -1)
      this.#give(key, taker)
      hasMoved = true
    }
  }

  /** The least loaded host that can take a key from the donor, and would still be below the donor's present level. */
  #takerFrom(donor: number, giving: ReadonlySet<number>, isReloading: boolean): number {
    const loads = this.#loads
    const level = loads.levelOf(donor)
    let taker = NOBODY
    for (let host = 0; host < this.#hosts.length; host++) {
      if (loads.nextLevelOf(host) >= level || !loads.precedes(host, taker) || giving.has(host)) continue
      if (loads.countOf(donor) === 1 && loads.countOf(host) === 0 && !this.#drawsSingleKey(host)) continue
      const key = this.#newestFor(donor, host)
      if (key === undefined) continue
      if (!isReloading || this.#holders[key] === NOBODY || this.#listOf[host] === this.#listOf[donor]) taker = host
    }
    return taker
  }

  /** Whether another host's only key moves to this idle one. That evens nothing, but spreads many names with few keys. */
  #drawsSingleKey(host: number): boolean {
    return this.#catalog.ids.length === 1 || this.#hosts[host]?.holdings.version === 0
  }

  /** The donor's newest key that the taker has set. */
  #newestFor(donor: number, taker: number): number | undefined {
    if (!this.#stacks.has(donor)) this.#stackUp(donor)
    const stack = this.#stacks.get(donor)?.[this.#listOf[taker] as number] as number[]
    while (stack.length > 0 && this.#owners[stack.at(-1) as number] !== donor) stack.pop()
    return stack.at(-1)
  }

  #stackUp(host: number): void {
    const stacks = this.#catalog.digests.map((): number[] => [])
    this.#stacks.set(host, stacks)
    for (const key of this.#catalog.keysOf((this.#hosts[host] as Candidate).holdings))
      if (key >= 0 && !this.#lenders.has(key)) this.#push(stacks, key)
    for (const key of this.#received[host] as number[]) this.#push(stacks, key)
  }

  #push(stacks: readonly number[][], key: number): void {
    const { kinds, listsOf } = this.#catalog
    for (const list of listsOf[kinds[key] as number] as number[]) stacks[list]?.push(key)
  }

  /** Each taker gets one stretch of the keys that move. When it declares that, the other stretches stay as they were. */
  *#lineUp(): Job<void> {
    const owners = this.#owners
    let step = 0
    for (const keys of this.#byKind((key) => owners[key] !== this.#holders[key]).values()) {
      if (++step % STEPS === 0) yield
      const takers = Int32Array.from(keys, (key) => owners[key] as number).sort()
      for (const [place, key] of keys.entries()) owners[key] = takers[place] as number
    }
  }

  /** A lent key stays with a fit host that has under twice its share, or else goes to a fit one. Failing that, it stays. */
  *#placeLent(): Job<void> {
    const isFit = (host: number): boolean => this.#hosts[host]?.isFailing === false
    const mayMove = allowsLoans(this.#hosts.filter(({ isFailing }) => !isFailing).length, this.#hosts.length)
    const evenLevel = this.#catalog.ids.length / this.#hosts.reduce((sum, { weight }) => sum + weight, 0)
    const unplaced: number[] = []
    for (const key of this.#lenders.keys()) {
      const borrower = this.#loads.leastOf((this.#rivals.get(key) ?? [this.#keepers[key] as number]).filter(isFit))
      if (borrower === NOBODY || this.#loads.levelOf(borrower) >= 2 * evenLevel) unplaced.push(key)
      else this.#give(key, (this.#holders[key] = borrower))
    }
    for (const [step, key] of unplaced.entries()) {
      if (step % STEPS === STEPS - 1) yield
      const lender = this.#lenders.get(key) as number
      const able = mayMove ? this.#takersOf(this.#catalog.kinds[key] as number) : []
      const taker = this.#loads.leastOf(able.filter((host) => host !== lender && isFit(host)))
      const keeper = (this.#holders[key] = this.#keepers[key] as number)
      if (taker !== NOBODY) this.#give(key, taker)
      else if (keeper !== NOBODY) this.#owners[key] = keeper
      else this.#keepers[key] = lender
    }
  }

  #byKind(test: (key: number) => boolean): ReadonlyMap<number, readonly number[]> {
    const { kinds } = this.#catalog
    const keys: number[] = []
    for (let key = 0; key < kinds.length; key++) if (test(key)) keys.push(key)
    return Map.groupBy(keys, (key) => kinds[key] as number)
  }

  /** The hosts that have set the keys of that kind. */
  #takersOf(kind: number): readonly number[] {
    return (this.#catalog.listsOf[kind] as number[]).flatMap((list) => this.#hostsWith[list] as number[])
  }

  #give(key: number, host: number): void {
    const stacks = this.#stacks.get(host)
    this.#owners[key] = host
    this.#loads.add(host, 1)
    if (stacks === undefined) this.#received[host]?.push(key)
    else this.#push(stacks, key)
  }
}
