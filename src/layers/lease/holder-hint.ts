import type { HolderReport } from './codec.ts'

/** What a member has heard of the latest term. It has no bearing on safety, and expires unless it is confirmed. */
export class HolderHint {
  readonly #onChange: (holder: string | undefined) => void
  #term: { readonly name: string; readonly token: number; until: number; hasEnded: boolean } | undefined

  constructor(onChange: (holder: string | undefined) => void) {
    this.#onChange = onChange
  }

  get dueAt(): number {
    return this.#term?.until ?? Infinity
  }

  /** To be passed on. Undefined if this member knows of no recent term. */
  report(now: number): HolderReport | undefined {
    const term = this.#term
    if (term === undefined || now >= term.until) return undefined
    return { name: term.name, token: term.token, remainingMs: term.hasEnded ? 0 : Math.ceil(term.until - now) }
  }

  take({ name, token, remainingMs }: HolderReport, now: number): void {
    this.expire(now)
    const term = this.#term
    if (remainingMs === 0) this.end(token)
    else if (term?.token === token) term.until = Math.max(term.until, now + remainingMs)
    else if (token > (term?.token ?? 0)) {
      this.#term = { name, token, until: now + remainingMs, hasEnded: false }
      this.#onChange(name)
    }
  }

  /** Terms up to that token are over. The record stays for a while, so that a late report does not revive one. */
  end(token: number): void {
    const term = this.#term
    if (term === undefined || term.token > token || term.hasEnded) return
    term.hasEnded = true
    this.#onChange(undefined)
  }

  expire(now: number): void {
    if (this.#term === undefined || now < this.#term.until) return
    this.end(Infinity)
    this.#term = undefined
  }
}
