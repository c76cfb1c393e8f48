/** Carries out this member's share of an assignment. Hosts can differ in their assignments, and that must leave no gap. */
import { fraction } from '../../protocol/tools/random.ts'
import type { Surroundings } from '../../runtime/surroundings.ts'
import { Alarm } from './alarm.ts'
import type { Share } from './assignment.ts'
import type { Claims } from './claims.ts'
import type { Declarations } from './declarations.ts'
import type { Id } from './keys.ts'
import type { Peer } from './peer.ts'
import type { Runner } from './runner.ts'

/** For so long and up to half more, a free key is left to the host that should get it. */
const FREE_MS = 2000
/** Of more free keys than this, each host claims only a part at a time. */
const STEP_IN_KEYS = 64

export interface ShareKeeperParts {
  readonly surroundings: Pick<Surroundings, 'now' | 'timer' | 'randomness'>
  readonly peers: ReadonlyMap<number, Peer>
  readonly claims: Claims
  readonly declarations: Declarations
  readonly runner: Pick<Runner, 'runs' | 'stopCount'>
  readonly lent: ReadonlySet<Id>
  readonly hasSet: (id: Id) => boolean
  readonly wake: () => void
}

export class ShareKeeper {
  readonly #parts: ShareKeeperParts
  /** From the latest share. Bound of both: the keys. */
  #surplus = new Map<Id, string>()
  /** Since when each has been free. */
  #free = new Map<Id, number>()
  /** Set while keys are free. */
  readonly #alarm: Alarm
  /** The runner's, as of the latest declaration. */
  #stopCount = 0

  constructor(parts: ShareKeeperParts) {
    this.#parts = parts
    this.#alarm = new Alarm(parts.surroundings)
  }

  follow({ claims: assigned, surplus, free }: Share): void {
    const { claims, runner, hasSet, surroundings } = this.#parts
    const now = surroundings.now()
    this.#surplus = new Map(surplus.entries().filter(([id]) => claims.has(id) || runner.runs(id)))
    this.#takeAskedFor()
    const ids = new Set([...assigned, ...this.#surplus.keys()].filter(hasSet))
    claims.set((id) => ids.has(id), ids)
    this.#declare()
    this.#free = new Map(free.map((id) => [id, this.#free.get(id) ?? now]))
    this.#watchFree()
  }

  /** Catches up with the peers' requests and with the tasks that have begun to stop. */
  update(): void {
    const asked = this.#takeAskedFor()
    if (asked.size > 0) this.change((id) => !asked.has(id))
    else if (this.#stopCount !== this.#parts.runner.stopCount) this.#declare()
  }

  /** Changes the claims until the next share, as {@link Claims.set} does. */
  change(isKept: (id: Id) => boolean, ids: readonly Id[] = []): void {
    const { claims, hasSet } = this.#parts
    claims.set(isKept, ids.filter(hasSet))
    this.#declare()
  }

  /** Only the host that should get a key can make this member let go of it. */
  #takeAskedFor(): ReadonlySet<Id> {
    const asked = new Set<Id>()
    if (this.#surplus.size === 0) return asked
    for (const { name, request } of this.#parts.peers.values())
      for (const id of request.wanted) if (this.#surplus.get(id) === name) asked.add(id)
    for (const id of asked) this.#surplus.delete(id)
    return asked
  }

  /** A withdrawn key counts until its stop, by which time all hosts know of the new claim. So it never looks free. */
  #declare(): void {
    const { claims, runner, lent, declarations } = this.#parts
    const isKept = (entry: number): boolean =>
      entry < 0 ? lent.has(-entry) : !lent.has(entry) && (claims.has(entry) || runner.runs(entry))
    const claimed = lent.size === 0 ? claims.ids : Iterator.from(claims.ids).filter((id) => !lent.has(id))
    this.#stopCount = runner.stopCount
    declarations.declare(isKept, [...claimed, ...lent.values().map((id) => -id)])
  }

  /** The host that should claim them may list other hosts. Chance decides which host steps in. */
  #watchFree(): void {
    const { surroundings } = this.#parts
    if (this.#free.size === 0) return this.#alarm.cancel()
    if (this.#alarm.isSet) return
    const since = this.#free.values().reduce((earliest, each) => Math.min(earliest, each))
    const waitMs = FREE_MS * (1 + fraction(surroundings.randomness('tasks')) / 2)
    this.#alarm.set(Math.max(0, since + waitMs - surroundings.now()), () => this.#stepIn())
  }

  /** A host that has yet to answer may only be slow. If all claimed all its keys, they would slow each other further. */
  #stepIn(): void {
    const { surroundings, claims, peers, wake } = this.#parts
    const now = surroundings.now()
    const due = [...this.#free].flatMap(([id, since]) => (since <= now - FREE_MS ? id : []))
    const parts = Math.min(peers.size + 1, Math.ceil(due.length / STEP_IN_KEYS))
    const part = Math.floor(parts * fraction(surroundings.randomness('tasks')))
    const taken = claims.awaitsAnswer ? [] : due.filter((_, index) => index % parts === part)
    for (const id of due) this.#free.set(id, now)
    for (const id of taken) this.#free.delete(id)
    if (taken.length > 0) this.change(() => true, taken)
    this.#watchFree()
    wake()
  }
}
