/** What services printed and requested. A swarm compares this between runs, to find out whether a fault mattered. */
import { type Asked, askedWords } from '../kernel/journal.ts'

/** Later lines and requests are not kept. */
const MAX_LINES = 2000
const MAX_REQUESTS = 10_000
const MAX_LENGTH = 200

export class Effects {
  readonly #lines: string[] = []
  readonly #requests: (readonly [host: string, request: Asked])[] = []

  printed(host: string, text: string): void {
    // Joining copies the slice, which would otherwise keep the whole text in memory.
    if (this.#lines.length < MAX_LINES) this.#lines.push([host, text.slice(0, MAX_LENGTH)].join(' '))
  }

  /** The request may get its outcome later. */
  requested(host: string, request: Asked): void {
    if (this.#requests.length < MAX_REQUESTS) this.#requests.push([host, request])
  }

  /** Each begins with the name of its host. */
  get texts(): readonly string[] {
    const requests = this.#requests.map(([host, request]) => `${host} ${askedWords(request).slice(0, MAX_LENGTH)}`)
    return [...this.#lines, ...requests]
  }
}
