/**
 * Generated TCP conversations, and the code of their two ends, which runs on real and on simulated sockets.
 *
 * Every conversation is clean on Linux, whatever its timing: readers never wait for their own writes, a message waits only for
 * earlier ones, and nobody closes before it has read all that its peer will send.
 */
import { EventEmitter, once } from 'node:events'
import { Dice } from '../../../../sim/scenario/dice.ts'

export const SIDES = ['client', 'server']
const MAX_BYTES = 1_000_000
/** Around a segment, the initial window, a read and the buffers. */
const EDGES = [1200, 12_000, 65_536, 131_072, 262_144]
/** The period is prime, so that a missing or repeated segment shows. */
const CONTENT = Buffer.alloc(
  MAX_BYTES,
  Uint8Array.from({ length: 251 }, (_, index) => index),
)

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))
const peerOf = (side) => SIDES.find((other) => other !== side)

export function conversationOf(seed) {
  const dice = new Dice(seed, 'conversation')
  const sometimesMs = (maxMs) => (dice.chance(0.25) ? dice.whole(1, maxMs) : 0)
  const totals = { client: 0, server: 0 }
  const messages = Array.from({ length: dice.whole(0, 5) }, () => {
    const from = dice.one(SIDES)
    const bytes = Math.min(drawSize(dice), MAX_BYTES - totals[from])
    const offset = totals[from]
    totals[from] += bytes
    // An early reply begins before the request is complete.
    const afterBytes = dice.chance(0.4) ? dice.whole(0, totals[peerOf(from)]) : totals[peerOf(from)]
    return { from, offset, bytes, afterBytes, delayMs: sometimesMs(300), writes: dice.one([1, 1, 2, 17]) }
  })
  const first = dice.one(SIDES)
  const [client, server] = SIDES.map((side) => ({
    ending: dice.one(['half-close', 'close', ...(side === first ? [] : ['after-peer'])]),
    endDelayMs: sometimesMs(700),
    noDelay: dice.chance(0.5),
    readDelayMs: sometimesMs(2000),
    readMsPer64k: sometimesMs(150),
  }))
  return { messages, totals, client, server, faults: drawFaults(dice) }
}

function drawSize(dice) {
  if (dice.chance(0.03)) return MAX_BYTES
  if (dice.chance(0.15)) return dice.one(EDGES) + dice.whole(-1, 1)
  return dice.whole(0, dice.one([1, 100, 100, 3000, 3000, 30_000, 30_000, 300_000]))
}

function drawFaults(dice) {
  const periods = () =>
    Array.from({ length: dice.one([0, 0, 1, 2]) }, () => ({
      side: dice.one(SIDES),
      atMs: dice.whole(0, dice.one([5, 50, 1500])),
      forMs: dice.whole(1, 3000),
    }))
  return {
    link: {
      latencyMs: dice.one([1, [0.2, 1], [0.2, 1], [1, 30], [110, 150]]),
      loss: dice.one([0, 0, 0.01, 0.05, 0.1]),
      duplication: dice.one([0, 0, 0.05, 0.3]),
      reordering: { chance: dice.one([0, 0, 0.02, 0.2]), byMs: dice.whole(1, 400) },
    },
    partitions: periods().map((period) => ({ ...period, isOneWay: dice.chance(0.3) })),
    stalls: periods().map((period) => ({ ...period, kind: dice.one(['pause', 'block']) })),
  }
}

/** Plays one side on a socket with `allowHalfOpen`. Resolves with its problems once the socket has closed. */
export async function converse(socket, conversation, side) {
  const problems: string[] = []
  const expected = conversation.totals[peerOf(side)]
  socket.setNoDelay(conversation[side].noDelay)
  socket.on('error', ({ message }) => problems.push(message))
  const reader = read(socket, conversation[side])
  void write(socket, conversation, side, reader)
  await new Promise((resolve) => socket.on('close', resolve))
  if (reader.bytes !== expected) problems.push(`read ${reader.bytes} of ${expected} bytes`)
  if (!reader.isIntact) problems.push('read wrong bytes')
  return problems.map((problem) => `${side}: ${problem}`)
}

function read(socket, { readDelayMs, readMsPer64k }) {
  const reader = Object.assign(new EventEmitter(), { bytes: 0, isIntact: true })
  const pause = (ms) => {
    if (ms < 1) return
    socket.pause()
    setTimeout(() => socket.resume(), ms)
  }
  socket.on('data', (chunk) => {
    reader.isIntact &&= chunk.equals(CONTENT.subarray(reader.bytes, reader.bytes + chunk.length))
    reader.bytes += chunk.length
    pause((readMsPer64k * chunk.length) / 65_536)
    reader.emit('progress')
  })
  socket.on('end', () => reader.emit('progress'))
  pause(readDelayMs)
  return reader
}

async function write(socket, conversation, side, reader) {
  const until = async (test) => {
    while (!test()) await once(reader, 'progress')
  }
  if (socket.connecting) await new Promise((resolve) => socket.on('connect', resolve))
  let written
  for (const { from, offset, bytes, afterBytes, delayMs, writes } of conversation.messages) {
    if (from !== side) continue
    await until(() => reader.bytes >= afterBytes)
    if (delayMs > 0) await sleep(delayMs)
    const startOf = (index) => offset + Math.floor((bytes * index) / writes)
    for (let index = 0; index < writes; index++) {
      written = new Promise((resolve) => socket.write(CONTENT.subarray(startOf(index), startOf(index + 1)), resolve))
    }
  }
  const { ending, endDelayMs } = conversation[side]
  if (ending === 'after-peer') await until(() => socket.readableEnded)
  if (ending === 'close') await until(() => reader.bytes >= conversation.totals[peerOf(side)]).then(() => written)
  if (endDelayMs > 0) await sleep(endDelayMs)
  if (ending === 'close') socket.destroy()
  else socket.end()
}
