/** What services say to all, among engines on a network in virtual time. */
import { describe, expect, it } from 'vitest'
import { COMPARED_EACH_MS } from '../../../../src/features/messaging/broadcast/digests.ts'
import { PASSED_ON_PER_SECOND } from '../../../../src/features/messaging/broadcast/forwarder.ts'
import { LAST_NUMBER } from '../../../../src/features/messaging/broadcast/own.ts'
import { KEPT_MS } from '../../../../src/features/messaging/broadcast/kept.ts'
import { TAKEN_PER_SECOND } from '../../../../src/features/messaging/broadcast/speakers.ts'
import { sameAddress } from '../../../../src/protocol/types.ts'
import { at, FULL, ofKind, seeded } from '../../../protocol/support.ts'
import { below } from '../../../../src/protocol/tools/random.ts'
import { type Process, World } from '../../../protocol/world.ts'

const names = (count: number): [string, ...string[]] => Array.from({ length: count }, (_, index) => `m${index}`) as [string, ...string[]]
const data = (byte: number): Uint8Array => Uint8Array.of(byte)

let nextId = 0
const broadcastOf = (bytes) => ({ type: 'broadcast', id: nextId++, data: bytes })
const eventsIn = (log, type) => log.flatMap(({ event }) => (event.layer === 'broadcast' && event.event.type === type ? [event.event] : []))
const messagesIn = (log) => eventsIn(log, 'message')

/** What a process was told that others have said, in order. */
function heardBy({ log }: Process): readonly number[] {
  return messagesIn(log).flatMap((message) => [...message.data])
}

function say(world: World, process: Process, byte: number): void {
  process.input((engine) => engine.command('broadcast', broadcastOf(data(byte)), at(world.nowMs)))
}

describe('M1 A broadcast', () => {
  it('reaches all within some milliseconds, and each is told once', () => {
    const world = new World()
    const processes = world.cluster({ names: names(20), settings: FULL })
    say(world, processes[7] as Process, 1)
    world.run(10)
    for (const process of processes) expect(heardBy(process)).toEqual(process === processes[7] ? [] : [1])
    world.run(5000)
    for (const process of processes) expect(heardBy(process)).toHaveLength(process === processes[7] ? 0 : 1)
    expect(eventsIn(processes[7]?.log, 'sent')).toHaveLength(1)
  })

  it('is not lost however many are said at once: what the others could not take in or keep waits', () => {
    const world = new World()
    const [a, b, c] = world.cluster({ names: ['a', 'b', 'c'], settings: FULL }) as [Process, Process, Process]
    const many = 6 * TAKEN_PER_SECOND
    for (let number = 0; number < many; number++) say(world, a, 1)
    world.run(20_000)
    expect([heardBy(b).length, heardBy(c).length]).toEqual([many, many])
  })

  it('reaches who has missed it, once it is compared', () => {
    const world = new World()
    const [a, b, c] = world.cluster({ names: ['a', 'b', 'c'], settings: FULL }) as [Process, Process, Process]
    world.loses = ({ to, packet }) => packet.message.kind === 'broadcast' && sameAddress(to, c.address)
    say(world, a, 1)
    world.run(300)
    expect([heardBy(b), heardBy(c)]).toEqual([[1], []])
    world.loses = () => false
    world.run(3 * COMPARED_EACH_MS)
    expect(heardBy(c)).toEqual([1])
  })

  it('is heard once by a member that was cut off for less than a minute, also if it had been given up meanwhile', () => {
    const world = new World()
    const processes = world.cluster({ names: names(6), settings: FULL })
    const [first, ...others] = processes as [Process, ...Process[]]
    const isFirst = ({ address }: Process): boolean => sameAddress(address, first.address)
    world.loses = ({ from, to }) => processes.some((process) => isFirst(process) && sameAddress(from, process.address) !== sameAddress(to, process.address))
    for (let number = 1; number <= 40; number++) {
      say(world, others[number % 5] as Process, number)
      world.run(1400)
    }
    expect(heardBy(first)).toEqual([])
    world.loses = () => false
    world.run(30_000)
    expect([...heardBy(first)].sort((one, other) => one - other)).toEqual(Array.from({ length: 40 }, (_, index) => index + 1))
  })

  it('does not wait until all is mended that another life has said', () => {
    const world = new World()
    const [a, b, c] = world.cluster({ names: ['a', 'b', 'c'], settings: FULL }) as [Process, Process, Process]
    world.loses = ({ to, packet }) => packet.message.kind === 'broadcast' && sameAddress(to, c.address)
    for (let number = 0; number < 60; number++) a.input((engine) => engine.command('broadcast', broadcastOf(new Uint8Array(800).fill(1)), at(world.nowMs)))
    world.run(10)
    say(world, b, 2)
    world.run(1000)
    world.loses = () => false
    world.run(5000)
    const others = messagesIn(c.log).map(({ from }) => from.name)
    expect(others).toHaveLength(61)
    expect(others.indexOf('b')).toBeLessThan(5)
  })

  it('has a number also where somebody has used up all of them in the name of its member: that draws a new instance', () => {
    const world = new World()
    const [a, b] = world.cluster({ names: ['a', 'b'], settings: FULL }) as [Process, Process]
    const { instance } = a.engine.self
    const inTwoMonths = at(world.nowMs + 60 * 24 * 60 * 60 * 1000)
    const lives = [{ instance, ranges: [1, LAST_NUMBER] }]
    a.input((engine) => {
      engine.receive({ sender: b.engine.self, message: { kind: 'heard', forMs: 0, behind: instance, through: instance, lives, opens: false }, updates: [] }, b.address, 500, inTwoMonths)
      engine.command('broadcast', broadcastOf(data(1)), inTwoMonths)
      engine.duties(inTwoMonths)
      expect(ofKind(engine.takeTransmits(), 'broadcast')[0]?.message.items[0]?.number).toBe(1)
      expect(engine.self.instance).not.toBe(instance)
    })
  })

  it('is not for a life that joins later, though that hears what follows', () => {
    const world = new World()
    const [a] = world.cluster({ names: ['a', 'b', 'c'], settings: FULL }) as [Process]
    say(world, a, 1)
    world.run(100)
    const late = world.start('d', { seeds: [a.address], settings: FULL })
    world.run(100)
    say(world, a, 2)
    world.run(10_000)
    expect(heardBy(late)).toEqual([2])
  })

  it('is told once however often it is duplicated, delayed or sent by others', () => {
    const world = new World()
    const processes = world.cluster({ names: names(5), settings: FULL })
    const kept: Parameters<World['carry']>[] = []
    world.loses = ({ from, to, bytes, packet }) => {
      if (packet.message.kind === 'broadcast') kept.push([from, to, bytes])
      return false
    }
    for (let number = 1; number <= 20; number++) say(world, processes[0] as Process, number)
    world.run(100)
    const random = seeded(3)
    const copies = [...kept]
    for (let round = 0; round < 10; round++) {
      for (let copy = 0; copy < 20; copy++) world.carry(...(copies[below(random, copies.length)] as Parameters<World['carry']>))
      world.run(20_000)
    }
    for (const process of processes.slice(1)) expect([...heardBy(process)].sort((one, other) => one - other)).toEqual(Array.from({ length: 20 }, (_, index) => index + 1))
  })

  it('is forgotten after two minutes, and then nobody compares any more', () => {
    const world = new World()
    const [a, ...others] = world.cluster({ names: ['a', 'b', 'c'], settings: FULL }) as [Process, ...Process[]]
    say(world, a, 1)
    world.run(KEPT_MS + COMPARED_EACH_MS)
    const before = world.sent.length
    world.run(10_000)
    expect(world.sent.slice(before).filter(({ packet: { message } }) => message.kind === 'heard' || message.kind === 'broadcast')).toEqual([])
    expect(others.map(heardBy)).toEqual([[1], [1]])
  })
})

