/**
 * Ordered messages from one thread to another. They go through a ring (ring.ts). What the ring refuses spills over to
 * a `MessagePort`, which also wakes the reader, and sequence numbers restore the order.
 */
import { setImmediate } from 'node:timers'
import type { MessagePort } from 'node:worker_threads'
import { Queue } from '../../protocol/tools/queue.ts'
import { isPrivateBytes, isRecord, Ring, ringMemory } from './ring.ts'

const AWAKE = 0
const TAKEN = 1

/** How long the reader handles messages before its timers and sockets get a turn. */
const SLICE_MS = 2

/** Spilled bytes after which the writer lets the reader catch up, and what each message counts beyond its bytes. */
const SPILL_LIMIT = 8 * 1024 * 1024
const SPILL_OVERHEAD = 16 * 1024

type Spilled<Message> = readonly [sequence: number, message: Message]

export interface PipeMemory {
  readonly ring: SharedArrayBuffer
  readonly flags: SharedArrayBuffer
}

export function pipeMemory(): PipeMemory {
  return { ring: ringMemory(), flags: new SharedArrayBuffer(8) }
}

export class PipeWriter<Message> {
  readonly #ring: Ring
  readonly #flags: Int32Array
  readonly #port: MessagePort
  #sent = 0
  #spilledBytes = 0
  /** How many messages the reader had taken when a wait last timed out. */
  #stuckAt: number | undefined

  constructor({ ring, flags }: PipeMemory, port: MessagePort) {
    this.#ring = new Ring(ring)
    this.#flags = new Int32Array(flags)
    this.#port = port
  }

  /** The writer should {@link PipeWriter.flush}, unless it has flow control of its own. */
  get isFull(): boolean {
    return this.#spilledBytes > SPILL_LIMIT
  }

  write(message: Message): void {
    if (!this.#ring.write(this.#sent, message)) {
      this.#spilledBytes += SPILL_OVERHEAD
      this.#port.postMessage([this.#sent, this.#trimmed(message)])
    } else if (Atomics.exchange(this.#flags, AWAKE, 1) === 0) this.#port.postMessage(null)
    this.#sent = (this.#sent + 1) | 0
  }

  /** Blocks until the reader has handled everything. After a timeout, it fails at once until the reader moves again. */
  flush(timeoutMs: number): boolean {
    const deadline = performance.now() + timeoutMs
    for (let taken = Atomics.load(this.#flags, TAKEN); taken !== this.#sent; taken = Atomics.load(this.#flags, TAKEN)) {
      if (
        taken === this.#stuckAt ||
        Atomics.wait(this.#flags, TAKEN, taken, deadline - performance.now()) === 'timed-out'
      ) {
        this.#stuckAt = taken
        return false
      }
    }
    this.#spilledBytes = 0
    return true
  }

  /** Cloning a view copies its whole buffer, which is often Node's pool. */
  #trimmed(value: unknown): unknown {
    if (isPrivateBytes(value)) {
      this.#spilledBytes += value.length
      return value.buffer.byteLength <= 1.01 * value.length ? value : new Uint8Array(value)
    }
    if (Array.isArray(value)) return value.map((item) => this.#trimmed(item))
    return isRecord(value)
      ? Object.fromEntries(Object.entries(value).map(([key, item]) => [key, this.#trimmed(item)]))
      : value
  }
}

export class PipeReader<Message> {
  readonly #ring: Ring
  readonly #flags: Int32Array
  readonly #handle: (message: Message) => void
  /** Bound: {@link SPILL_LIMIT}, or the writer's own flow control. */
  readonly #spilled = new Queue<Spilled<Message>>()
  #taken = 0
  #isScheduled = false

  constructor({ ring, flags }: PipeMemory, handle: (message: Message) => void) {
    this.#ring = new Ring(ring)
    this.#flags = new Int32Array(flags)
    this.#handle = handle
  }

  listen(port: MessagePort): void {
    port.on('message', (spilled: Spilled<Message> | null) => {
      if (spilled !== null) this.#spilled.push(spilled)
      this.#schedule()
    })
  }

  get #hasNext(): boolean {
    return this.#ring.has(this.#taken) || this.#spilled.first?.[0] === this.#taken
  }

  /** Not within the port's listener, which Node calls up to a thousand times before it runs anything else. */
  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    setImmediate(() => {
      this.#isScheduled = false
      this.runSlice()
    })
  }

  /** Handles waiting messages for up to {@link SLICE_MS}. */
  runSlice(): void {
    const deadline = performance.now() + SLICE_MS
    try {
      while (this.#hasNext && performance.now() < deadline) this.#handle(this.#take())
    } finally {
      Atomics.store(this.#flags, TAKEN, this.#taken)
      Atomics.notify(this.#flags, TAKEN)
      // Cleared before the last look, so that a message written in between is seen here or wakes this reader.
      Atomics.store(this.#flags, AWAKE, 0)
      if (this.#hasNext) this.#schedule()
    }
  }

  #take(): Message {
    const spilled = this.#spilled.first?.[0] === this.#taken ? this.#spilled.shift() : undefined
    this.#taken = (this.#taken + 1) | 0
    return spilled === undefined ? (this.#ring.read() as Message) : spilled[1]
  }
}
