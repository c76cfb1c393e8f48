/** A publisher or subscriber in a process of its own. trio.ts calls its methods over IPC. */
import { setTimeout as sleep } from 'node:timers/promises'
import { burn } from '../../../processes/blocking.ts'
import { openNats, openRedis } from './broker-buses.ts'
import type { Bus, BusOptions, Incidents, Peers, Requests } from './bus.ts'
import { openDatagrams } from './datagram-bus.ts'
import { openTopic } from './topic-bus.ts'

export interface Report extends Incidents {
  readonly received: number
  readonly outOfSequence: number
  readonly cpuMicros: number
  readonly residentBytes: number
}

const SEQUENCE_DIGITS = 12
const BATCH = 200
/** Long enough for a delayed acknowledgement, after which a stream is idle. */
const IDLE_MS = 10

/** The monotonic clock that all processes of a host share. */
function nowMicros(): number {
  return Number(process.hrtime.bigint() / 1000n)
}

function openBus(options: BusOptions, peers: Peers, incidents: Incidents): Bus | Promise<Bus> {
  switch (options.kind) {
    case 'rollcall':
      return openTopic(options, peers, incidents)
    case 'datagrams':
      return openDatagrams(peers)
    case 'redis':
      return openRedis(options)
    case 'nats':
      return openNats(options)
  }
}

export class Participant {
  readonly #counts = { received: 0, outOfSequence: 0, suspicions: 0, gaps: 0 }
  readonly #arrivals: number[] = []
  #bus!: Bus
  #sequence = 0
  #work: (() => void) | undefined

  async open(options: BusOptions, peers: Peers, role: 'publisher' | 'subscriber'): Promise<string> {
    this.#bus = await openBus(options, peers, this.#counts)
    if (role === 'subscriber') await this.#bus.subscribe((message) => this.#receive(message))
    return this.#bus.address
  }

  /** Publishes as fast as backpressure allows. Returns the number of messages. */
  async flood(bytes: number, ms: number): Promise<number> {
    const [first, next, until] = [this.#sequence, this.#messages(bytes), performance.now() + ms]
    while (performance.now() < until) await this.#bus.publishMany(BATCH, next)
    return this.#sequence - first
  }

  /** Publishes with pauses. Returns the time of each call. */
  async trickle(bytes: number, ms: number): Promise<readonly number[]> {
    const [next, until] = [this.#messages(bytes), performance.now() + ms]
    const times: number[] = []
    while (performance.now() < until) {
      await sleep(IDLE_MS)
      times.push(nowMicros())
      await this.#bus.publish(next())
    }
    return times
  }

  async echo(): Promise<void> {
    await this.#requests.echo()
  }

  /** Sends one request at a time. Returns the milliseconds that each took. */
  async ask(bytes: number, ms: number): Promise<readonly number[]> {
    const [message, until] = ['x'.repeat(bytes), performance.now() + ms]
    const times: number[] = []
    while (performance.now() < until) {
      const startedAt = performance.now()
      const reply = await this.#requests.ask(message)
      times.push(performance.now() - startedAt)
      if (reply !== message) throw new Error('The reply differs from the request')
    }
    return times
  }

  /** Resolves when every message up to that number has arrived in order. */
  async expect(total: number): Promise<void> {
    const until = performance.now() + 30_000
    while (this.#sequence < total && performance.now() < until) await sleep(1)
    const { received, outOfSequence } = this.#counts
    if (received !== total || outOfSequence > 0)
      throw new Error(`Received ${received} of ${total}, ${outOfSequence} out of sequence`)
  }

  recordArrivals(): void {
    this.#work = () => this.#arrivals.push(nowMicros())
  }

  /** Ends the recording. */
  takeArrivals(): readonly number[] {
    this.#work = undefined
    return this.#arrivals.splice(0)
  }

  slowHandlers(ms: number): void {
    this.#work = () => burn(ms)
  }

  workInSlices(ms: number): void {
    setInterval(() => burn(ms), 0)
  }

  report(): Report {
    const { user, system } = process.cpuUsage()
    return { ...this.#counts, cpuMicros: user + system, residentBytes: process.memoryUsage.rss() }
  }

  /** The heap and buffers that survive garbage collection. Buffers are released by the second pass. */
  liveBytes(): number {
    gc?.()
    gc?.()
    const { heapUsed, arrayBuffers } = process.memoryUsage()
    return heapUsed + arrayBuffers
  }

  get #requests(): Requests {
    if (this.#bus.requests === undefined) throw new Error('This system has no requests')
    return this.#bus.requests
  }

  #messages(bytes: number): () => string {
    const padding = 'x'.repeat(bytes - SEQUENCE_DIGITS)
    return () => String(++this.#sequence).padStart(SEQUENCE_DIGITS, '0') + padding
  }

  #receive(message: string): void {
    this.#work?.()
    const sequence = Number(message.slice(0, SEQUENCE_DIGITS))
    if (sequence !== this.#sequence + 1) this.#counts.outOfSequence++
    this.#sequence = sequence
    this.#counts.received++
  }
}

const participant = new Participant()

process.on('disconnect', () => process.exit())
process.on('message', ([id, method, parameters]: [number, keyof Participant, unknown[]]) => {
  const result: unknown = Reflect.apply(participant[method], participant, parameters)
  void Promise.resolve(result).then((value) => process.send?.([id, value]))
})
