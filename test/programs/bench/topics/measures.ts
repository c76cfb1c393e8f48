/** The columns of the tables. */
import { median } from '../figures.ts'
import { LARGE_WARM_UP, type Turn } from '../warm-up.ts'
import type { Trio } from './trio.ts'

export interface Round extends Turn {
  /** By column title. */
  readonly samples: Readonly<Record<string, readonly number[]>>
}

export interface Measure {
  /** Of its warm-up, for each system. */
  readonly leastCalls: number
  /** One round on one system. */
  run(trio: Trio, ms: number): Promise<Round>
}

function sizeText(bytes: number): string {
  return bytes < 1000 ? `${bytes} B` : `${bytes / 1000} kB`
}

function latencyRound(title: string, times: readonly number[]): Round {
  return { calls: times.length, cost: median(times), samples: { [title]: times } }
}

export function throughput(bytes: number): Measure {
  return {
    leastCalls: Math.min(100_000, 3e7 / bytes),
    async run(trio, ms) {
      const cpuBefore = await trio.total('cpuMicros')
      const startedAt = performance.now()
      const calls = await trio.publisher.call('flood', bytes, ms)
      await trio.delivered(calls)
      const rate = (1000 * calls) / (performance.now() - startedAt)
      const cost = ((await trio.total('cpuMicros')) - cpuBefore) / calls
      const size = sizeText(bytes)
      return {
        calls,
        cost,
        samples: { [`${size}, messages a second`]: [rate], [`${size}, CPU per message, µs`]: [cost] },
      }
    },
  }
}

export function requestLatency(bytes: number): Measure {
  return {
    leastCalls: bytes < 1000 ? 5000 : LARGE_WARM_UP.calls,
    run: async (trio, ms) =>
      latencyRound(`${sizeText(bytes)} request, ms`, await trio.publisher.call('ask', bytes, ms)),
  }
}

/** From each call of `publish` to each subscriber's handler. The throughput has warmed its code up. */
export const idleLatency: Measure = {
  leastCalls: 0,
  async run(trio, ms) {
    for (const remote of trio.subscribers) await remote.call('recordArrivals')
    const sentAt = await trio.publisher.call('trickle', 100, ms)
    await trio.delivered(sentAt.length)
    const arrivals = await Promise.all(trio.subscribers.map((remote) => remote.call('takeArrivals')))
    const latencies = arrivals.flatMap((times) => times.map((at, index) => (at - (sentAt[index] as number)) / 1000))
    return latencyRound('Idle topic, ms', latencies)
  },
}
