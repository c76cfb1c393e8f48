/** Merges the signals of all queues for the `message` event. A sender waits for as long as any of them asks it to. */
import { type HoldsContext, type HoldSignal, SenderHolds } from './sender-holds.ts'

type SignalsContext = Pick<HoldsContext, 'surroundings' | 'memory'> & {
  readonly signalSenders: HoldsContext['signal']
}

export class SendSignals {
  readonly #context: SignalsContext
  /** Those that hold any sender. Bound: the service's handlers and loops. */
  readonly #holding = new Set<SenderHolds>()

  constructor(context: SignalsContext) {
    this.#context = context
  }

  /** For one queue. Its holds never expire: a refused `send()` stops nobody else, and an accepted one would be lost. */
  newHolds(onStalled?: () => void): SenderHolds {
    const { surroundings, memory, signalSenders } = this.#context
    const signal = (type: HoldSignal, names: readonly string[]): void => {
      if (type === 'hold') this.#holding.add(holds)
      if (type === 'release') this.#holding.delete(holds)
      const due = names.filter((name) => !this.#isOverruled(type, name))
      signalSenders(type, due)
    }
    const holds: SenderHolds = new SenderHolds({ surroundings, memory, signal, onStalled, isForSends: true })
    return holds
  }

  #isOverruled(type: HoldSignal, name: string): boolean {
    if (type === 'release') return this.#holding.values().some((holds) => holds.has(name))
    if (type === 'stop') return this.#holding.values().some((holds) => holds.isFull && holds.stops(name))
    return type === 'resume' && this.#holding.values().some((holds) => holds.stops(name))
  }
}
