/** Objects with a database in memory, beside a bare method. */
import assert from 'node:assert/strict'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Cluster } from '../../../../src/index.ts'
import { median } from '../figures.ts'
import type { End } from './ends.ts'
import { awaited, type Contestant, race, warmUp } from './race.ts'
import { report } from './results.ts'
import { roomsOn } from './rooms.ts'

const PEER = 'a bare `call()`'
const KEYS = 1000
const LOADED = 100_000
const LIST_CHANGES = 3

const keyOf = (index: number): string => `room:${index % KEYS}`

export async function objects(near: End): Promise<void> {
  const far = near.launchFarEnd()
  const cluster = await near.joinFarEnds([far])
  const { name } = cluster.peers()[0]!
  await far.serveRooms(name)
  const { read, write } = roomsOn(cluster, { isHost: false })
  const bare = cluster.method('work')
  const data = near.inputs.payload(100, 'objects')
  const calls = [
    () => bare.call(name, data, { timeoutMs: 60_000 }),
    (index) => read(keyOf(index), data),
    (index) => write(keyOf(index), data),
  ]
  let next = 0
  const together = (call): Contestant => ({
    step: async () => (await Promise.all(Array.from({ length: 32 }, () => call(next++)))).length,
    others: [far.cpu],
  })
  await warmUp(calls.map(together), 10_000)
  for (const [pace, contestantOf] of [
    ['100 B', (call) => awaited(call, 20, [far.cpu])],
    ['100 B, 32 at a time', together],
  ] as const) {
    const [plain, reading, writing] = calls.map(contestantOf)
    await race(`An object's read, ${pace}`, PEER, [plain, reading], { leastCalls: 2000, rounds: 21 })
    await race(`An object's write, ${pace}`, PEER, [plain, writing], { leastCalls: 2000, rounds: 21 })
  }
}

/** A second member joins, so half of the objects move. The row has the longest turn of the event loop, and no peer. */
export async function objectsListChange(near: End): Promise<void> {
  const longest: number[] = []
  for (let round = 0; round < LIST_CHANGES; round++) {
    const [name, other] = near.inputs.podNames(2)
    const cluster = await near.startMember(name)
    const { read } = roomsOn(cluster, { maxLoaded: LOADED })
    for (let first = 0; first < LOADED; first += 1000)
      await Promise.all(Array.from({ length: 1000 }, (_, index) => read(`room:${first + index}`)))
    assert.equal(loadedOn(cluster), LOADED)
    await near.launchFarEnd().serveMember(other, { seeds: [cluster.self.address] })
    longest.push(await longestTurnMs(() => loadedOn(cluster) < 0.51 * LOADED))
    await cluster.close()
  }
  report('A list change with 100,000 objects, the longest block', '', [undefined, 1000 * median(longest)])
}

function loadedOn(cluster: Cluster): number {
  return cluster.stats().objectsByKind.room.loaded
}

/** Until 100 ms after `isDone`. A turn counts with its CPU time if that is less, since the machine may be busy. */
async function longestTurnMs(isDone: () => boolean): Promise<number> {
  let [longest, until] = [0, Infinity]
  while (performance.now() < until) {
    const [began, cpu] = [performance.now(), process.cpuUsage()]
    await nextTurn()
    const { user, system } = process.cpuUsage(cpu)
    longest = Math.max(longest, Math.min(performance.now() - began, (user + system) / 1000))
    if (until === Infinity && isDone()) until = performance.now() + 100
  }
  return longest
}