describe('M2 What services say has a budget', () => {
  it('so that much of it waits, and all arrives in the end', () => {
    const world = new World()
    const processes = world.cluster({ names: names(8), settings: FULL })
    const [a] = processes as [Process]
    const before = world.sent.length
    for (let number = 0; number < 400; number++) a.input((engine) => engine.command('broadcast', broadcastOf(new Uint8Array(800).fill(number % 251)), at(world.nowMs)))
    world.run(1000)
    const fromA = world.sent.slice(before).filter(({ from, packet }) => sameAddress(from, a.address) && packet.message.kind === 'broadcast')
    expect(fromA.length).toBeLessThanOrEqual(2 * PASSED_ON_PER_SECOND)
    expect(eventsIn(a.log, 'sent').length).toBeLessThan(400)
    world.run(30_000)
    expect(eventsIn(a.log, 'sent')).toHaveLength(400)
    for (const { log } of processes.slice(1)) expect(messagesIn(log)).toHaveLength(400)
  })

  it('beyond which a flood is counted and told of, and not passed on', () => {
    const world = new World()
    const [a, b] = world.cluster({ names: ['a', 'b'], settings: FULL }) as [Process, Process]
    const self = a.engine.self
    for (let number = 1; number <= TAKEN_PER_SECOND + 50; number++) {
      const item = { name: 'a', instance: self.instance, number, ageMs: 0, asks: false, data: data(1) }
      b.input((engine) => engine.receive({ sender: self, message: { kind: 'broadcast', targetInstance: engine.self.instance, items: [item], hasMore: false }, updates: [] }, a.address, 100, at(world.nowMs)))
    }
    expect(heardBy(b)).toHaveLength(TAKEN_PER_SECOND)
    expect([b.engine.counters.ignored.flood, b.log.at(-1)?.event.event]).toEqual([50, { type: 'flood', name: 'a' }])
  })

  it.each([['strangers are', false], ['what may be a recording of members is', true]])('and %s not listened to at all', (_, isLate) => {
    const world = new World()
    const [a, b] = world.cluster({ names: ['a', 'b'], settings: FULL }) as [Process, Process]
    const sender = isLate ? a.engine.self : { ...a.engine.self, name: 'x', instance: 'feedfeedfeedfeed' as never }
    const item = { name: 'a', instance: a.engine.self.instance, number: 1, ageMs: 0, asks: false, data: data(1) }
    const { instance: targetInstance } = b.engine.self
    const message = { kind: 'broadcast', targetInstance, items: [item], hasMore: false } as const
    b.input((engine) => engine.receive({ sender, message, updates: [], ...(isLate && { isLate }) }, a.address, 100, at(world.nowMs)))
    expect([heardBy(b), b.engine.counters.ignored.stranger]).toEqual([[], 1])
  })
})
