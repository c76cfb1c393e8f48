/** Somebody on the virtual network who is no member: what it hears, records and sends. */
import { isIP } from 'node:net'
import { parseSeed, type Seed } from '../../src/runtime/seeds.ts'
import { type Address, addressText, type MessageKind } from '../../src/protocol/types.ts'
import { checkArguments } from './arguments.ts'
import type { Scheduler } from '../kernel/scheduler.ts'
import type { Machine } from '../machine/machine.ts'
import type { Network } from '../network/network.ts'
import { packetKind } from '../network/packets.ts'

/** A datagram as it is on the network. Addresses are texts such as `10.0.0.1:7390`. */
export interface TapedDatagram {
  /** When it was sent or, of one to the stranger, when it came. */
  readonly atMs: number
  readonly from: string
  readonly to: string
  /** A copy, which stays as it is. */
  readonly bytes: Uint8Array
  /** The kind of message that its header states, which is never sealed; undefined if it is not one of the library's. */
  readonly kind: MessageKind | undefined
}

/** A tape keeps this many datagrams, 80 MB at the most. */
const MOST_TAPED = 65_536

/** Datagrams in the order in which they came. It keeps the first 65,536 of them, and counts all. */
export class Tape {
  /** Bound: {@link MOST_TAPED}. */
  readonly #datagrams: TapedDatagram[] = []
  /** Bound: as many as the user registered. */
  readonly #handlers: ((datagram: TapedDatagram) => void)[] = []
  readonly #guard: (then: () => void) => void
  readonly #stop: () => void
  #packets = 0
  #bytes = 0

  /** @internal `stop` ends what records on it. */
  constructor(guard: (then: () => void) => void, stop: () => void) {
    this.#guard = guard
    this.#stop = stop
  }

  /** Each with `atMs`, `from`, `to`, `bytes` and the `kind` of its message. The list grows while it records. */
  get datagrams(): readonly TapedDatagram[] {
    return this.#datagrams
  }

  /** How many datagrams came. */
  get packets(): number {
    return this.#packets
  }

  /** How many bytes they had. */
  get bytes(): number {
    return this.#bytes
  }

  /** Calls back with each datagram as it comes, to answer it or send it back at once. */
  onDatagram(handler: (datagram: TapedDatagram) => void): this {
    checkArguments('onDatagram', { handler })
    this.#handlers.push(handler)
    return this
  }

  /** Records no more. What it has stays. */
  stop(): void {
    this.#stop()
  }

  /** @internal */
  add(atMs: number, from: Address, to: Address, bytes: Uint8Array): void {
    this.#packets++
    this.#bytes += bytes.length
    if (this.#datagrams.length >= MOST_TAPED && this.#handlers.length === 0) return
    const datagram = { atMs, from: addressText(from), to: addressText(to), bytes: new Uint8Array(bytes), kind: packetKind(bytes) }
    if (this.#datagrams.length < MOST_TAPED) this.#datagrams.push(datagram)
    for (const handler of this.#handlers) this.#guard(() => handler(datagram))
  }
}

/** What a stranger needs of the simulation. */
interface StrangerWorld {
  readonly network: Network
  readonly scheduler: Pick<Scheduler, 'nowMs'>
  /** The hosts of these names. */
  machines(names: readonly string[]): readonly Machine[]
  /** Must be called before anything is done from outside. */
  changed(): void
  /** Calls code of the user. */
  guard(then: () => void): void
}

/**
 * Somebody on the network who is no member. It has an address, and hears the datagrams to any port there. It is faster than all others:
 * partitions, links and packet handlers affect neither what it sends nor what it is sent. It has nothing to do with connections: who wants
 * one with it is refused, and it hears nothing of those between hosts.
 *
 * ```ts
 * const stranger = sim.stranger()
 * const tape = stranger.record({ from: ['m3'] })
 * await sim.run(10_000)
 * for (const { from, to, bytes } of tape.datagrams) stranger.send(to, bytes, { from })
 * ```
 */
export class Stranger {
  /** Its IP address. */
  readonly address: string
  /** The tape with what was sent to it. */
  readonly inbox: Tape
  readonly #world: StrangerWorld
  readonly #machine: Machine
  #packets = 0
  #bytes = 0

  /** @internal */
  constructor(address: string | undefined, world: StrangerWorld) {
    this.#world = world
    const { network, scheduler } = world
    let isOpen = true
    this.inbox = new Tape(world.guard, () => void (isOpen = false))
    this.#machine = network.addStranger(address, (from, to, bytes) => {
      if (isOpen) this.inbox.add(scheduler.nowMs, from, to, bytes)
    })
    this.address = this.#machine.address
  }

  /** How many packets and bytes it has sent so far. */
  get sent(): { readonly packets: number; readonly bytes: number } {
    return { packets: this.#packets, bytes: this.#bytes }
  }

  /**
   * Sends one datagram. Addresses are written as seeds are: `10.0.0.1:7390`, `10.0.0.1`, or the name of a host. `from` is where it
   * seems to come from, and where an answer goes. Default: this stranger.
   */
  send(to: string, bytes: Uint8Array, options: { readonly from?: string | undefined } = {}): void {
    checkArguments('send', { to, bytes, options })
    const [source, destination] = [this.#placeOf(options.from ?? this.address), this.#placeOf(to)]
    this.#world.changed()
    this.#packets++
    this.#bytes += bytes.length
    this.#world.network.forge(this.#machine, source, destination, bytes)
  }

  /**
   * Records the datagrams that hosts send from now on, whether they arrive or not; with `from` and `to` only those that these hosts send,
   * and those to these. What goes over connections, such as HTTP, is not recorded.
   */
  record(links: { readonly from?: readonly string[] | undefined; readonly to?: readonly string[] | undefined } = {}): Tape {
    checkArguments('record', { links })
    const { network, scheduler, machines, guard } = this.#world
    const [senders, receivers] = [links.from, links.to].map((names) => names && new Set(machines(names)))
    const stop = network.tap((from, to, source, destination, bytes) => {
      if (senders?.has(from) === false || (receivers !== undefined && (to === undefined || !receivers.has(to)))) return
      tape.add(scheduler.nowMs, source, destination, bytes)
    })
    const tape = new Tape(guard, stop)
    return tape
  }

  #placeOf(text: string): Address {
    const { host, port } = parseSeed(text) as Seed
    if (isIP(host) !== 0) return { host, port }
    const [machine] = this.#world.machines([host]) as readonly [Machine]
    return { host: this.#world.network.addressFor(this.#machine, machine), port }
  }
}
