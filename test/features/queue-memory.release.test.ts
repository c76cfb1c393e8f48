/** Fills each bounded queue of the user's data, and compares the memory that it holds with what it counts. */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { SendQueue } from '../../src/features/messaging/direct/send-queue.ts'
import { encodeData } from '../../src/features/shared/payload/data.ts'
import { encodeDirectPayload } from '../../src/features/shared/payload/message.ts'
import { Account, AMPLE_BUDGET } from '../../src/protocol/tools/memory.ts'
import { ordinaryOptions } from '../ordinary.ts'
import { MIB, range } from './topics/support.ts'

setFlagsFromString('--expose-gc')
const gc = runInNewContext('gc')

function usedMiB() {
  gc()
  gc()
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  return (heapUsed + arrayBuffers) / MIB
}

const records = (length) => range(length).map((x) => ({ x: x % 100, y: 1 }))

const ITEMS = { tiny: { id: 7 }, large: new Uint8Array(60_000) }
/** Records are far larger once they are decoded. */
const DECODED = { ...ITEMS, records: records(8000) }
const BROADCASTS = { tiny: ITEMS.tiny, large: new Uint8Array(850) }

const never = () => new Promise(() => {})

/** Calls `add` until about that much is counted, at `overhead` bytes for each item. */
async function fill({ item }, countedMiB, overhead, add, pause) {
  const bytes = encodeData(item).bytes.length
  const count = Math.floor((0.98 * countedMiB * MIB) / (bytes + overhead))
  const pauseEvery = Math.ceil(100_000 / (bytes + overhead))
  for (let index = 1; index <= count; index++) {
    add(index)
    // Other code uses Node's buffer pool too.
    Buffer.allocUnsafe(2048)
    if (pause !== undefined && index % pauseEvery === 0) await pause()
  }
}

const publishes = (rig) => fill(rig, 80, 131, () => void rig.a.topic('t').publish(rig.item))

/** Sends until the receiver drops messages, and returns the most that was in use before. */
async function sendUntilDropped({ sim, a, b, item }, perStep) {
  let mostMiB = 0
  for (let step = 0; b.stats().messaging.unhandled === 0; step++) {
    mostMiB = Math.max(mostMiB, usedMiB())
    for (const _ of range(perStep)) a.send('b', item)
    await sim.runUntil(() => a.stats().streams.queuedBytes === 0, { withinMs: 60_000 })
    expect(step).toBeLessThan(100)
  }
  return mostMiB
}

