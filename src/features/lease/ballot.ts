import type { LeaseReply, LeaseRequest, LeaseVerdict } from './codec.ts'
import type { Obstacle, Obstacles } from './commands.ts'
import { type LeaseSettings, majorityOf } from './settings.ts'

const RETRANSMISSIONS_PER_LEASE = 25

export type Proposal = Pick<LeaseRequest, 'round' | 'action' | 'token' | 'isWatching' | 'hasJob'>

/** Sends a voter a request, or returns why it cannot. */
export type RequestVote = (voter: string, proposal: Proposal, now: number) => 'absent' | undefined

interface Seat {
  status: LeaseVerdict | Obstacle
  sendAt: number
  /** The voter has reported a live term under other settings. */
  objects?: boolean
}

/** One round of requests to all voters: retransmits them and counts the replies. */
export class Ballot {
  readonly proposal: Proposal
  readonly openedAt: number
  readonly openedAtWall: number
  deadline: number
  readonly #settings: LeaseSettings
  /** Keeps candidates that wait for the same vote from asking at the same time. */
  readonly #jitterMs: number
  /** Key: name. Bound: the voters. */
  readonly #seats: ReadonlyMap<string, Seat>

  constructor(settings: LeaseSettings, proposal: Proposal, jitterMs: number, now: number, wallClockMs: number) {
    this.proposal = proposal
    this.openedAt = now
    this.openedAtWall = wallClockMs
    this.deadline = now + settings.leaseMs / 2
    this.#settings = settings
    this.#jitterMs = jitterMs
    this.#seats = new Map(settings.voters.map((name) => [name, { status: 'silent', sendAt: now }]))
  }

  get dueAt(): number {
    let dueAt = this.deadline
    for (const { sendAt } of this.#seats.values()) dueAt = Math.min(dueAt, sendAt)
    return dueAt
  }

  get supporters(): readonly string[] {
    return this.#votersWith('granted')
  }

  get isWon(): boolean {
    return this.supporters.length >= majorityOf(this.#settings)
  }

  /** Whether a voter has reported a live term under other settings. */
  get isOpposed(): boolean {
    for (const { objects } of this.#seats.values()) if (objects === true) return true
    return false
  }

  /** The listed voters that have not replied. */
  get silent(): readonly string[] {
    return this.#votersWith('silent')
  }

  /** The voters that are not members. */
  get absent(): readonly string[] {
    return this.#votersWith('absent')
  }

  get isLost(): boolean {
    return this.#votersWith('granted', 'silent', 'storing').length < majorityOf(this.#settings)
  }

  /** Undefined if a majority is in working order, whoever has its votes. */
  get obstacles(): Obstacles | undefined {
    const working = this.#votersWith('granted', 'taken', 'stale', 'starting')
    if (working.length >= majorityOf(this.#settings)) return undefined
    return [...this.#seats]
      .filter(([name]) => !working.includes(name))
      .map(([name, { status }]) => [name, status as Obstacle])
  }

  transmit(request: RequestVote, now: number): void {
    for (const [name, seat] of this.#seats) {
      if (now < seat.sendAt) continue
      seat.sendAt = now + this.#settings.leaseMs / RETRANSMISSIONS_PER_LEASE
      seat.status = request(name, this.proposal, now) ?? (seat.status === 'absent' ? 'silent' : seat.status)
    }
  }

  /** False if the reply does not count. */
  record(voter: string, { round, verdict, waitMs }: LeaseReply, now: number): boolean {
    const seat = this.#seats.get(voter)
    if (round !== this.proposal.round || seat === undefined || seat.status === 'granted') return false
    seat.status = verdict
    seat.objects = verdict === 'mismatch' && waitMs > 0
    if (verdict !== 'storing') seat.sendAt = waitMs === 0 ? Infinity : now + waitMs + this.#jitterMs
    return true
  }

  onVacancy(voter: string, now: number): void {
    const seat = this.#seats.get(voter)
    if (seat !== undefined && seat.status !== 'granted') seat.sendAt = Math.min(seat.sendAt, now + this.#jitterMs)
  }

  #votersWith(...statuses: readonly Seat['status'][]): readonly string[] {
    return this.#settings.voters.filter((name) => statuses.includes((this.#seats.get(name) as Seat).status))
  }
}
