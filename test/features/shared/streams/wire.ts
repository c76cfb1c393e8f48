/**
 * Connections at both ends of a wire, without an engine. The test plays the member table and the inbox.
 *
 * Inputs go through the layer's dispatch, so that no test depends on how a connection divides its work.
 */
import { CHANNELS } from '../../../../src/features/shared/streams/channel.ts'
import { STREAMS } from '../../../../src/features/shared/streams/layer.ts'
import { AMPLE_BUDGET } from '../../../../src/protocol/tools/memory.ts'
import { sameAddress } from '../../../../src/protocol/types.ts'
import { claim, read, tables } from '../../../protocol/support.ts'

const ONE_WAY_MS = 1
export const ROUND_TRIP_MS = 2 * ONE_WAY_MS

/** One instance of a member. Messages are numbered from 0, in the order in which it writes them. */
class End {
  received = []
  acknowledged = []
  lost = []
  /** All that it has transmitted. */
  datagrams = []
  /** The wire drops the datagrams from this end that match. */
  drops = (_datagram) => false
  self
  streams
  #wire
  #tables
  #channel
  #written = 0
  #isHandling = true
  #checkpoints = []

  constructor(wire, self) {
    this.self = self
    this.#wire = wire
    this.#tables = tables({ self })
    const emit = (event) => event.type === 'checkpoint' && this.#checkpoints.push({ ...event, since: wire.now })
    const bridges = { to: () => [], onRelayed() {} }
    const detector = { onDelivered() {} }
    this.streams = STREAMS.create(
      { ...this.#tables, bridges, detector, emit, use() {}, memory: AMPLE_BUDGET },
      wire.now,
    )
    const numberOf = (data) => Buffer.from(data).readUInt32BE()
    this.#channel = this.streams.open(CHANNELS.messaging, {
      onMessage: (_from, data) => this.received.push(numberOf(data)),
      onDelivered: (_to, messages) => this.acknowledged.push(...messages.map(numberOf)),
      onLost: (_to, messages) => this.lost.push(...messages.map(numberOf)),
    })
  }

  /** Replaces any listed instance of that name. */
  list({ self: peer }) {
    const { members } = this.#tables
    const previous = members.get(peer.name)
    if (previous?.isListed) this.remove({ self: previous.shown }, 'replaced')
    const entry = members.hold({ claim: peer }, this.#wire.now)
    entry.shown = peer
    members.setVerdict(entry, 'alive')
    this.streams.onPeer({ type: 'join', claim: peer, returns: 0 }, this.#wire.now)
    this.streams.afterJoin(peer, this.#wire.now)
  }

  remove({ self: peer }, reason = 'failed') {
    const { members } = this.#tables
    members.setVerdict(members.get(peer.name), 'gone')
    this.streams.onPeer({ type: 'leave', claim: peer, reason }, this.#wire.now)
  }

  write(to, count, bytes = 1000) {
    for (let left = count; left > 0; left--) {
      const data = new Uint8Array(bytes)
      new DataView(data.buffer).setUint32(0, this.#written++)
      if (!this.#channel.write(to.self.name, data, this.#wire.now)) throw new Error('The channel refused a message')
    }
  }

  stallHandlers() {
    this.#isHandling = false
  }

  resumeHandlers() {
    this.#isHandling = true
  }

  setPaused(peer, isPaused) {
    this.streams.command({ type: isPaused ? 'pause' : 'resume', name: peer.self.name }, this.#wire.now)
  }

  setBackpressure(isPaused) {
    this.streams.onBackpressure({ isPaused, isBlocked: false }, this.#wire.now)
  }

  receive({ sender, message }, from) {
    const known = this.#tables.members.get(sender.name)?.shown
    const home = known?.instance === sender.instance ? known.address : undefined
    this.streams.receive(message, { sender, from, home }, this.#wire.now)
  }

  /** Runs the handlers and the timers that are due. Returns the datagrams that get onto the wire. */
  poll(now) {
    for (const { name, checkpoint, since } of this.#isHandling ? this.#checkpoints.splice(0) : [])
      this.streams.command({ type: 'handled', name, checkpoint, waitedMs: now - since }, now)
    for (const task of this.streams.tasks) if (task.earliest(now) <= now) task.duties(now)
    const sent = this.#tables.sent().map(({ to, packet }) => ({ from: this.self.address, to, packet: read(packet) }))
    this.datagrams.push(...sent)
    return sent.filter((datagram) => !this.drops(datagram))
  }
}

class Wire {
  now = 0
  /** Turns the datagrams of one instant into those that arrive. */
  disturb = (datagrams) => datagrams
  #ends = []

  /** A new instance, which lists these peers and is listed by them. */
  add(name, ...peers) {
    const end = new End(this, claim(name, { life: this.#ends.length + 1 }))
    this.#ends.push(end)
    for (const peer of peers) {
      end.list(peer)
      peer.list(end)
    }
    return end
  }

  run(ms) {
    for (const until = this.now + ms; this.now < until;) {
      const datagrams = this.disturb(this.#ends.flatMap((end) => end.poll(this.now)))
      this.now += ONE_WAY_MS
      for (const { from, to, packet } of datagrams)
        for (const end of this.#ends) if (sameAddress(end.self.address, to)) end.receive(packet, from)
    }
  }
}

export function connect() {
  const wire = new Wire()
  const a = wire.add('a')
  return { wire, a, b: wire.add('b', a) }
}

export const range = (length) => Array.from({ length }, (_, index) => index)
