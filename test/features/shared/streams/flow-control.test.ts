import { describe, expect, it } from 'vitest'
import { Channel, ChannelsAccount, costOf } from '../../../../src/features/shared/streams/channel.ts'
import { CreditPool } from '../../../../src/features/shared/streams/credit.ts'
import { Inbox } from '../../../../src/features/shared/intake/inbox.ts'
import { PAYLOAD_LIMIT } from '../../../../src/features/shared/payload/format.ts'
import { realSurroundings } from '../../../../src/net/surroundings.ts'
import { FakeSurroundings } from '../../../cluster/fakes.ts'

describe('Credit', () => {
  const sendBacklog = (pool, name) => {
    for (let segment = 0; segment < 4; segment++) pool.onSegment(name, true, 1, 0)
  }

  it.each([
    [0, 64],
    [100, 64],
    [250, 25],
    [2000, 16],
  ])('for loop iterations of %i ms is %i datagrams', (iterationMs, credit) => {
    const pool = new CreditPool(200)
    sendBacklog(pool, 'a')
    pool.duties(pool.earliest() + iterationMs)
    expect([pool.creditFor('a'), pool.earliest()]).toEqual([credit, undefined])
  })

  it('is shared by the busy peers, and never falls below one datagram', () => {
    const pool = new CreditPool(200)
    for (const name of ['a', 'b']) sendBacklog(pool, name)
    for (const full of [1, 0, 1, 1, 0]) pool.onSegment('quiet', true, full, 0)
    expect(['a', 'b', 'quiet'].map((name) => pool.creditFor(name))).toEqual([32, 32, 4])
    for (let peer = 0; peer < 200; peer++) sendBacklog(pool, `m${peer}`)
    expect([pool.creditFor('a'), pool.creditFor('quiet')]).toEqual([1, 1])
  })
})

it('Slow handlers run in slices, peers take turns, and each is paused until its backlog is handled', () => {
  const surroundings = new FakeSurroundings()
  const log = []
  const inbox = new Inbox({ surroundings, unref: false, post: ({ type, name }) => log.push(`${type} ${name}`) })
  for (const message of ['a1', 'a2', 'a3', 'a4', 'a5', 'b1']) {
    inbox.push(message[0], () => {
      log.push(message)
      surroundings.nowMs += 15
    })
  }
  expect(log.splice(0)).toEqual(['a1', 'a2', 'pause a', 'pause b'])
  surroundings.timers.at(-1).fire()
  expect(log.splice(0)).toEqual(['a3', 'b1', 'resume b'])
  surroundings.runTo(1000)
  expect([log, surroundings.armed]).toEqual([['a4', 'a5', 'resume a'], []])
})

it('Work that handlers do after an await counts towards the slice', async () => {
  const { afterMicrotasks } = realSurroundings()
  const surroundings = Object.assign(new FakeSurroundings(), { afterMicrotasks })
  const inbox = new Inbox({ surroundings, unref: false, post() {} })
  const handler = async () => {
    for (let step = 0; step < 10; step++) await Promise.resolve()
    surroundings.nowMs += 5
  }
  const receive = (count) => Array.from({ length: count }, () => inbox.push('a', handler))
  const times = []
  for (const step of [() => receive(1), () => receive(200), () => surroundings.timers.at(-1).fire()]) {
    const before = surroundings.nowMs
    step()
    await new Promise(afterMicrotasks)
    times.push(surroundings.nowMs - before)
  }
  expect(times).toEqual([5, 15, 20])
})

it.each([
  [0, 20],
  [50, 50],
  [1000, 150],
])('After %i ms of other work, a backlog gets a slice of %i ms', (otherMs, sliceMs) => {
  const surroundings = new FakeSurroundings()
  const inbox = new Inbox({ surroundings, unref: false, post() {} })
  for (let message = 0; message < 50; message++) inbox.push('a', () => (surroundings.nowMs += 10))
  const before = (surroundings.nowMs += otherMs)
  surroundings.timers.at(-1).fire()
  expect(surroundings.nowMs - before).toBe(sliceMs)
})

describe('A channel', () => {
  const large = new Uint8Array(PAYLOAD_LIMIT)
  const open = () => new Channel(0, {}, { enqueue: () => true }, new ChannelsAccount(256 * 2 ** 20))

  it('counts a message to many peers once', () => {
    const channel = open()
    for (let peer = 0; peer < 500; peer++) expect(channel.write(`m${peer}`, large, 0)).toBe(true)
    expect(channel.totalBytes).toBe(costOf(large))
  })

  it('counts each further recipient as a pointer, and frees all that it has counted', () => {
    const written = []
    const account = new ChannelsAccount(2 ** 20)
    const channel = new Channel(0, {}, { enqueue: (name, message) => written.push([name, message]) > 0 }, account)
    const tiny = new Uint8Array(1)
    for (let peer = 0; peer < 100; peer++) channel.write(`m${peer}`, tiny, 0)
    expect(account.used).toBe(costOf(tiny) + 99 * 12)
    for (const [name, message] of written) channel.release(name, [message])
    expect(account.used).toBe(0)
  })

  it('gives each peer a third of what is free, and keeps a reserve for healthy peers', () => {
    const channel = open()
    const fill = (name) =>
      Array.from({ length: 90 }, () => channel.write(name, large.subarray(), 0)).filter(Boolean).length
    expect(Array.from({ length: 6 }, (_, peer) => fill(`slow${peer}`))).toEqual([85, 56, 38, 25, 17, 11])
    for (let peer = 6; peer < 30; peer++) while (channel.write(`slow${peer}`, large.subarray(0, 10_000), 0));
    expect(channel.write('healthy', large.subarray(0, 100_000), 0)).toBe(false)
    expect(channel.write('healthy', large.subarray(0, 5000), 0)).toBe(true)
  })
})
