/** One sender and one receiver over a modelled link. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { isChunked } from '../../../../src/features/shared/streams/chunks.ts'
import { Grant } from '../../../../src/features/shared/streams/grant.ts'
import {
  INITIAL_CREDIT,
  LAST_BURST_LIMIT,
  STREAM_MESSAGE_LIMIT,
} from '../../../../src/features/shared/streams/limits.ts'
import { Receiver } from '../../../../src/features/shared/streams/receiver.ts'
import { Sender } from '../../../../src/features/shared/streams/sender.ts'
import { fraction } from '../../../../src/protocol/tools/random.ts'
import { seeded } from '../../../protocol/support.ts'

const CAPACITY = 1100

class Link {
  now = 0
  credit = 64
  sender = new Sender(1, CAPACITY, { smoothedMs: 2, variationMs: 1 }, 0)
  receiver = new Receiver(1)
  written = []
  received = []
  confirmed = []
  sentAt = []
  wasReset = false
  #travelling = []

  constructor({ seed = 1, loss = 0, duplication = 0, jitterMs = 0 } = {}) {
    Object.assign(this, { random: seeded(seed), loss, duplication, jitterMs })
  }

  write(length) {
    const index = this.written.length
    const message = { channel: index % 16, data: new Uint8Array(length).map((_, at) => at * 7 + index) }
    this.written.push(message)
    this.sender.write(message, this.now)
    this.#flush()
  }

  run(forMs) {
    const end = this.now + forMs
    while (!this.wasReset) {
      this.#travelling.sort((a, b) => a.at - b.at)
      const next = Math.min(this.#travelling[0]?.at ?? Infinity, this.sender.deadline, this.receiver.ackAt)
      if (next > end) break
      this.now = Math.max(this.now, next)
      if (this.#travelling[0]?.at === next) this.#travelling.shift().arrive()
      this.#flush()
    }
    this.now = end
  }

  #flush() {
    const poll = () => this.sender.poll(this.now) ?? this.sender.pollEarlyProbe(this.now)
    for (let segment = poll(); segment !== undefined; segment = poll()) {
      if (segment.payload.length > CAPACITY || !isChunked(segment.payload)) throw new Error('malformed payload')
      this.sentAt.push(this.now)
      const copy = { ...segment, payload: segment.payload.slice() }
      this.#carry(() => this.received.push(...this.receiver.onSegment(copy, this.now)))
    }
    if (this.receiver.ackAt > this.now) return
    const ack = this.receiver.takeAck({ credit: this.credit }, this.now)
    this.#carry(() => {
      const outcome = this.sender.onAck(ack, this.now)
      if (outcome === 'reset') this.wasReset = true
      else this.confirmed.push(...outcome)
    })
  }

  #carry(arrive) {
    for (let copies = fraction(this.random) < this.duplication ? 2 : 1; copies > 0; copies--) {
      if (fraction(this.random) >= this.loss)
        this.#travelling.push({ at: this.now + 1 + this.jitterMs * fraction(this.random), arrive })
    }
  }
}

const texts = (messages) => messages.map(({ channel, data }) => `${channel} ${Buffer.from(data).toString('base64')}`)

describe('A stream', () => {
  it('delivers each message once and in order under loss, duplication and reordering, and then falls silent', async () => {
    const faults = fc.record({
      seed: fc.nat(),
      loss: fc.constantFrom(0, 0.05, 0.2, 0.4),
      duplication: fc.constantFrom(0, 0.3),
      jitterMs: fc.constantFrom(0, 3, 200),
    })
    const length = fc.oneof(fc.nat(20), fc.integer({ min: CAPACITY - 8, max: CAPACITY + 2 }), fc.nat(20_000))
    const writes = fc.array(fc.tuple(length, fc.constantFrom(0, 0, 0, 3, 1500), fc.constantFrom(0, 1, 64, 64)), {
      maxLength: 40,
      size: 'max',
    })
    await fc.assert(
      fc.property(faults, writes, (options, steps) => {
        const link = new Link(options)
        for (const [bytes, pauseMs, credit] of steps) {
          link.credit = credit
          link.write(bytes)
          link.run(pauseMs)
        }
        link.credit = 64
        link.run(3_600_000)
        expect(texts(link.received)).toEqual(texts(link.written))
        expect([link.confirmed.length, link.sender.deadline, link.receiver.heldBytes]).toEqual([
          steps.length,
          Infinity,
          0,
        ])
      }),
      { numRuns: 200 },
    )
  })

  it('sends the first messages within the call, and batches the rest', () => {
    const link = new Link()
    for (let count = 0; count < 1000; count++) link.write(20)
    expect(link.sentAt).toHaveLength(INITIAL_CREDIT)
    link.run(100)
    expect([link.received.length, link.sentAt.length]).toEqual([1000, INITIAL_CREDIT + 20])
  })

  it('hardly retransmits on a link that only reorders', () => {
    const link = new Link({ jitterMs: 2 })
    link.write(1000 * (CAPACITY - 2) - 60_000)
    link.run(300)
    expect(link.received).toHaveLength(1)
    expect(link.sentAt.length).toBeLessThan(1000)
  })

  it('backs off from a silent peer, and starts over with each message', () => {
    const link = new Link({ loss: 1 })
    link.write(10)
    link.run(5000)
    expect(link.sentAt.splice(0)).toEqual([0, 25, 75, 125, 250, 500, 525, 1050, 2100, 2125, 4125])
    link.write(10)
    link.run(500)
    expect(link.sentAt).toEqual([5000, 5050, 5100, 5200, 5400])
  })

  it('backs off from a closed port, however much is written', () => {
    const link = new Link({ loss: 1 })
    for (let count = 0; count < 100; count++) {
      link.write(10)
      link.run(50)
      if (count === 1) link.sender.backoff.onRefused()
    }
    expect(link.sentAt).toEqual([0, 25, 75, 425, 2025, 4025])
  })

  it('stops while the receiver is paused, and resumes even if the new credit is lost', () => {
    const link = new Link()
    link.credit = 0
    for (let count = 0; count < 50; count++) link.write(CAPACITY - 2)
    link.run(10_000)
    expect(link.received).toHaveLength(INITIAL_CREDIT)
    expect(link.now - link.sender.progressAt).toBeLessThan(500)
    link.credit = 64
    link.run(500)
    expect(link.received).toHaveLength(50)
  })

  it('accepts a bounded amount from a sender that ignores the pause', () => {
    const grant = new Grant(() => false)
    const receiver = new Receiver(1, () => grant.admit())
    grant.setPaused(true)
    const segments = Array.from({ length: 3000 }, (_, sequence) => ({
      stream: 1,
      sequence,
      packet: sequence + 1,
      payload: Uint8Array.of(8, 0),
    }))
    expect(segments.flatMap((segment) => receiver.onSegment(segment, 0))).toHaveLength(4 * LAST_BURST_LIMIT)
  })

  it.each([
    ['has forgotten it', (link) => (link.receiver = new Receiver(1))],
    ['has freed its buffers', (link) => link.receiver.reset()],
    [
      'has seen a forged packet number',
      (link) => link.receiver.onSegment({ stream: 1, sequence: 0, packet: 1e9, payload: new Uint8Array() }, 0),
    ],
    ['gets an oversize message', (link) => link.write(STREAM_MESSAGE_LIMIT + 1)],
  ])('is reset rather than stuck if the receiver %s', (_, disturb) => {
    const link = new Link()
    link.write(1)
    link.run(100)
    disturb(link)
    link.write(1)
    link.run(1000)
    expect([link.wasReset, link.confirmed.length]).toEqual([true, 1])
  })
})
