/** What the network offers two members, judged by the commands that it was given and not by what the members found. */
import { DATAGRAM_LIMIT } from '../../../src/wire/limits.ts'
import type { LatencyOptions } from '../../kernel/latency.ts'
import { Barriers } from '../../network/barriers.ts'
import { HEADERS_BYTES, type LinkOptions } from '../../network/link-options.ts'
import { applyBarrierChange, type BarrierChange, changesBarriers } from '../barrier-changes.ts'

/**
 * `broken` drops all datagrams, or all large ones. `poor` drops or delays some, so that no time can be promised. `stateful` is good
 * while the receiver keeps the flow open, and broken otherwise.
 */
export type Quality = 'good' | 'stateful' | 'poor' | 'broken'

/** The steps of a scenario that change a path. */
export type PathCommand =
  | BarrierChange
  | { readonly do: 'link'; readonly from: string; readonly to: string; readonly options: LinkOptions }
  | { readonly do: 'network'; readonly uplink?: string | undefined; readonly options: LinkOptions }
  | { readonly do: 'replay'; readonly atMs: number; readonly forMs: number }

export function changesPaths<Step extends { readonly do: string }>(
  step: Step,
): step is Extract<Step, Pick<PathCommand, 'do'>> {
  return ['partition', 'heal', 'cut', 'link', 'network', 'replay'].includes(step.do)
}

/** The longest one-way delay of a good link. */
const DELAY_LIMIT_MS = 100

export class Paths {
  /** Rises with each change. */
  revision: number = 0
  /** Until then an attacker resends datagrams, and so delivers some that a broken link has dropped. */
  replayUntilMs: number = 0
  readonly #barriers = new Barriers()
  /** Key: host. Bound: the hosts. */
  readonly #numbers = new Map<string, number>()
  /** Bound: one per directed link. */
  readonly #links = new Map<string, LinkOptions>()
  readonly #limitedUplinks = new Set<string>()
  #default: LinkOptions = {}

  /** Undefined stands for any other step, after which the checkers look again too. */
  apply(step: PathCommand | undefined): void {
    const numbers = (hosts: readonly string[]): number[] => hosts.map((host) => this.#numberOf(host))
    this.revision++
    if (step === undefined) return
    if (changesBarriers(step)) applyBarrierChange(this.#barriers, step, numbers)
    else if (step.do === 'link') this.#links.set(this.#linkKey(step.from, step.to), step.options)
    else if (step.do === 'replay') this.replayUntilMs = step.atMs + step.forMs
    else if (step.do === 'network') {
      if (step.uplink === undefined) this.#default = step.options
      else if (step.options.bytesPerSecond === undefined) this.#limitedUplinks.delete(step.uplink)
      else this.#limitedUplinks.add(step.uplink)
    }
  }

  quality(from: string, to: string): Quality {
    const [sender, receiver] = [this.#numberOf(from), this.#numberOf(to)]
    if (this.#barriers.separates(sender, receiver)) return 'broken'
    const own = this.#links.get(this.#linkKey(from, to))
    const option = <Name extends keyof LinkOptions>(name: Name): LinkOptions[Name] => own?.[name] ?? this.#default[name]
    if (option('loss') === 1 || (option('mtu') ?? Infinity) < DATAGRAM_LIMIT + HEADERS_BYTES) return 'broken'
    const { factor = 1, addMs = 0 } = option('slowPairs') ?? {}
    const heldMs = (option('reordering')?.byMs ?? 0) + (option('spikes')?.ms ?? 0)
    const isSlow = longestMs(option('latencyMs') ?? 1) * factor + addMs + heldMs > DELAY_LIMIT_MS
    const isLossy = Boolean(option('loss') || option('corruption') || option('bursts'))
    const isNarrow = option('bytesPerSecond') !== undefined || this.#limitedUplinks.has(from)
    if (isSlow || isLossy || isNarrow) return 'poor'
    return this.#barriers.filter(sender, receiver, 'udp', false) === undefined ? 'good' : 'stateful'
  }

  #linkKey(from: string, to: string): string {
    return `${this.#numberOf(from)} ${this.#numberOf(to)}`
  }

  #numberOf(host: string): number {
    const number = this.#numbers.get(host) ?? this.#numbers.size
    if (number === this.#numbers.size) this.#barriers.add()
    this.#numbers.set(host, number)
    return number
  }
}

/** A distribution has no longest latency, so this is one that few datagrams exceed. */
function longestMs(latency: LatencyOptions): number {
  if (typeof latency === 'number') return latency
  if (!('distribution' in latency)) return latency[1]
  return latency.distribution === 'exponential' ? 3 * latency.meanMs : (1 + 4 * latency.sigma) * latency.medianMs
}
