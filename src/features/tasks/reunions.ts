/**
 * Decides which runs are `lost` when two hosts meet that have not listed each other. Each tells the other the size of its
 * *side*: the hosts among which it has run keys meanwhile. The smaller side loses, and so do two equal ones.
 */
import type { Surroundings } from '../../runtime/surroundings.ts'
import type { Claims } from './claims.ts'
import type { Peer } from './peer.ts'
import type { Planner } from './planner.ts'
import type { Runner } from './runner.ts'
import type { Statement } from './statement.ts'

/** The hosts of the other side return one by one, and must not count for this side meanwhile. */
const REUNION_MS = 10_000

export interface ReunionsParts {
  readonly surroundings: Pick<Surroundings, 'now'>
  readonly peers: ReadonlyMap<number, Peer>
  readonly planner: Pick<Planner, 'hostCount' | 'isAssigned'>
  readonly runner: Pick<Runner, 'ids'>
  readonly claims: Pick<Claims, 'lose'>
}

export class Reunions {
  readonly #parts: ReunionsParts
  /** This member's side cannot be larger until then. */
  #limit = { side: 0, until: -Infinity }

  /** The peers that were listed at its latest absence, and have yet to say that they have removed it. Bound: the members. */
  #silent = new Set<Peer>()

  constructor(parts: ReunionsParts) {
    this.#parts = parts
  }

  /** This member has stalled for long enough to be removed, and so was no side at all. */
  onAbsence(): void {
    this.#limitTo(0)
    this.#silent = new Set(this.#parts.peers.values())
  }

  /** A peer that has gone during the absence cannot say what it has run. */
  onLeave(peer: Peer): void {
    if (this.#silent.delete(peer) && this.#limited(1) === 0) this.#loseTo(peer)
  }

  onJoin(peer: Peer): void {
    const { planner } = this.#parts
    peer.ownSide = planner.isAssigned ? this.#limited(planner.hostCount) : 0
  }

  /** Call it before the peer has taken the session of this statement. */
  onSession(peer: Peer, { declaration }: Statement): void {
    const side = declaration?.side ?? 0
    this.#silent.delete(peer)
    if (peer.session !== undefined) {
      // This member has not removed the peer. It was a side only if most hosts have stayed with it.
      const rest = this.#limited(this.#parts.planner.hostCount - side)
      peer.ownSide = side > 0 && rest > side ? rest : 0
    }
    if (side > 0 && peer.ownSide > 0) this.#limitTo(this.#limited(peer.ownSide))
  }

  /** No key starts before the peer has answered, and its side counts only from then on. */
  compare(peer: Peer, { answered, declaration }: Statement): void {
    if (peer.hasCompared || answered < peer.ownSession) return
    const side = declaration?.side ?? 0
    peer.hasCompared = true
    if (side > 0 && side >= peer.ownSide) this.#loseTo(peer)
  }

  /** Its list may be unknown yet. */
  #loseTo(peer: Peer): void {
    const { claims, runner } = this.#parts
    const held = new Set(peer.holdings.entries)
    claims.lose(runner.ids.filter((id) => held.has(id) || peer.hasSet(id)))
  }

  #limited(side: number): number {
    return this.#parts.surroundings.now() < this.#limit.until ? Math.min(side, this.#limit.side) : side
  }

  #limitTo(side: number): void {
    this.#limit = { side, until: this.#parts.surroundings.now() + REUNION_MS }
  }
}
