/** Decides whether seeds without a port are also contacted at this member's own port. */
import { RollcallError } from '../../errors.ts'
import { type Address, addressText } from '../../protocol/types.ts'
import type { Surroundings, Timer } from '../surroundings.ts'
import type { RuntimeOptions } from '../port.ts'
import { DEFAULT_PORT } from '../seeds.ts'
import type { MemberAddresses } from './member-names.ts'
import { stallTimer } from '../stall-timer.ts'
import type { Warnings } from '../warnings.ts'

/** The least silence at a port. It covers a few lost handshakes. */
const SILENCE_MS = 1000

/** Once a peer is found at the own port, so many of the members' hosts are still tried at the default one in each round. */
const DEFAULTS_PER_ROUND = 3

interface FallbackParts {
  readonly options: RuntimeOptions
  readonly surroundings: Surroundings
  readonly warnings: Warnings
  readonly lifetime: AbortSignal
  /** The addresses of those seeds, at the default port. */
  readonly defaults: () => readonly Address[]
  readonly hasReplied: (address: Address) => boolean
  /** Whether nothing but this fallback makes a seed of that address. */
  readonly isGuess: (address: Address) => boolean
  readonly isSelf: (address: Address) => boolean
  readonly onBegin: () => void
}

/** One reply at the default port ends it for good: another cluster may use the own port, and an outage must not merge the two. */
export class PortFallback {
  readonly #parts: FallbackParts
  /** Undefined if there is no other port to try, or no need. */
  #port: number | undefined
  #hasBegun = false
  #isOverdue = false
  /** First for the default port, and then for the own one. */
  #silence: Timer | undefined
  /** Where a peer has replied at the own port. */
  #found: Address | undefined

  constructor(parts: FallbackParts) {
    const port = parts.options.advertise.port ?? parts.options.port
    this.#parts = parts
    this.#port = port === 0 || port === DEFAULT_PORT ? undefined : port
    parts.lifetime.addEventListener('abort', () => this.#silence?.cancel())
  }

  /** Called before the seeds are contacted. Returns the port to contact as well, if any. */
  review(): number | undefined {
    if (!this.#isNeeded()) return undefined
    if (this.#silence === undefined && this.#parts.defaults().length > 0) this.#afterSilence(() => this.#begin())
    return this.#hasBegun ? this.#port : undefined
  }

  /** The addresses at the default port that wait for a later round, of hosts that have a member at the own one. */
  skipped(round: number, members: MemberAddresses): readonly Address[] {
    const port = this.#port
    if (port === undefined || this.#found === undefined) return []
    const defaults = this.#parts.defaults().filter(({ host }) => members.has(addressText({ host, port })))
    const first = (round * DEFAULTS_PER_ROUND) % defaults.length
    return defaults.filter((_, index) => (index - first + defaults.length) % defaults.length >= DEFAULTS_PER_ROUND)
  }

  /** A port is closed. If all default ports are, there is no reply to wait for. */
  onRefused(hasRefused: (address: Address) => boolean): void {
    if (this.#silence !== undefined && !this.#hasBegun && this.#parts.defaults().every(hasRefused)) this.#begin()
  }

  /** Whether `start()` no longer waits for that address. The own port is only a guess, and another service may ignore it there. */
  isGivenUp(address: Address, hasRefused: boolean): boolean {
    const { isGuess, hasReplied } = this.#parts
    return (this.#isOverdue || hasRefused) && isGuess(address) && !hasReplied(address)
  }

  #afterSilence(action: () => void): void {
    const { options, surroundings } = this.#parts
    const silenceMs = Math.max(SILENCE_MS, 2 * options.settings.requestTimeoutMs)
    this.#silence?.cancel()
    this.#silence = stallTimer(surroundings, silenceMs, action, { unref: true })
  }

  #begin(): void {
    if (this.#hasBegun || !this.#isNeeded()) return
    this.#hasBegun = true
    this.#afterSilence(() => (this.#isOverdue = true))
    this.#parts.onBegin()
  }

  #isNeeded(): boolean {
    const { defaults, hasReplied, isGuess, isSelf, warnings } = this.#parts
    const port = this.#port
    if (port === undefined) return false
    const atOwnPort = this.#hasBegun ? defaults().map(({ host }) => ({ host, port })) : []
    this.#found ??= atOwnPort.find((address) => hasReplied(address) && !isSelf(address) && isGuess(address))
    const [found, atDefault] = [this.#found, defaults().find(hasReplied)]
    if (atDefault === undefined) return true
    if (found !== undefined) warnings.warn({ kind: 'seed-ports' }, () => twoPortsWarning(found, atDefault))
    this.#port = undefined
    return false
  }
}

function twoPortsWarning(atOwnPort: Address, atDefault: Address): RollcallError {
  return new RollcallError(
    'ROLLCALL_OPTIONS',
    `seeds without a port have replied at two ports: first at ${addressText(atOwnPort)}, this member's own port, and now at ` +
      `${addressText(atDefault)}. If those were separate clusters, they have merged; write each seed with its port, ` +
      'and give separate clusters different names',
  )
}
