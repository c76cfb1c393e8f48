import { ordinaryMetadata } from '../../../ordinary.ts'
import { evaluate, shown } from '../code.ts'
import type { Pattern } from '../pattern.ts'
import { pick } from '../run.ts'
import { isolate } from '../scenarios.ts'

const KEYS = Array.from({ length: 24 }, (_, index) => `cart:${index}`)
/** The page allows "about a second after the lists agree". A move that has just timed out takes another. */
const MOVED_MS = 3000
const HAND_OVER_MS = 20_000

export const shardedStore: Pattern = {
  goal: 'a read returns the last acknowledged put',
  code: shown('src/docs/sharding.md', 'function shardedStore'),
  options: (host) => ({ metadata: { ...ordinaryMetadata(host), role: 'store' } }),
  setUp(run, code) {
    /** A put's value is its index. */
    const puts = []
    /** By key: the acknowledged puts that no excuse covers. */
    const owed = new Map(KEYS.map((key) => [key, []]))

    // Excuse: puts of different processes are ordered by their clocks, which must never be set back.
    const beats = (put, other) =>
      put.value > other.value &&
      (put.host === other.host || put.wallMs > other.wallMs) &&
      !(run.faults.hasClockGoneBack && puts.some(({ key, host }) => key === put.key && host !== put.host))

    async function write(host, store) {
      const put = { value: puts.length, key: pick(KEYS), host, wallMs: Date.now(), isExcused: false }
      puts.push(put)
      if (await store.put(put.key, put.value).catch(() => false)) owed.get(put.key).push(put)
    }

    async function read(store, key) {
      const [startMs, before] = [run.now, [...owed.get(key)]]
      const value = await store.get(key).catch((error) => error)
      if (!run.isCalm(MOVED_MS + run.now - startMs)) return
      run.check(!(value instanceof Error), `get() fails without a fault: ${value}`)
      const lost = before.find((put) => !put.isExcused && (puts[value] === undefined || beats(put, puts[value])))
      run.check(lost === undefined, `put ${lost?.value} of ${key} is lost, and a read returns ${value}`)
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
        for (const put of puts) put.isExcused ||= isExcused && entries.has(put.key)
      })
      process.once('SIGTERM', async () => {
        const startMs = run.now
        let wasAlone = false
        run.every(host, 500, () => (wasAlone ||= run.faults.serving.length === 0))
        await store.handOver()
        const hadObstacle = wasAlone || run.faults.since(startMs - 10_000).length > 0
        isExcused = hadObstacle && run.now - startMs >= HAND_OVER_MS - 100
        await host.cluster.leave()
      })
      // Most writes come during faults and changes. Too many others would replace a lost value before it is read.
      run.every(host, 250, () => !run.isEnding && (!run.isCalm(1500) || Math.random() < 0.1) && write(host, store))
      let reads = Math.floor(Math.random() * KEYS.length)
      run.every(host, 400, () => run.isCalm(MOVED_MS) && read(store, KEYS[reads++ % KEYS.length]))
    }
  },
  mistakes: {
    'lets a moved value overwrite a newer one': {
      edit: [/const isLate = .*/, 'const isLate = false'],
      steps: isolate(1000, 'm1', 7000),
      finds: /put \d+ of cart:\d+ is lost, and a read returns \d/,
    },
    'moves keys on settled views': {
      edit: [
        /cluster\.on\('join', .*/,
        'void (async () => { for await (const _ of cluster.settled()) hasStrays = true })()',
      ],
      steps: isolate(5000, 'm1', 4700),
      finds: /is lost/,
    },
  },
}
