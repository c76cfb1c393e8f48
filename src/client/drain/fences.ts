/**
 * The fences that a leaving member awaits. Each peer sends one once its service knows of the leave, behind all that it
 * has sent before. So a call in transit gets its reply, and a stream of later ones cannot hold the leave open.
 */
import type { Surroundings } from '../../surroundings.ts'

/** How long fences are awaited from peers that send nothing. */
const PATIENCE_MS = 1000

export class Fences {
  readonly #clock: Pick<Surroundings, 'now'>
  /** Names. Bound: the members, for both. */
  readonly #awaited = new Set<string>()
  readonly #fenced = new Set<string>()
  #heardAt = 0

  constructor(clock: Pick<Surroundings, 'now'>) {
    this.#clock = clock
  }

  /** Until when the missing fences are awaited, unless more arrives from their senders. */
  get awaitedUntil(): number {
    return this.#awaited.size === 0 ? -Infinity : this.#heardAt + PATIENCE_MS
  }

  has(name: string): boolean {
    return this.#fenced.has(name)
  }

  await(names: Iterable<string>): void {
    this.#heardAt = this.#clock.now()
    for (const name of names) this.#awaited.add(name)
  }

  giveUp(): void {
    this.#awaited.clear()
  }

  /** The fence of a peer with a backlog comes behind all of that. */
  onProgress(name: string): void {
    if (this.#awaited.size > 0 && this.#awaited.has(name)) this.#heardAt = this.#clock.now()
  }

  onFence(name: string): void {
    if (this.#awaited.delete(name)) this.#fenced.add(name)
  }

  forget(name: string): void {
    this.#awaited.delete(name)
    this.#fenced.delete(name)
  }
}
