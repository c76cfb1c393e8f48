/**
 * The rule that prevents overlap: a key starts only once every peer has confirmed this member's claim to it. A host
 * confirms only a key that it does not run, and its own claim to that key then begins again.
 */
import type { Id } from './keys.ts'
import type { Peer } from './peer.ts'
import type { Exchange } from './statement.ts'

export interface ClaimsParts {
  readonly peers: ReadonlyMap<number, Peer>
  readonly self: string
  readonly nextSerial: () => number
  /** `stop` must return before the task ends. */
  readonly runner: { holds(id: Id): boolean; stop(id: Id, kind: 'moved' | 'lost'): void }
}

export class Claims {
  /** Claims that do not run. Bound: the keys. */
  readonly waiting: Set<Id> = new Set()
  readonly #parts: ClaimsParts
  /** The keys that are assigned to this member, and the serial at which each claim began. Bound: the keys. */
  readonly #since = new Map<Id, number>()
  /** The highest of these serials. */
  #latest = 0

  constructor(parts: ClaimsParts) {
    this.#parts = parts
  }

  get ids(): Iterable<Id> {
    return this.#since.keys()
  }

  has(id: Id): boolean {
    return this.#since.has(id)
  }

  /** Withdraws the claims that are not kept, and adds those to `ids`. A withdrawn key runs on until its new owner takes it. */
  set(isKept: (id: Id) => boolean, ids: Iterable<Id> = []): void {
    const { peers, runner, nextSerial } = this.#parts
    const serial = nextSerial()
    for (const id of this.#since.keys()) {
      if (isKept(id)) continue
      this.#since.delete(id)
      this.waiting.delete(id)
    }
    for (const id of ids) {
      if (this.#since.has(id)) continue
      this.#since.set(id, (this.#latest = serial))
      if (!runner.holds(id)) this.waiting.add(id)
    }
    for (const peer of peers.values()) {
      const refused = this.#claimedAmong(peer.refused)
      peer.isDue ||= refused.size < peer.refused.size
      peer.refused = refused
      for (const id of peer.request.wanted) this.#answer(peer, id)
    }
  }

  /** These keys may have run elsewhere. Their runs here stop, and each claim needs new confirmations. */
  lose(ids: readonly Id[]): void {
    const { runner, nextSerial } = this.#parts
    const serial = nextSerial()
    for (const id of ids) {
      runner.stop(id, 'lost')
      if (this.#since.has(id)) this.#since.set(id, (this.#latest = serial))
    }
  }

  onStopped(id: Id): void {
    if (this.#since.has(id)) this.waiting.add(id)
    for (const peer of this.#parts.peers.values()) if (peer.request.wanted.has(id)) this.#answer(peer, id)
  }

  /** Every host has answered the claims up to this serial. */
  get answeredByAll(): number {
    return this.#parts.peers
      .values()
      .reduce((least, peer) => (peer.isIdle ? least : Math.min(least, peer.answered)), Infinity)
  }

  /** Removes up to `most` of the waiting claims that may start, and returns them. */
  takeConfirmed(answeredByAll: number, most: number): readonly Id[] {
    if (answeredByAll === 0 || this.waiting.size === 0) return []
    const refused = new Set(this.#parts.peers.values().flatMap((peer) => peer.refused))
    const mayStart = (id: Id): boolean => this.#sinceOf(id) <= answeredByAll && !refused.has(id)
    const confirmed = this.waiting.values().filter(mayStart).take(most).toArray()
    for (const id of confirmed) this.waiting.delete(id)
    return confirmed
  }

  /** Whether some host has yet to answer a claim that waits. Its answer also brings its latest holdings. */
  get awaitsAnswer(): boolean {
    const { answeredByAll } = this
    return this.waiting.values().some((id) => this.#sinceOf(id) > answeredByAll)
  }

  /** Whether a claim that had begun by that serial still waits. */
  waitsSince(serial: number): boolean {
    return this.waiting.values().some((id) => this.#sinceOf(id) <= serial)
  }

  /** Whether that peer has yet to confirm a claim that waits. */
  waitsFor(peer: Peer): boolean {
    return !peer.isIdle && this.waiting.values().some((id) => this.#isOpen(peer, id))
  }

  /** Whether there is a claim that the peer has not been sent, or a key that it is now to stop. */
  hasNewsFor(peer: Peer, answeredByAll: number): boolean {
    if (peer.isIdle) return false
    return this.#latest > peer.round || this.#takenFrom(peer, answeredByAll).some((id) => !peer.toldToStop.has(id))
  }

  read(peer: Peer, { round, wanted, taken, answered, refused }: Exchange): void {
    if (answered >= peer.validFrom && answered <= peer.round && !peer.isIdle) {
      peer.answered = answered
      peer.refused = this.#claimedAmong(refused)
    }
    const before = peer.request
    // Within a round, what is confirmed stays so.
    const open = round === before.round ? new Set(wanted).intersection(before.wanted) : new Set(wanted)
    peer.isDue ||= round === before.round ? open.size < before.wanted.size : open.size > 0
    peer.request = { round, wanted: open, taken: new Set(taken) }
    for (const id of open) this.#answer(peer, id)
  }

  write(peer: Peer, serial: number, answeredByAll: number): Exchange {
    const answer = { answered: peer.request.round, refused: [...peer.request.wanted] }
    if (peer.isIdle) return { round: peer.round, wanted: [], taken: [], ...answer }
    if (this.#latest > peer.round || peer.round === 0) peer.round = serial
    const wanted =
      this.#latest > peer.answered ? [...this.#since.keys()].filter((id) => this.#isOpen(peer, id)) : [...peer.refused]
    const taken = this.#takenFrom(peer, answeredByAll)
    peer.toldToStop = new Set(taken)
    return { round: peer.round, wanted, taken, ...answer }
  }

  /** If both claim the key, the lower name gets it. */
  #answer(peer: Peer, id: Id): void {
    const { self, runner, nextSerial } = this.#parts
    const isClaimed = this.#since.has(id)
    if (isClaimed && self < peer.name) return
    if (runner.holds(id)) return peer.request.taken.has(id) ? runner.stop(id, 'moved') : undefined
    peer.request.wanted.delete(id)
    peer.isDue = true
    if (isClaimed) this.#since.set(id, (this.#latest = nextSerial()))
  }

  /** A holder stops last, so that a slow third host causes no gap. A second copy stops at once. */
  #takenFrom({ refused }: Peer, answeredByAll: number): readonly Id[] {
    return [...refused].filter((id) => this.#sinceOf(id) <= answeredByAll || this.#parts.runner.holds(id))
  }

  #isOpen({ answered, refused }: Peer, id: Id): boolean {
    return this.#sinceOf(id) > answered || refused.has(id)
  }

  #claimedAmong(ids: Iterable<Id>): Set<Id> {
    return new Set(Iterator.from(ids).filter((id) => this.#since.has(id)))
  }

  #sinceOf(id: Id): number {
    return this.#since.get(id) as number
  }
}
