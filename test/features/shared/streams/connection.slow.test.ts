import { describe, expect, it } from 'vitest'
import { NO_PATH_MS } from '../../../../src/features/shared/streams/limits.ts'
import { lingerMs } from '../../../../src/protocol/settings/formulas.ts'
import { LAN, seeded } from '../../../protocol/support.ts'
import { connect, range, ROUND_TRIP_MS } from './wire.ts'

describe('A connection', () => {
  it.each([4, 1000, 7777])('delivers %i-byte messages once and in order over a bad wire, both ways', (bytes) => {
    const { wire, a, b } = connect()
    const random = seeded(bytes)
    const copies = () => [0, 1, 1, 1, 2][random.uint32() % 5]
    wire.disturb = (datagrams) => datagrams.flatMap((each) => range(copies()).map(() => each)).toReversed()
    a.write(b, 300, bytes)
    b.write(a, 300, bytes)
    wire.run(20_000)
    for (const end of [a, b]) expect([end.received, end.acknowledged, end.lost]).toEqual([range(300), range(300), []])
  })

  it('holds no data, sets no timer and sends nothing while idle', () => {
    const { wire, a, b } = connect()
    a.write(b, 20, 5000)
    wire.run(100)
    const sent = [a.datagrams.length, b.datagrams.length]
    wire.run(5000)
    expect([a.datagrams.length, b.datagrams.length]).toEqual(sent)
    for (const { streams } of [a, b]) {
      expect(streams.stats).toMatchObject({ queuedBytes: 0, reassemblyBytes: 0, retransmissions: 0 })
      expect([streams.hasUnsent, streams.earliest()]).toEqual([false, undefined])
    }
  })

  it('acknowledges a request in the datagram of its reply', () => {
    const { wire, a, b } = connect()
    a.write(b, 1, 10)
    wire.run(ROUND_TRIP_MS)
    b.write(a, 1, 10)
    wire.run(100)
    expect([a.acknowledged, a.received, b.datagrams.length]).toEqual([[0], [0], 1])
  })

  it('reports an unreachable peer, and delivers after the outage', () => {
    const { wire, a, b } = connect()
    a.drops = () => true
    a.write(b, 50)
    wire.run(NO_PATH_MS - 1)
    expect(a.streams.stats.unreachablePeers).toBe(0)
    wire.run(3000)
    expect(a.streams.stats.unreachablePeers).toBe(1)
    a.drops = () => false
    wire.run(3000)
    expect([b.received, a.lost, a.streams.stats.unreachablePeers]).toEqual([range(50), [], 0])
  })

  it('counts the wait for the first retry on a slow path towards the time without progress', () => {
    const { wire, a, b } = connect()
    const inTransit = range(1000).map(() => [])
    wire.disturb = (datagrams) => {
      inTransit.push(datagrams)
      return inTransit.shift()
    }
    a.write(b, 1)
    wire.run(20_000)
    expect(a.acknowledged).toEqual([0])
    a.drops = () => true
    a.write(b, 1)
    // Only a retry notices it, and on this path they are 2 s apart.
    wire.run(NO_PATH_MS + 1999)
    expect(a.streams.stats.unreachablePeers).toBe(1)
  })

  it.each([37, 333, 1777])('announces credit as soon as handlers catch up after %i ms', (stallMs) => {
    const { wire, a, b } = connect()
    b.stallHandlers()
    a.write(b, 1000)
    wire.run(stallMs)
    const backlog = b.received.length
    expect(backlog).toBeLessThan(200)
    b.resumeHandlers()
    wire.run(ROUND_TRIP_MS)
    expect(b.received.length).toBeGreaterThan(backlog)
    wire.run(500)
    expect(b.received).toEqual(range(1000))
  })
})

describe('A connection to a removed peer', () => {
  it('reports exactly the unacknowledged messages as lost, and stops sending', () => {
    const { wire, a, b } = connect()
    a.write(b, 2)
    wire.run(37)
    a.drops = () => true
    a.write(b, 3)
    wire.run(37)
    a.remove(b)
    const sent = a.datagrams.length
    wire.run(5000)
    expect(a).toMatchObject({ acknowledged: [0, 1], lost: [2, 3, 4] })
    expect([a.datagrams.length, a.streams.stats.queuedBytes]).toEqual([sent, 0])
  })

  it('frees an incomplete message after a grace period', () => {
    const { wire, a, b } = connect()
    a.write(b, 1, 500_000)
    wire.run(ROUND_TRIP_MS)
    a.drops = () => true
    b.remove(a)
    wire.run(lingerMs({ settings: LAN, members: { size: 2 } }) - 1)
    expect(b.streams.stats.reassemblyBytes).toBeGreaterThan(0)
    wire.run(2)
    expect(b.streams.stats.reassemblyBytes).toBe(0)
  })

  it('leaves nothing in flight that changes how later streams send and retransmit', () => {
    const trafficAfter = (abandonedMessages) => {
      const { wire, a, b } = connect()
      a.drops = () => true
      for (const index of range(20)) {
        const peer = wire.add(`gone${index}`, a)
        a.write(peer, abandonedMessages)
        wire.run(1)
        a.remove(peer)
      }
      a.datagrams = []
      a.write(b, 3)
      wire.run(1500)
      return a.datagrams.map(({ packet }) => packet.message.segment.payload.length)
    }
    const undisturbed = trafficAfter(0)
    expect(undisturbed.length).toBeGreaterThan(3)
    expect(trafficAfter(50)).toEqual(undisturbed)
  })
})

describe('A member that ends', () => {
  it('sends the acknowledgement that it has delayed', () => {
    const { wire, a, b } = connect()
    a.write(b, 1, 10)
    wire.run(ROUND_TRIP_MS)
    expect(a.acknowledged).toEqual([])
    b.streams.onEnd(wire.now)
    wire.run(ROUND_TRIP_MS / 2)
    expect(a.acknowledged).toEqual([0])
  })

  it('sends a last burst without waiting for credit', () => {
    const { wire, a, b } = connect()
    b.drops = () => true
    a.write(b, 60)
    wire.run(ROUND_TRIP_MS)
    expect(b.received.length).toBeLessThan(60)
    a.streams.onEnd(wire.now)
    wire.run(ROUND_TRIP_MS)
    expect(b.received).toEqual(range(60))
  })
})
