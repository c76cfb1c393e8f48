/**
 * A seed on another machine that answers as this member may be a load balancer, which leads to others too. So the member
 * announces itself through it for a while, before it takes itself to be alone (H4).
 */
import type { Surroundings, Timer } from '../surroundings.ts'
import type { Endpoint } from '../endpoint.ts'
import type { RuntimeOptions } from '../port.ts'
import type { SeedRound, SeedSet } from './seed-set.ts'

/** A second attempt makes up for a lost packet. The end leaves it time for a round trip between continents. */
const SECOND_ATTEMPT_MS = 250
const END_MS = 900

interface BalancerSearchParts {
  readonly options: RuntimeOptions
  readonly surroundings: Surroundings
  readonly seeds: SeedSet
  readonly onEnd: () => void
}

export class BalancerSearch {
  readonly #parts: BalancerSearchParts
  #phase: 'unneeded' | 'running' | 'ended' = 'unneeded'
  #timers: readonly Timer[] = []

  constructor(parts: BalancerSearchParts) {
    this.#parts = parts
  }

  get isRunning(): boolean {
    return this.#phase === 'running'
  }

  /** Whether the engine must not conclude from this round that the member is alone. */
  doubts({ addresses }: SeedRound, endpoint: Endpoint): boolean {
    if (this.#phase === 'ended' || endpoint.engine.join.isSettled) return false
    return addresses.some((address) => this.#parts.seeds.isElsewhere(address, endpoint))
  }

  /** Begins once all seeds have answered as this member, and ends once it has a list. */
  review(endpoint: Endpoint): void {
    if (this.#phase === 'ended') return
    if (endpoint.engine.join.isSettled) return this.cancel()
    const { seeds, surroundings, options } = this.#parts
    const balancers = this.isRunning ? [] : seeds.balancers(endpoint)
    if (balancers.length === 0) return
    const attempt = (): void =>
      endpoint.driver.input((engine, now) => {
        for (const balancer of balancers) engine.searchBehind(balancer, now)
      })
    this.#phase = 'running'
    this.#timers = [
      surroundings.timer(SECOND_ATTEMPT_MS, attempt, options),
      surroundings.timer(END_MS, () => this.end(), options),
    ]
    attempt()
  }

  /** Nobody else has turned up. */
  end(): void {
    this.cancel()
    this.#parts.onEnd()
  }

  cancel(): void {
    this.#phase = 'ended'
    for (const timer of this.#timers) timer.cancel()
  }
}
