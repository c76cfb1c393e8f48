/**
 * Keeps one member's successful writes to a key in the order of their calls.
 *
 * An owner runs what one member sends it in order. So the writes that are open at one time all go to one owner, as one
 * round. A write for another owner, or one that is sent again, waits until that round has ended.
 */
import type { Member } from '../../index.ts'
import type { Surroundings, Timer } from '../../runtime/surroundings.ts'

/** For one method: the instances that are known to have it. */
export interface Servers {
  has(instance: string): boolean
}

/** It serves a method that the key's owner lacks. */
export interface Substitute {
  readonly instance: string
  readonly until: number
}

/** A write that no host serves lets those of other methods go to the instances that have returned it. */
interface Aside {
  readonly servers: Servers
  readonly instances: ReadonlySet<string>
}

/** It bounds the search for the next write. */
const MOST_ASIDE = 1000

interface Round {
  readonly id: number
  readonly owner: Member
  /** Its writes that have no answer yet. */
  open: number
  /** One of its writes has come back. */
  isClosed: boolean
  /** Of the latest write. If the owner lacks that method, a write of another one would overtake it. */
  servers: Servers
  /** Of the latest write. */
  place: number
}

/** The open writes of one key. */
interface Lane {
  readonly key: string
  /** In the order of their calls, unless the round is closed. Bound: the service's own calls. */
  unsent: Set<Turn>
  round: Round | undefined
  nextPlace: number
  /** The place of the latest write that has succeeded. */
  savedPlace: number
  substitute: Substitute | undefined
}

interface Shared {
  /** Bound: the keys with open writes. */
  readonly lanes: Map<string, Lane>
  readonly timer: Surroundings['timer']
  nextRound: number
}

/** One for each kind, since its methods share their keys. */
export class WriteOrder {
  readonly #shared: Shared

  constructor(timer: Surroundings['timer']) {
    this.#shared = { lanes: new Map(), timer, nextRound: 0 }
  }

  /** The result must be ended. */
  enter(key: string): Turn {
    return new Turn(this.#shared, this.#shared.lanes.getOrInsertComputed(key, laneOf))
  }
}

/** The place of one write. */
export class Turn {
  readonly #shared: Shared
  readonly #lane: Lane
  readonly #place: number
  #wake: (() => void) | undefined
  #aside: Aside | undefined

  constructor(shared: Shared, lane: Lane) {
    this.#shared = shared
    this.#lane = lane
    this.#place = lane.nextPlace++
    lane.unsent.add(this)
  }

  /** A later write has succeeded, so this one must not be sent again. */
  get isOvertaken(): boolean {
    return this.#lane.savedPlace > this.#place
  }

  /** While the key has open writes, all go there. Each change of the owner would cost a pause and a load. */
  get substitute(): Substitute | undefined {
    return this.#lane.substitute
  }

  set substitute(substitute: Substitute) {
    this.#lane.substitute = substitute
  }

  /** The round in which it must now be sent. Undefined if it has to wait. */
  take(owner: Member, servers: Servers): number | undefined {
    const lane = this.#lane
    const place = this.#place
    if (lane.round !== undefined && (lane.round.place > place || !mayJoin(lane.round, owner, servers))) return undefined
    if (this.#first((aside) => aside.servers !== servers && aside.instances.has(owner.instance)) !== this)
      return undefined
    const round = (lane.round ??= { id: this.#shared.nextRound++, owner, open: 0, isClosed: false, servers, place })
    round.place = place
    round.open++
    round.servers = servers
    lane.unsent.delete(this)
    this.#wakeFirst()
    return round.id
  }

  /** Resolves when it may be its turn, or after that time. */
  wait(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = (this.#wake = () => {
        this.#wake = undefined
        timer.cancel()
        resolve()
      })
      const timer: Timer = this.#shared.timer(Math.ceil(ms), wake, { unref: false })
    })
  }

  /** Lets later writes pass during that pause. It may be overtaken afterwards. */
  async stepAside(aside: Aside, pause: Promise<void>): Promise<void> {
    this.#aside = aside
    this.#wakeFirst()
    await pause
    this.#aside = undefined
  }

  onSaved(): void {
    this.#lane.savedPlace = Math.max(this.#lane.savedPlace, this.#place)
  }

  /** It has come back, and has saved nothing. */
  putBack(): void {
    const lane = this.#lane
    lane.unsent.add(this)
    ;(lane.round as Round).isClosed = true
    this.#leaveRound()
  }

  end(): void {
    const lane = this.#lane
    if (lane.unsent.delete(this)) this.#wakeFirst()
    else this.#leaveRound()
    if (lane.round === undefined && lane.unsent.size === 0) this.#shared.lanes.delete(lane.key)
  }

  /** The first unsent write that cannot be passed. */
  #first(mayPass?: (aside: Aside) => boolean): Turn | undefined {
    let left = MOST_ASIDE
    for (const turn of this.#lane.unsent)
      if (turn.#aside === undefined || mayPass?.(turn.#aside) === false || left-- === 0) return turn
    return undefined
  }

  #leaveRound(): void {
    const lane = this.#lane
    const round = lane.round as Round
    if (--round.open > 0) return
    lane.round = undefined
    if (round.isClosed) lane.unsent = new Set([...lane.unsent].toSorted((one, other) => one.#place - other.#place))
    this.#wakeFirst()
  }

  #wakeFirst(): void {
    const first = this.#lane.unsent.size > 0 ? this.#first() : undefined
    if (first !== undefined) first.#wake?.()
  }
}

function laneOf(key: string): Lane {
  return { key, unsent: new Set(), round: undefined, nextPlace: 0, savedPlace: -1, substitute: undefined }
}

function mayJoin(round: Round, { instance }: Member, servers: Servers): boolean {
  if (round.isClosed || round.owner.instance !== instance) return false
  return round.servers === servers || round.servers.has(instance)
}
