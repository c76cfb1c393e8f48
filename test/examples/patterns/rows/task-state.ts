import { setTimeout as sleep } from 'node:timers/promises'
import { createTasks } from '../../../../src/features/tasks/index.ts'
import { evaluate, shown } from '../code.ts'
import type { Pattern } from '../pattern.ts'
import { pick } from '../run.ts'
import { add, inOrder, stall, stop } from '../scenarios.ts'

const KEYS = ['a', 'b', 'c', 'd', 'e', 'f']
const [LOAD_MS, SAVE_MS] = [20, 200]
/** For the extra copies to stop after a heal. */
const SETTLE_MS = 3000
const DEPLOYMENT = inOrder(add(8000, 'm3'), stop(11_000, 'm1'))

export const savedState: Pattern = {
  goal: 'without a fault, each call gets a new count, and a lost task saves nothing',
  code: shown('src/docs/tasks.md', 'store.save('),
  setUp(run, code) {
    const saved = new Map<string, number>()
    const given = new Set<string>()
    let calmAtMs = -Infinity
    // Excuse: the count survives no crash or partition, and hosts that have yet to meet are sides of one.
    const isJudged = () => calmAtMs > 0 && run.faults.since(calmAtMs).length === 0
    run.poll(250, () => {
      if (!isJudged()) given.clear()
      if (run.isCalm(SETTLE_MS)) calmAtMs = run.now
    })

    return async (host) => {
      const signals = new Map()
      const store = {
        async load(key, { signal }) {
          signals.set(key, signal)
          await sleep(LOAD_MS * Math.random(), undefined, { signal })
          return saved.get(key) ?? 0
        },
        async save(key, count) {
          run.check(signals.get(key).reason.kind !== 'lost', `a stale count of ${key} is saved`)
          await sleep(SAVE_MS)
          saved.set(key, count)
        },
      }
      const counters = await evaluate(code, { cluster: host.cluster, createTasks, store }, 'counters')
      counters.set(KEYS)
      run.every(host, 500, async () => {
        const [key, wasJudged] = [pick(KEYS), isJudged()]
        const count = await counters.call(key).catch((error) => error)
        if (!wasJudged || !isJudged() || host.cluster.state !== 'running') return
        run.check(typeof count === 'number', `a call fails: ${count.message}`)
        run.check(!given.has(`${key} ${count}`), `${key} gives ${count} twice`)
        given.add(`${key} ${count}`)
      })
    }
  },
  mistakes: {
    'does not await its save': { edit: ['await store.save', 'void store.save'], steps: DEPLOYMENT, finds: /twice/ },
    'reads its signal and returns no cleanup': {
      edit: [/return async[^]*?^ {2}\}/m, ''],
      steps: DEPLOYMENT,
      finds: /was not reached/,
    },
    'saves when it is lost': {
      edit: ["signal.reason.kind !== 'lost'", 'true'],
      steps: stall(6000, 'm1', 12_000),
      finds: /a stale count/,
    },
  },
}
