/** Runs with tasks and leases, which note for themselves what a report may say. Importers must call `answersNode`. */
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { createTasks } from '../../../src/features/tasks/index.ts'
import { rounded } from './oracle.ts'

export const tenants = (count: number) => Array.from({ length: count }, (_, index) => `tenant-${index}`)

/** A service with the tasks `relay`, and the runs that they have seen of themselves. */
export function notingTasks(keys) {
  const runs = []
  function service({ name, cluster, signal: processEnd }, sim) {
    const end = (run) => void (run.toMs = Math.min(run.toMs, rounded(sim.now)))
    processEnd.addEventListener('abort', () => runs.filter(({ host }) => host === name).forEach(end))
    createTasks(cluster, 'relay', async (key, { signal }) => {
      const run = { key, host: name, fromMs: rounded(sim.now), toMs: Infinity }
      runs.push(run)
      await once(signal, 'abort')
      await sleep(20)
      end(run)
    }).set(keys)
  }
  const at = (ms) => runs.filter(({ fromMs, toMs }) => fromMs <= ms && ms < toMs)
  const keysThatRun = (kind, ms) => {
    const byKey = Map.groupBy(at(ms), ({ key }) => key)
    return keys.filter((key) => (kind === 'twice' ? byKey.get(key)?.length > 1 : !byKey.has(key)))
  }
  return { service, runs, at, keysThatRun }
}

/** `m1` crashes at 5 s and returns at 15 s. From 20 s to 40 s, `m3` is cut off. */
export async function crashAndPartition(keys = tenants(12), members = 4) {
  const noted = notingTasks(keys)
  const sim = new Simulation({ seed: 5, members, warm: true, service: (host) => noted.service(host, sim) })
  sim.at(5000, () => sim.crash('m1'))
  sim.at(15_000, () => sim.restart('m1'))
  sim.at(20_000, () => sim.partition(['m3']))
  sim.at(40_000, () => sim.heal())
  await sim.run(50_000)
  return { sim, ...noted, [Symbol.asyncDispose]: () => sim[Symbol.asyncDispose]() }
}

const SENTENCE =
  /^\s*(\S+) s\s+(?:The key "(.+?)"|(\d+) keys) of the tasks "relay" ran (twice|nowhere) for (?:up to )?(\S+) (m?s)\. That was .* until (the end|\S+ s)\.(?: The keys were (.+?)\.)? (?:No fault|The last fault before it was (?:at|from) (\S+) s)/

/** Compares the lines of the section "Tasks", each a time and a text, with what the tasks have noted. `faultsMs` are the starts of the faults. */
export function expectTrueOfTasks(sentences, { runs, keysThatRun }, endMs, faultsMs) {
  const instants = [...new Set([0, ...runs.flatMap(({ fromMs, toMs }) => [fromMs, toMs])])]
    .filter((ms) => ms < rounded(endMs))
    .toSorted((one, other) => one - other)
  const stated = sentences.map(([exactMs, sentence], index) => {
    const [, from, only, count = 1, kind, length, unit, until, named, fault] = SENTENCE.exec(sentence) ?? []
    const [fromMs, toMs] = [1000 * from, until === 'the end' ? endMs : 1000 * Number.parseFloat(until)]
    expect(Math.abs(exactMs - fromMs), sentence).toBeLessThanOrEqual(0.5)
    // Its end is rounded to milliseconds, and the next period may begin sooner than that.
    const [nextMs = Infinity] = sentences.slice(index + 1).find(([, text]) => text.includes(`ran ${kind} for`)) ?? []
    const within = instants.filter((ms) => ms >= rounded(exactMs) && ms <= toMs + 0.5 && ms < rounded(nextMs))
    const keys = new Set(within.flatMap((ms) => keysThatRun(kind, ms)))
    expect(keys.size, sentence).toBe(Number(count))
    const names = only === undefined ? Array.from(named.matchAll(/"(.+?)"/g), ([, key]) => key) : [only]
    expect([...keys], sentence).toEqual(expect.arrayContaining(names))
    const lastsMs = (key, sinceMs) =>
      (instants.find((ms) => ms >= sinceMs && !keysThatRun(kind, ms).includes(key)) ?? endMs) - sinceMs
    const longestMs = Math.max(...within.flatMap((ms) => keysThatRun(kind, ms).map((key) => lastsMs(key, ms))))
    expect(Math.abs(longestMs - length * (unit === 's' ? 1000 : 1)), sentence).toBeLessThan(unit === 's' ? 51 : 1.01)
    expect(fault, sentence).toBe(faultsMs.map((ms) => (ms / 1000).toFixed(3)).findLast((time) => 1000 * time <= fromMs))
    return { kind, fromMs, toMs }
  })
  for (const kind of ['twice', 'nowhere']) {
    const isStated = (ms) => stated.some((one) => one.kind === kind && one.fromMs - 0.5 <= ms && ms <= one.toMs + 0.5)
    expect(instants.filter((ms) => keysThatRun(kind, ms).length > 0 && !isStated(ms))).toEqual([])
  }
}

/** The holder of a lease is paused beyond its term. `changes` has when each member noticed its gains and losses. */
export async function twoHolders() {
  const changes = []
  const sim = new Simulation({
    seed: 1,
    service({ name, cluster }) {
      const lease = cluster.lease('billing', { voters: ['m0', 'm1', 'm2'] })
      const note = () => void changes.push({ name, atMs: rounded(sim.now) })
      lease.on('gain', ({ signal }) => (note(), signal.addEventListener('abort', note)))
    },
  })
  await sim.runUntil(() => changes.length > 0)
  await sim.run(1370)
  sim.pause(changes[0].name, 9000)
  await sim.run(12_000)
  return { sim, changes, [Symbol.asyncDispose]: () => sim[Symbol.asyncDispose]() }
}
