/**
 * Notices a fault of the network that the test undoes in the instant in which it began, before it has affected a packet.
 * It sees only the calls of `Simulation`'s methods, and so no step of a scenario.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Scheduler } from '../kernel/scheduler.ts'
import type { Machine } from '../machine/machine.ts'
import type { Network } from '../network/network.ts'
import type { NoEffectWarnings } from './no-effect.ts'

type Link = readonly [from: Machine, to: Machine]

/** A partition or a cut. */
interface Barrier {
  readonly method: 'partition' | 'cut'
  readonly links: () => IteratorObject<Link>
  /** How many packets barriers had stopped when it began. */
  readonly stopped: number
}

/** What `link()`, `uplink()` or `network()` configures. Without a host, it is all links. */
interface Target {
  readonly method: 'link' | 'uplink' | 'network'
  readonly from?: Machine
  readonly to?: Machine
}

export class FreshFaults {
  readonly #scheduler: Scheduler
  readonly #network: Network
  readonly #warnings: NoEffectWarnings
  /** The instant in which the faults of the next two collections began. Their bound: the test's calls in it. */
  #atMs = 0
  readonly #barriers = new Set<Barrier>()
  /** By {@link keyOf}: the link faults that no packet has met, with the options that they replaced. */
  readonly #unused = new Map<string, Target & { readonly before: object }>()
  /** By {@link keyOf}. Bound: the links. */
  readonly #options = new Map<string, object>()

  constructor(scheduler: Scheduler, network: Network, warnings: NoEffectWarnings, networkOptions: object) {
    this.#scheduler = scheduler
    this.#network = network
    this.#warnings = warnings
    this.#options.set(keyOf({ method: 'network' }), inEffect(networkOptions))
  }

  partition(
    hosts: readonly Machine[],
    groups: readonly (readonly string[])[],
    shared: readonly string[],
    carryOut: () => void,
  ): void {
    const sides = new Map(groups.flatMap((group, side) => group.map((name) => [name, side])))
    const parted = hosts.filter(({ name }) => !shared.includes(name))
    const links = (): IteratorObject<Link> =>
      linksBetween(parted, parted).filter(([from, to]) => sides.get(from.name) !== sides.get(to.name))
    this.#block('partition', links, carryOut)
    // It replaces the last partition.
    this.unblocked()
  }

  cut(from: readonly Machine[], to: readonly Machine[], isBothWays: boolean, carryOut: () => void): void {
    const links = (): IteratorObject<Link> =>
      linksBetween(from, to).flatMap((link): Link[] => (isBothWays ? [link, [link[1], link[0]]] : [link]))
    this.#block('cut', links, carryOut)
  }

  /** Call it after links were unblocked. A barrier is undone once none of its links is blocked. */
  unblocked(): void {
    this.#forgetOld()
    for (const barrier of this.#barriers) {
      if (barrier.links().some((link) => this.#network.isBlocked(...link))) continue
      this.#barriers.delete(barrier)
      if (barrier.stopped === this.#network.counters.cut) this.#warnings.undoneAtOnce(barrier.method)
    }
  }

  /** Call it after the options were set. A link fault is undone by the options before it, or by none. */
  configured(target: Target, given: object): void {
    this.#forgetOld()
    const key = keyOf(target)
    const options = inEffect(given)
    const fresh = this.#unused.get(key)
    const before = fresh?.before ?? this.#options.get(key) ?? {}
    this.#options.set(key, options)
    if (!isDeepStrictEqual(options, before) && Object.keys(options).length > 0)
      this.#unused.set(key, { ...target, before })
    else if (this.#unused.delete(key)) this.#warnings.undoneAtOnce(target.method)
  }

  /** Call it for each packet. */
  sent(from: Machine, to: Machine | undefined): void {
    if (this.#unused.size === 0) return
    this.#forgetOld()
    for (const [key, target] of this.#unused) {
      if ((target.from ?? from) === from && (target.to ?? to) === to) this.#unused.delete(key)
    }
  }

  #block(method: Barrier['method'], links: Barrier['links'], carryOut: () => void): void {
    this.#forgetOld()
    const isNew = links().some((link) => !this.#network.isBlocked(...link))
    carryOut()
    if (isNew) this.#barriers.add({ method, links, stopped: this.#network.counters.cut })
  }

  #forgetOld(): void {
    if (this.#atMs === this.#scheduler.nowMs) return
    this.#atMs = this.#scheduler.nowMs
    this.#barriers.clear()
    this.#unused.clear()
  }
}

function* linksBetween(senders: readonly Machine[], receivers: readonly Machine[]): Generator<Link> {
  for (const from of senders) for (const to of receivers) if (from !== to) yield [from, to]
}

function keyOf({ from, to }: Target): string {
  return `${from?.number} ${to?.number}`
}

/** `{ loss: 0 }` ends a fault, as `{}` does. */
function inEffect(options: object): object {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined && value !== 0))
}
