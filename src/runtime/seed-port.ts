/** Decides whether seeds without a port are also contacted at this member's own port. */
import type { Address } from '../protocol/types.ts'
import type { Surroundings, Timer } from '../surroundings.ts'
import type { RuntimeOptions } from './port.ts'
import { DEFAULT_PORT } from './seeds.ts'
import { stallTimer } from './stall-timer.ts'

/** The least silence at the default port. It covers a few lost handshakes. */
const SILENCE_MS = 1000

interface FallbackParts {
  readonly options: RuntimeOptions
  readonly surroundings: Surroundings
  readonly lifetime: AbortSignal
  /** The addresses of those seeds, at the default port. */
  readonly defaults: () => readonly Address[]
  readonly hasReplied: (address: Address) => boolean
  readonly onBegin: () => void
}

/** One reply at the default port ends it for good: another cluster may use the own port, and an outage must not merge the two. */
export class PortFallback {
  readonly #parts: FallbackParts
  /** Undefined if there is no other port to try, or no need. */
  #port: number | undefined
  #hasBegun = false
  #silence: Timer | undefined

  constructor(parts: FallbackParts) {
    const port = parts.options.advertise.port ?? parts.options.port
    this.#parts = parts
    this.#port = port === 0 || port === DEFAULT_PORT ? undefined : port
    parts.lifetime.addEventListener('abort', () => this.#silence?.cancel())
  }

  /** Called before the seeds are contacted. Returns the port to contact as well, if any. */
  review(): number | undefined {
    const { options, surroundings, defaults } = this.#parts
    if (!this.#isNeeded()) return undefined
    if (this.#silence === undefined && defaults().length > 0) {
      const silenceMs = Math.max(SILENCE_MS, 2 * options.settings.requestTimeoutMs)
      this.#silence = stallTimer(surroundings, silenceMs, () => this.#begin(), { unref: true })
    }
    return this.#hasBegun ? this.#port : undefined
  }

  /** A port is closed. If all default ports are, there is no reply to wait for. */
  onRefused(hasRefused: (address: Address) => boolean): void {
    if (this.#silence !== undefined && !this.#hasBegun && this.#parts.defaults().every(hasRefused)) this.#begin()
  }

  #begin(): void {
    if (this.#hasBegun || !this.#isNeeded()) return
    this.#hasBegun = true
    this.#parts.onBegin()
  }

  #isNeeded(): boolean {
    const { defaults, hasReplied } = this.#parts
    if (this.#port !== undefined && defaults().some(hasReplied)) this.#port = undefined
    return this.#port !== undefined
  }
}
