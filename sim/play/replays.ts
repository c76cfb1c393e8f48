/**
 * The stranger of a scenario. From the start it records what hosts send. While one of its steps lasts, it sends some of that once more:
 * what it has just heard, or something old, also of members that have ended since. That goes to whom it was for, back to its sender, or
 * to somebody else, in the name of any of them. It has no key. Where nothing is sealed it also says what it has heard as somebody whom it
 * has made up, and that others whom it has made up are members.
 */
import { DEFAULT_PORT } from '../../src/runtime/seeds.ts'
import { below, fraction, type Random } from '../../src/protocol/tools/random.ts'
import { checkStrangers } from './checks/strangers.ts'
import { DatagramCodec, type ForgedDatagram } from '../simulation/datagrams.ts'
import { fork } from '../kernel/random.ts'
import type { Simulation } from '../simulation/simulation.ts'
import type { Stranger, Tape, TapedDatagram } from '../simulation/stranger.ts'
import type { Scenario, Step } from '../scenario/scenario.ts'

/** The chance that it sends what it has just heard: the copy then overtakes the answer. */
const AT_ONCE = 0.5

/** The chance that it makes up the sender of a datagram that it can read. */
const MADE_UP = 0.2

/** It makes up so many lives at the most. Their instances are the numbers below this, which no real one ever has. */
const MOST_MADE_UP = 1000

/** Of a longer datagram it makes up nothing, as there may be no room for two more claims. */
const MOST_CHANGED_BYTES = 1000

/** The chance that a datagram goes to whom it was for, and that it comes in the name of its sender. */
const AS_BEFORE = 0.4

export class Replays<S, M> {
  readonly #sim: Simulation<S, M>
  readonly #random: Random
  /** The second one only lends its address, as somebody who has nothing to do with it all. Undefined if the scenario has no such step. */
  readonly #strangers: readonly [active: Stranger, bystander: Stranger] | undefined
  readonly #tape: Tape | undefined
  readonly #codec = new DatagramCodec()
  /** Who has listed somebody whom it has made up. Bound: the first one. */
  readonly #believed: { readonly observer: string; readonly name: string }[] = []
  #untilMs = -Infinity
  #everyMs = Infinity
  #nextMs = 0

  constructor(sim: Simulation<S, M>, { seed, steps }: Scenario) {
    this.#sim = sim
    this.#random = fork(seed, 'replays')
    // Recording costs time and memory.
    if (!steps.some((step) => step.do === 'replay')) return
    this.#strangers = [sim.stranger(), sim.stranger()]
    sim.on('join', (observer, { name, instance }) => {
      if (Number.parseInt(instance, 16) < MOST_MADE_UP && this.#believed.length === 0) this.#believed.push({ observer, name })
    })
    this.#tape = this.#strangers[0].record().onDatagram((datagram) => this.#hear(datagram))
  }

  begin(step: Extract<Step, { readonly do: 'replay' }>): void {
    this.#sim.record.add(step)
    this.#untilMs = step.atMs + step.forMs
    this.#everyMs = 1000 / step.perSecond
  }

  /** Throws if it has achieved more than it may. */
  check(): void {
    if (this.#strangers !== undefined) checkStrangers(this.#sim, { believed: this.#believed, strangers: this.#strangers })
  }

  #hear(heard: TapedDatagram): void {
    const { now } = this.#sim
    if (now >= this.#untilMs || now < this.#nextMs || this.#strangers === undefined) return
    this.#nextMs = now + this.#everyMs
    const { from, to, bytes } = this.#happens(AT_ONCE) ? heard : this.#any()
    const addresses = [from, to, this.#any().from, ...this.#strangers.map(({ address }) => address)]
    const one = (): string => addresses[below(this.#random, addresses.length)] as string
    const receiver = this.#happens(AS_BEFORE) ? to : one()
    this.#strangers[0].send(receiver, this.#happens(MADE_UP) ? this.#madeUp(bytes) : bytes, { from: this.#happens(AS_BEFORE) ? from : one() })
  }

  /** The same message from somebody else, who says that he and a friend are members; as it was if it cannot be read. */
  #madeUp(bytes: Uint8Array): Uint8Array {
    const read = this.#codec.decode(bytes)
    if (!read.ok || bytes.length > MOST_CHANGED_BYTES) return bytes
    const [sender, friend] = [0, 1].map(() => {
      const number = below(this.#random, MOST_MADE_UP)
      return { name: `x${number}`, instance: number.toString(16).padStart(16, '0'), incarnation: number }
    }) as [ForgedDatagram['sender'], ForgedDatagram['sender']]
    const updates = [sender, friend].map((life) => {
      const host = (this.#strangers as readonly Stranger[])[below(this.#random, 2)]?.address as string
      return { claim: { ...life, state: 'alive', address: { host, port: DEFAULT_PORT } } as const }
    })
    return this.#codec.encode({ sender, message: read.packet.message, updates })
  }

  #happens(chance: number): boolean {
    return fraction(this.#random) < chance
  }

  /** Something that it has heard so far. */
  #any(): TapedDatagram {
    const datagrams = (this.#tape as Tape).datagrams
    return datagrams[below(this.#random, datagrams.length)] as TapedDatagram
  }
}