/** `fill` may return the memory in use at the moment when the queue was full. */
const QUEUES = {
  'the queue of a subscriber': {
    countedMiB: 80,
    async prepare({ sim, a, b }) {
      b.topic('t').subscribe(() => {})
      await sim.settle(a.topic('t').publish(0))
      await sim.run(100)
    },
    fill: publishes,
  },
  'the publishes for 50 peers that have not reported their subscriptions': {
    countedMiB: 80,
    size: 51,
    fill: publishes,
  },
  'the publishes during start()': {
    countedMiB: 80,
    async prepare(rig) {
      rig.sim.partition(['a', 'b'])
      rig.sim.add('late')
      await rig.sim.run(10)
      rig.a = rig.sim.cluster('late')
      expect(rig.a.state).toBe('starting')
    },
    fill: publishes,
  },
  'the mailbox of a local handler': {
    countedMiB: 80,
    size: 1,
    prepare: ({ a }) => a.topic('t').subscribe(never, { local: true, concurrency: 1 }),
    fill: publishes,
  },
  'a mailbox whose messages share datagrams with larger ones': {
    countedMiB: 1,
    items: { tiny: ITEMS.tiny },
    prepare({ b }) {
      b.topic('t').subscribe(never, { concurrency: 1 })
      b.topic('frames').subscribe(() => {})
    },
    fill(rig) {
      const add = () => ['t', 'frames'].map((name) => rig.a.topic(name).publish(name === 't' ? rig.item : ITEMS.large))
      return fill(rig, 0.5, 128, add, () => rig.sim.run(500))
    },
  },
  'the queue of send()': { countedMiB: 80, fill: (rig) => fill(rig, 80, 129, () => rig.a.send('b', rig.item)) },
  // The state of an open call is far larger than a tiny request, and has an account of its own.
  'the queue of requests': {
    countedMiB: 16,
    items: { large: ITEMS.large },
    fill: (rig) => fill(rig, 16, 135, () => rig.a.ask('b', rig.item).catch(() => {})),
  },
  'the queue of replies': {
    countedMiB: 80,
    items: { large: ITEMS.large },
    async prepare(rig) {
      rig.replies = []
      rig.a.on('message', ({ reply }) => rig.replies.push(reply))
      for (const _ of range(1400)) rig.b.ask('a', 0).catch(() => {})
      await rig.sim.run(500)
    },
    fill: (rig) => fill(rig, 80, 143, () => rig.replies.pop()(rig.item)),
  },
  // Filled directly, because half a million open requests would take far more memory than their replies.
  'the queue of waiting replies': {
    countedMiB: 96,
    size: 1,
    fill(rig) {
      rig.queue = new SendQueue(new Account(AMPLE_BUDGET.bytes), () => {})
      const reply = (number) => {
        const request = { asker: { name: 'b', instance: 'b' }, number, toAll: false }
        return { type: 'reply', name: 'b', request, isFailure: false, data: encodeDirectPayload(rig.item).bytes }
      }
      for (let number = 2 ** 40; rig.queue.add(reply(number));) number++
    },
  },
  'the inbox of a slow service': {
    countedMiB: 16,
    prepare({ sim, b }) {
      b.on('message', () => sim.surroundingsOf('b').compute(50))
    },
    fill: (rig) => fill(rig, 16, 129, () => rig.a.send('b', rig.item)).then(() => rig.sim.run(2000)),
  },
  'the port of a blocked service': {
    countedMiB: 4,
    thread: true,
    prepare({ sim, b }) {
      b.on('message', () => {})
      sim.blockService('b', 60_000)
    },
    fill: (rig) => fill(rig, 4, 129, () => rig.a.send('b', rig.item)).then(() => rig.sim.run(2000)),
  },
  'the messages that wait for a handler': {
    items: DECODED,
    countedMiB: 128,
    // Before its first handler, a member would stop the sender.
    prepare: ({ b }) => b.on('message', never).off('message', never),
    fill: (rig) => sendUntilDropped(rig, { tiny: 25_000, large: 200, records: 100 }[rig.kind]),
  },
  'a reader of events()': {
    items: DECODED,
    countedMiB: 128,
    prepare: (rig) => (rig.reader = rig.b.events()),
    fill: (rig) => sendUntilDropped(rig, { tiny: 25_000, large: 200, records: 100 }[rig.kind]),
  },
  'the queue of broadcasts': {
    countedMiB: 16,
    items: BROADCASTS,
    fill: (rig) => fill(rig, 16, 448, () => void rig.a.broadcast(rig.item)),
  },
  // Its limits count encoded bytes, so records would hold more.
  'the entries of presence': {
    countedMiB: 16,
    size: 1,
    fill: (rig) => fill(rig, 16, 64 + 8, (index) => rig.a.presence.set(String(index), rig.item)),
  },
}

describe.each(Object.entries(QUEUES))('When it is full, %s', (_title, queue) => {
  const { countedMiB, size = 2, thread = false, items = ITEMS } = queue

  it.each(Object.entries(items))('holds about what it counts of %s items', async (kind, item) => {
    const members = ['a', 'b', ...range(49).map((index) => `m${index}`)].slice(0, size)
    const options = (name) => ({ ...ordinaryOptions(name), thread, mtu: 65_535, suspicionFactor: 20 })
    const network = { mtu: 65_535 }
    await using sim = new Simulation({ seed: 1, members, warm: true, checks: false, network, options })
    await sim.run(100)
    const rig = { sim, kind, item, a: sim.cluster('a'), b: size > 1 ? sim.cluster('b') : undefined }
    await queue.prepare?.(rig)
    const warnings = []
    rig.a.on('warning', ({ message }) => warnings.push(message))
    const beforeMiB = usedMiB()
    const heldMiB = ((await queue.fill(rig)) ?? usedMiB()) - beforeMiB
    expect(warnings).toEqual([])
    expect(heldMiB).toBeLessThan(Math.max(2 * countedMiB, countedMiB + 100))
  })
})
