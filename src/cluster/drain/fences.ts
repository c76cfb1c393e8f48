/**
 * The fences that a leaving member awaits. A peer sends each one behind all that it has sent before.
 *
 * The first says that its service knows of the leave. So a call in transit gets its reply, and a stream of later ones
 * cannot hold the leave open. The last says that its `send()` to this member returns false from now on.
 */
import type { Surroundings } from '../../runtime/surroundings.ts'
import { HANDLER_MS } from './deadline.ts'

/** How long fences are awaited from peers that send nothing. */
const PATIENCE_MS = 1000

export class Fences {
  readonly #clock: Pick<Surroundings, 'now'>
  /** Names. Bound: the members, for all five. */
  readonly #awaited = new Set<string>()
  /** Their first fence has arrived. */
  readonly #fenced = new Set<string>()
  /** They were awaited without result, and have sent nothing since. So they do not cost that time again. */
  readonly #silent = new Set<string>()
  /** They have been asked for the last fence, and it has not arrived. */
  readonly #sending = new Set<string>()
  /** They have been listed since the drain began. The first fence of any other peer may have come too early, or been lost. */
  readonly #listed = new Set<string>()
  #beganAt = 0
  #heardAt = 0

  constructor(clock: Pick<Surroundings, 'now'>) {
    this.#clock = clock
  }

  /** Until when the missing fences are awaited, unless more arrives from their senders. */
  get awaitedUntil(): number {
    return this.#awaited.size === 0 ? -Infinity : this.#heardAt + PATIENCE_MS
  }

  /** A fence that may never come is assumed after a while, or its sender's messages would extend the leave for ever. */
  hasFirst(name: string): boolean {
    return this.#fenced.has(name) || (!this.#listed.has(name) && this.#clock.now() >= this.#beganAt + HANDLER_MS)
  }

  lacksLast(name: string): boolean {
    return this.#sending.has(name)
  }

  begin(names: readonly string[]): void {
    this.#beganAt = this.#clock.now()
    for (const name of names) this.#listed.add(name)
    this.awaitFirst(names)
  }

  awaitFirst(names: readonly string[]): void {
    this.#heardAt = this.#clock.now()
    for (const name of names) this.#awaited.add(name)
  }

  awaitLast(names: readonly string[]): void {
    for (const name of names) this.#sending.add(name)
    this.awaitFirst(names.filter((name) => !this.#silent.has(name)))
  }

  giveUp(): void {
    for (const name of this.#awaited) this.#silent.add(name)
    this.#awaited.clear()
    this.#sending.clear()
  }

  /** The fence of a peer with a backlog comes behind all of that. */
  onProgress(name: string): void {
    if (this.#silent.delete(name) && this.#sending.has(name)) this.#awaited.add(name)
    const isDue = this.#sending.has(name) || !this.hasFirst(name)
    if (isDue && this.#awaited.has(name)) this.#heardAt = this.#clock.now()
  }

  onFence(name: string, isLast: boolean): void {
    if (isLast) this.forget(name)
    else if (!this.#sending.has(name) && this.#awaited.delete(name)) this.#fenced.add(name)
    else this.onProgress(name)
  }

  forget(name: string): void {
    for (const names of [this.#awaited, this.#fenced, this.#silent, this.#sending, this.#listed]) names.delete(name)
  }
}
