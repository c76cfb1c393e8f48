/**
 * Direct messages to and from a 0.2 peer, which has no streams:
 *
 * ```
 * A ── message ──► B            one datagram, that may be lost
 *
 * A ── message (asks) ──► B     sent again until it is answered
 * A ◄── answer ── B             and again for each question that comes again
 * ```
 *
 * B tells its service once, however often the message arrives, and remembers its answer for as long as the question may come again.
 */
import type { LayerContext } from '../../../protocol/layer.ts'
import type { Entry } from '../../../protocol/members/table.ts'
import { Deadlines } from '../../../protocol/tools/deadlines.ts'
import { type Claim, type Instance, type Instant, later, type Life, type Message } from '../../../protocol/types.ts'
import type { DirectEvent } from '../commands.ts'
import { DatagramQueue } from './datagram-queue.ts'
import { type Question, Remembered } from './remembered.ts'
import type { Speakers } from '../../broadcast/speakers.ts'

/** Milliseconds until a question is sent again, the first time; the wait doubles up to {@link MOST_WAIT_MS}. */
export const FIRST_WAIT_MS = 100
export const MOST_WAIT_MS = 1000

export interface DirectParts extends LayerContext<DirectEvent> {
  readonly speakers: Speakers
}

interface Outgoing {
  readonly entry: Entry
  readonly queue: DatagramQueue<Outgoing>
  readonly message: Extract<Message, { kind: 'message' }>
  /** This member's instance at the first transmission. */
  asker?: Instance
  waitMs: number
}

export class Direct {
  readonly #parts: DirectParts
  #count = 0
  /** Key: the client's id. Bound: the service's own calls that wait for an answer. */
  readonly #open = new Map<number, Outgoing>()
  /** The same requests, by their number on the wire. */
  readonly #ids = new Map<number, number>()
  readonly #retransmitAt = new Deadlines<Outgoing>()
  readonly #queues = new WeakMap<Entry, DatagramQueue<Outgoing>>()
  /** The queues in which something waits. Bound: the members. */
  readonly #backlogged = new Set<DatagramQueue<Outgoing>>()
  readonly #remembered = new Remembered()

  constructor(parts: DirectParts) {
    this.#parts = parts
  }

