import { ordinaryMetadata } from '../../../ordinary.ts'
import { read as readFile } from '../../../repository.ts'
import { evaluate } from '../code.ts'
import type { Pattern } from '../pattern.ts'
import { pick } from '../run.ts'
import { add, inOrder, isolate, stop } from '../scenarios.ts'

const KEYS = Array.from({ length: 24 }, (_, index) => `cart:${index}`)
/** After a fault, lists agree a moment before the stores know it, and a move that has just timed out is repeated. */
const RECOVERY_MS = 3000
const HAND_OVER_MS = 20_000
/** By then, the first stores have found each other. */
const START_MS = 3000

/** By host: what its current process does at a stop. */
const hooks = new Map()
let sim

export const shardedStore: Pattern = {
  goal: 'a read returns the last acknowledged write',
  code: readFile('examples/guide/sharded-store.mjs'),
  options: (host) => ({
    metadata: { ...ordinaryMetadata(host), role: 'store' },
    // The page asks for a running store among the seeds. A deployment may stop all three of the default ones.
    seeds: () => sim.running,
    leaveOn: ['SIGTERM'],
    onShutdown: () => hooks.get(host)(),
  }),
  setUp(run, code) {
    sim = run.sim
    /** A put's value is its index. A deletion has none. `endMs` is set once a write is acknowledged. */
    const writes = []
    const writesOf = (key) => writes.filter((write) => write.key === key)
    const hasHadFault = () => run.faults.since(-Infinity).length > 0

    // Excuse: across a fault, the clocks decide. A write's version is at most that of the fastest clock so far.
    const versionAtMost = (write) =>
      Math.max(...writesOf(write.key).flatMap(({ startMs, clockMs }) => (startMs <= write.endMs ? [clockMs] : [])))
    // Excuse: a rejected write may take effect at any time.
    const supersedes = (write, other) =>
      write.startMs > other.endMs && (!hasHadFault() || write.clockMs > versionAtMost(other))

    async function write(store, clockMs) {
      const value = Math.random() < 0.15 ? undefined : writes.length
      const entry = { index: writes.length, key: pick(KEYS), value, clockMs, startMs: run.now, endMs: Infinity }
      writes.push(entry)
      const done = value === undefined ? store.delete(entry.key) : store.put(entry.key, value)
      if (await done.catch(() => false)) entry.endMs = run.now
    }

    async function read({ cluster }, store, key) {
      const startMs = run.now
      const value = await store.get(key).catch((error) => error)
      const isCalm = run.isCalm(RECOVERY_MS + run.now - startMs)
      if (hasHadFault() && !isCalm) return
      if (value instanceof Error) {
        // Excuse: the member itself has stopped, or all stores are stopping.
        const isExcused = cluster.state !== 'running' || run.faults.serving.length === 0
        return run.check(isExcused, `get() fails without a fault: ${value}`)
      }
      const owed = writesOf(key).filter(({ endMs, isExcused }) => endMs < startMs && !isExcused)
      const sources = writesOf(key).filter((source) => source.value === value)
      const isLatest = sources.some((source) => !owed.some((later) => supersedes(later, source)))
      const isRight = isLatest || (value === undefined && owed.length === 0)
      run.check(isRight, `write ${owed.at(-1)?.index} of ${key} is lost, and a read returns ${value}`)
    }

    return async (host) => {
      // The store keeps its entries to itself, but only they show which keys a process has held.
      const entries = new Map()
      const scope = {
        cluster: host.cluster,
        Map: function () {
          return entries
        },
      }
      const store = await evaluate(code, scope, 'shardedStore(cluster)')
      let isExcused = true
      // Excuse: the process that holds a key is killed, or cannot hand it over.
      host.signal.addEventListener('abort', () => {
        for (const each of writes) each.isExcused ||= isExcused && entries.has(each.key)
      })
      hooks.set(run.hostOf(host), async () => {
        const startMs = run.now
        let wasAlone = false
        run.every(host, 500, () => (wasAlone ||= run.faults.serving.length === 0))
        await store.handOver()
        const hadObstacle = wasAlone || run.faults.since(startMs - 10_000).length > 0
        isExcused = hadObstacle && run.now - startMs >= HAND_OVER_MS - 100
      })
      let clockMs = 0
      // Most writes come during faults and changes. Too many others would replace a lost value before it is read.
      run.every(host, 250, () => {
        if (run.isEnding || (run.isCalm(1500) && Math.random() >= 0.1)) return
        clockMs = Math.max(clockMs, Date.now())
        return write(store, clockMs)
      })
      let reads = Math.floor(Math.random() * KEYS.length)
      const readNext = () => read(host, store, KEYS[reads++ % KEYS.length])
      run.every(host, 400, readNext)
      // A key is on its way for milliseconds only, so a deployment gets more reads.
      const isDeploying = () => run.now > START_MS && !hasHadFault()
      run.every(host, 50, () => isDeploying() && !run.isCalm(300) && readNext())
      for (const event of ['join', 'update'])
        host.cluster.on(event, () => isDeploying() && KEYS.forEach(() => void readNext()))
    }
  },
  mistakes: {
    'serves a key without asking its former owner': {
      edit: ['await collect(view, key)', 'isWarm = true'],
      steps: inOrder(add(6000, 'm3'), stop(9000, 'm1')),
      finds: /is lost, and a read returns undefined/,
    },
    'lets a moved value overwrite a newer one': {
      edit: [/if \(entry\.version <= .*/, ''],
      steps: isolate(4000, 'm1', 7000),
      finds: /write \d+ of cart:\d+ is lost, and a read returns \d/,
    },
  },
}
