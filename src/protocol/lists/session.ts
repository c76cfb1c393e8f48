/**
 * A session with one member about its list: it takes the whole list (list-client.ts), or finds where the list differs from
 * this member's own (comparison-client.ts). Its owner (greetings.ts) sends what `next` returns, and hands what comes in to `take`.
 */
import { MOST_MEMBERS } from '../members/rules.ts'
import type { Entry } from '../members/table.ts'
import type { Settings } from '../settings/settings.ts'
import { type Address, type Codec, CREDIT_LIMIT, type Instant, later, type Message, type Nonce, type Purpose, type Update } from '../types.ts'

export type Challenge = Extract<Message, { kind: 'challenge' }>
export type Want = Extract<Message, { kind: 'want' }>
export type Page = Extract<Message, { kind: 'page' }>
export type Compare = Extract<Message, { kind: 'compare' }>
export type Compared = Extract<Message, { kind: 'compared' }>

/** Whether a challenge's sender has joined a cluster (R1). Unless it says otherwise, one that lists a peer has. */
export function saysJoined({ hasJoined, digest }: Pick<Challenge, 'hasJoined' | 'digest'>): boolean {
  return hasJoined ?? digest.count > 1
}

/** The member at the other end. Its answers repeat the nonce; requests show it the cookie. */
export interface Partner {
  readonly address: Address
  readonly nonce: Nonce
  readonly cookie: Uint8Array
  /** It has answered the greeting within so many milliseconds. Default: not known. */
  readonly answeredWithinMs?: number
}

/** A list with more records than this cannot be that of a cluster: its source is lying, and another is tried. */
export const RECORD_LIMIT: number = MOST_MEMBERS

/** Why a list was taken: one of the purposes, or `return`: after an absence, what is known here is stale. */
export type Occasion = Purpose | 'return'

/** Who gave a list, and where it was asked for it: that need not be where it says it is. */
export interface Source {
  readonly name: string
  readonly address: Address
  /** Of the handshake, at most. */
  readonly roundTripMs: number
}

/** What a session has found. */
export interface Findings {
  /** Records that were given. */
  readonly updates: readonly Update[]
  /** Living members that the other list lacks. */
  readonly lacking: readonly Entry[]
}

export function bytesOf(updates: readonly Update[], codec: Codec): number {
  return updates.reduce((sum, update) => sum + codec.encodeUpdate(update).length, 0)
}

export interface Session {
  readonly partner: Partner
  readonly purpose: Purpose
  readonly startedAt: Instant
  readonly done: boolean
  readonly wakesAt: Instant
  readonly findings: Findings
  /** The request to send now; undefined if it is not time yet, 'given-up' if nothing came for too long. */
  next(now: Instant): Want | Compare | 'given-up' | undefined
  /** True for an answer that this session waits for. */
  take(message: Page | Compared, updates: readonly Update[], now: Instant): boolean
}

/** Read for each retry, since overload stretches the timeout only while it lasts. */
export type Timeouts = Pick<Settings, 'requestTimeoutMs'>

/** Requests without any progress before another source is tried. */
export const REQUEST_ATTEMPTS = 5

/** A page is first missed after so many times what the greeting took: it has four times the bytes of a greeting and its answer. */
const MISSED_AFTER_GREETINGS = 8

/** But not before this part of `requestTimeoutMs`, and not after the whole. */
const SOONEST_MISSED = 0.2

/**
 * When to ask again, and for how many pages: the same for lists and for comparisons.
 *
 * ```
 *   asked ── as many pages as were asked for, or all that was wanted ──► asked for what comes next, at once
 *     │ ▲
 *     └─┘ no progress in time: half as many pages; too often in a row: given up
 * ```
 */
export class Pace {
  readonly #timeouts: Timeouts
  /** For what is asked for the first time. */
  readonly #firstWaitMs: number
  #credit = CREDIT_LIMIT
  /** Pages of the last request that may still come. */
  #expected = 0
  #failures = 0
  #asksAt: Instant

  constructor(timeouts: Timeouts, { answeredWithinMs = Infinity }: Partner, now: Instant) {
    const { requestTimeoutMs } = timeouts
    this.#timeouts = timeouts
    this.#firstWaitMs = Math.min(requestTimeoutMs, Math.max(SOONEST_MISSED * requestTimeoutMs, MISSED_AFTER_GREETINGS * answeredWithinMs))
    this.#asksAt = now
  }

  get wakesAt(): Instant {
    return this.#asksAt
  }

  /** A page came that brought progress. */
  progressed(now: Instant): void {
    this.#expected--
    this.#failures = 0
    this.#asksAt = this.#expected > 0 ? later(now, this.#firstWaitMs) : now
  }

  /** Everything that the last request asked for is in. */
  answered(now: Instant): void {
    this.#expected = 0
    this.#asksAt = now
  }

  /** How many pages to ask for now; undefined if it is not time yet, 'given-up' if nothing came for too long. */
  next(now: Instant): number | 'given-up' | undefined {
    if (now < this.#asksAt) return undefined
    if (this.#expected > 0) {
      this.#failures++
      if (this.#failures >= REQUEST_ATTEMPTS) return 'given-up'
      this.#credit = Math.max(1, this.#credit >> 1)
    }
    this.#expected = this.#credit
    this.#asksAt = later(now, this.#failures === 0 ? this.#firstWaitMs : this.#timeouts.requestTimeoutMs)
    return this.#credit
  }
}