  get hasUnsent(): boolean {
    return [...this.#backlogged].some(({ sends }) => sends.size > 0)
  }

  /** Sends something once, as soon as the rate allows. */
  send(entry: Entry, data: Uint8Array, now: Instant): void {
    const outgoing = this.#outgoing(entry, data, false, now)
    outgoing.queue.sends.add(outgoing)
    this.#flush(outgoing.queue, now)
  }

  /** Sends a question until it is answered. */
  ask(id: number, entry: Entry, data: Uint8Array, now: Instant): void {
    const outgoing = this.#outgoing(entry, data, true, now)
    this.#ids.set(outgoing.message.number, id)
    this.#open.set(id, outgoing)
    outgoing.queue.requests.add(outgoing)
    this.#flush(outgoing.queue, now)
  }

  /** Nobody waits for an answer any more. */
  giveUp(id: number): void {
    const open = this.#open.get(id)
    if (open === undefined) return
    this.#open.delete(id)
    this.#ids.delete(open.message.number)
    this.#retransmitAt.delete(open)
    open.queue.requests.delete(open)
    open.queue.retransmissions.delete(open)
  }

  /** Sends that wait for the rate limit have no later chance. */
  onEnd(now: Instant): void {
    for (const { sends } of this.#backlogged) {
      for (const outgoing of sends) this.#transmit(outgoing, now)
      sends.clear()
    }
  }

  /** A member says something to this one. */
  take({ number, asks, data }: Extract<Message, { kind: 'message' }>, sender: Life, now: Instant): void {
    const { name, instance } = sender
    const question: Question = { asker: { name, instance }, number, toAll: false }
    const { speakers, emit } = this.#parts
    if (this.#remembered.isRepeat(question, now)) this.answerAgain(question, now)
    else if (!speakers.speaks(instance, now).tokens.take(now) || !this.#remembered.add(question, asks, now))
      speakers.floods(name)
    else emit({ type: 'message', from: question.asker, how: asks ? 'ask' : 'send', number, toAll: false, data })
  }

  /** This member's service answers a question. */
  answer(question: Question, data: Uint8Array, now: Instant): void {
    this.#remembered.answer(question, data, now)
    this.#sendAnswer(question, data)
  }

  /** The question has come again: its answer was lost, or there is none yet. */
  answerAgain(question: Question, now: Instant): void {
    const data = this.#remembered.answerTo(question, now)
    if (data !== undefined && this.#parts.speakers.speaks(question.asker.instance, now).repeats.take(now))
      this.#sendAnswer(question, data)
  }

  #sendAnswer({ number, toAll, asker }: Question, data: Uint8Array): void {
    // It may have drawn a new instance since, and still waits. Another life of its name does not take the answer.
    const entry = this.#parts.members.get(asker.name)
    if (entry?.shown !== undefined && entry.isListed)
      this.#send(entry, { kind: 'answer', number, targetInstance: asker.instance, toAll, data })
  }

  /** A member answers a question that was put to it alone. */
  answered({ number, data }: Extract<Message, { kind: 'answer' }>, { name, instance }: Life): void {
    const id = this.#ids.get(number)
    if (id === undefined || this.#open.get(id)?.entry !== this.#parts.members.member({ name, instance })) {
      this.#parts.counters.ignored.unexpected++
      return
    }
    this.giveUp(id)
    this.#parts.emit({ type: 'reply', id, from: { name, instance }, data })
  }

  duties(now: Instant): void {
    for (let due = this.#retransmitAt.takeDue(now); due !== undefined; due = this.#retransmitAt.takeDue(now)) {
      due.queue.retransmissions.add(due)
      this.#backlogged.add(due.queue)
    }
    for (const queue of this.#backlogged) this.#flush(queue, now)
  }

  earliest(now: Instant): Instant | undefined {
    let earliest = this.#retransmitAt.earliest()
    for (const queue of this.#backlogged) earliest = Math.min(earliest ?? Infinity, queue.readyAt(now)) as Instant
    return earliest
  }

  #outgoing(entry: Entry, data: Uint8Array, asks: boolean, now: Instant): Outgoing {
    const queue = this.#queues.get(entry) ?? new DatagramQueue<Outgoing>(now)
    this.#queues.set(entry, queue)
    return { entry, queue, message: this.#messageFor(entry, data, asks), waitMs: FIRST_WAIT_MS }
  }

  #flush(queue: DatagramQueue<Outgoing>, now: Instant): void {
    for (const outgoing of queue.takeReady(now)) this.#transmit(outgoing, now)
    if (queue.readyAt(now) === Infinity) this.#backlogged.delete(queue)
    else this.#backlogged.add(queue)
  }

  #transmit(outgoing: Outgoing, now: Instant): void {
    const { instance } = this.#parts.memberRules.self
    // From another instance it would be another question, and be told a second time. It may still be answered.
    if ((outgoing.asker ??= instance) !== instance) return
    this.#send(outgoing.entry, outgoing.message)
    if (!outgoing.message.asks) return
    this.#retransmitAt.set(outgoing, later(now, outgoing.waitMs))
    outgoing.waitMs = Math.min(MOST_WAIT_MS, 2 * outgoing.waitMs)
  }

  /**
   * The lower half of a number counts, so that none comes twice while it is remembered. The upper half is random: whoever is asked must not
   * know how others are, or it could answer for them.
   */
  #messageFor(entry: Entry, data: Uint8Array, asks: boolean): Extract<Message, { kind: 'message' }> {
    this.#count = (this.#count + 1) % 0x10000
    const number = Math.floor(this.#parts.sequences.next() / 0x10000) * 0x10000 + this.#count
    return { kind: 'message', number, targetInstance: (entry.shown as Claim).instance, asks, data }
  }

  #send(entry: Entry, message: Message): void {
    this.#parts.writer.bare((entry.shown as Claim).address, message)
  }
}
