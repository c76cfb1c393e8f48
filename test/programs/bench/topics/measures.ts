/** The columns of the tables. Each function runs one round on one system, and returns samples by column title. */
import type { Trio } from './trio.ts'

export type Samples = Readonly<Record<string, readonly number[]>>
export type Measure = (trio: Trio, ms: number) => Promise<Samples>

function sizeText(bytes: number): string {
  return bytes < 1000 ? `${bytes} B` : `${bytes / 1000} kB`
}

export function throughput(bytes: number): Measure {
  return async (trio, ms) => {
    const cpuBefore = await trio.total('cpuMicros')
    const startedAt = performance.now()
    const count = await trio.publisher.call('flood', bytes, ms)
    await trio.delivered(count)
    const rate = (1000 * count) / (performance.now() - startedAt)
    const cpuMicros = ((await trio.total('cpuMicros')) - cpuBefore) / count
    return {
      [`${sizeText(bytes)}, messages a second`]: [rate],
      [`${sizeText(bytes)}, CPU per message, µs`]: [cpuMicros],
    }
  }
}

export function requestLatency(bytes: number): Measure {
  return async (trio, ms) => ({ [`${sizeText(bytes)} request, ms`]: await trio.publisher.call('ask', bytes, ms) })
}

/** From each call of `publish` to each subscriber's handler. */
export const idleLatency: Measure = async (trio, ms) => {
  for (const remote of trio.subscribers) await remote.call('recordArrivals')
  const sentAt = await trio.publisher.call('trickle', 100, ms)
  await trio.delivered(sentAt.length)
  const arrivals = await Promise.all(trio.subscribers.map((remote) => remote.call('takeArrivals')))
  const latencies = arrivals.flatMap((times) => times.map((at, index) => (at - (sentAt[index] as number)) / 1000))
  return { 'Idle topic, ms': latencies }
}
