import { describe, expect, it } from 'vitest'
import { connect, range } from './wire.ts'

describe('A successor', () => {
  it("gets none of its predecessor's messages", () => {
    const { wire, a, b } = connect()
    a.write(b, 100)
    const successor = wire.add('b', a)
    a.write(successor, 2)
    wire.run(500)
    expect([a.lost, successor.received]).toEqual([range(100), [100, 101]])
  })

  it('is heard from the start of its own stream', () => {
    const { wire, a, b } = connect()
    a.write(b, 3)
    wire.run(37)
    wire.add('a', b).write(b, 2)
    wire.run(37)
    expect(b.received).toEqual([0, 1, 2, 0, 1])
  })
})

describe.each([
  ['removed', ({ a, b }) => b.remove(a)],
  ['replaced', ({ wire, b }) => wire.add('a', b)],
])('An instance that returns after it was %s', (_title, depart) => {
  it('has no retransmitted message delivered twice', () => {
    const { wire, a, b } = connect()
    b.drops = () => true
    a.write(b, 3)
    wire.run(37)
    expect([b.received, a.acknowledged]).toEqual([range(3), []])
    depart({ wire, a, b })
    b.list(a)
    b.drops = () => false
    a.write(b, 2)
    wire.run(3000)
    expect([b.received, a.acknowledged]).toEqual([range(5), range(5)])
  })

  it('gets new messages', () => {
    const { wire, a, b } = connect()
    b.write(a, 3)
    wire.run(37)
    depart({ wire, a, b })
    b.list(a)
    b.write(a, 2)
    wire.run(37)
    expect(a.received).toEqual(range(5))
  })

  it.each([
    ['its backlog was handled', (b) => b.stallHandlers(), (b) => b.resumeHandlers()],
    ['its pause ended', (b, a) => b.setPaused(a, true), (b, a) => b.setPaused(a, false)],
  ])('gets credit if %s in the meantime', (_cause, hold, release) => {
    const { wire, a, b } = connect()
    hold(b, a)
    a.write(b, 1000)
    wire.run(137)
    expect(b.received.length).toBeLessThan(200)
    depart({ wire, a, b })
    release(b, a)
    wire.run(3)
    b.list(a)
    wire.run(500)
    expect(b.received).toEqual(range(1000))
  })
})

describe('A pause', () => {
  it('of one peer holds back no other', () => {
    const { wire, a, b } = connect()
    const c = wire.add('c', b)
    b.setPaused(a, true)
    a.write(b, 300)
    c.write(b, 300)
    wire.run(777)
    expect(a.acknowledged.length).toBeLessThan(100)
    expect(c.acknowledged).toEqual(range(300))
  })

  const ofOne = (b, a, isPaused) => b.setPaused(a, isPaused)
  const ofAll = (b, _a, isPaused) => b.setBackpressure(isPaused)

  it.each([
    ['of one peer outlasts that of all', ofAll, ofOne],
    ['of all peers outlasts that of one', ofOne, ofAll],
  ])('%s', (_title, shorter, longer) => {
    const { wire, a, b } = connect()
    shorter(b, a, true)
    longer(b, a, true)
    a.write(b, 300)
    wire.run(777)
    const { length } = b.received
    expect(length).toBeLessThan(100)
    shorter(b, a, false)
    wire.run(777)
    expect(b.received).toHaveLength(length)
    longer(b, a, false)
    wire.run(100)
    expect(b.received).toEqual(range(300))
  })

  it('of all peers sends nothing to idle ones', () => {
    const { wire, a, b } = connect()
    a.write(b, 1)
    wire.run(37)
    b.datagrams = []
    b.setBackpressure(true)
    b.setBackpressure(false)
    wire.run(37)
    expect(b.datagrams).toEqual([])
  })
})
