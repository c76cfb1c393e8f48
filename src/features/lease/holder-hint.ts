import type { HolderReport } from './codec.ts'

export interface KnownTerm {
  readonly name: string
  readonly token: number
  readonly until: number
  /** The monotonic clock may stop while the machine is suspended. */
  readonly wallUntil: number
}

/** What a member has heard of the latest term. It has no bearing on safety, and expires unless it is confirmed. */
export class HolderHint {
  readonly #termMs: number
  readonly #wallClock: () => number
  readonly #onChange: ((term: KnownTerm | undefined) => void) | undefined
  #term: KnownTerm | undefined
  #hasEnded = false
  #latestToken = 0

  /** `onChange` is called when a term begins, is prolonged or ends. */
  constructor(termMs: number, wallClock: () => number, onChange?: (term: KnownTerm | undefined) => void) {
    this.#termMs = termMs
    this.#wallClock = wallClock
    this.#onChange = onChange
  }

  get dueAt(): number {
    return this.#term?.until ?? Infinity
  }

  /** That of the last term that was taken, even if it has expired since. */
  get latestToken(): number {
    return this.#latestToken
  }

  /** Undefined if this member knows of no recent term. */
  report(now: number): HolderReport | undefined {
    this.expire(now)
    const term = this.#term
    return term && { name: term.name, token: term.token, remainingMs: this.#hasEnded ? 0 : Math.ceil(term.until - now) }
  }

  /** The term is believed for at most `limitMs`, whatever the report says. */
  take({ name, token, remainingMs }: HolderReport, now: number, limitMs: number = Infinity): void {
    this.expire(now)
    if (remainingMs === 0) return this.end(token, now)
    const forMs = Math.min(remainingMs, limitMs, this.#termMs)
    const term = this.#term
    const isNews = term?.token === token ? !this.#hasEnded && now + forMs > term.until : token > (term?.token ?? 0)
    if (!isNews || forMs <= 0) return
    this.#term = { name, token, ...this.#deadlineIn(forMs, now) }
    this.#hasEnded = false
    this.#latestToken = token
    this.#onChange?.(this.#term)
  }

  /** Terms up to that token are over. The record stays for a term's length, so that a late report does not revive it. */
  end(token: number, now: number): void {
    if (this.#term === undefined || this.#term.token > token || this.#hasEnded) return
    this.#term = { ...this.#term, ...this.#deadlineIn(this.#termMs, now) }
    this.#hasEnded = true
    this.#onChange?.(undefined)
  }

  expire(now: number): void {
    if (this.#term === undefined || (now < this.#term.until && this.#wallClock() < this.#term.wallUntil)) return
    this.end(Infinity, now)
    this.#term = undefined
  }

  #deadlineIn(ms: number, now: number): Pick<KnownTerm, 'until' | 'wallUntil'> {
    return { until: now + ms, wallUntil: this.#wallClock() + ms }
  }
}
