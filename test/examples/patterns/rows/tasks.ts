import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { ORDINARY_KEY } from '../../../ordinary.ts'
import { replaced, shown } from '../code.ts'
import { nameOf, type Pattern } from '../pattern.ts'
import { add, inOrder, restart, stop } from '../scenarios.ts'

const CHECK_MS = 5000
const RELOAD_MS = 10_000
const FETCH_MS = 1500
/** A move can abort one check. A third is late only if a key keeps moving. */
const LATE_MS = 2 * CHECK_MS + FETCH_MS + 500
/** For the extra copies to stop after a heal. */
const SETTLE_MS = 2000

/** Few moves meet a check in flight, so the hosts restart in turn, at each phase of a check's period. */
const RESTARTS = inOrder(
  ...Array.from({ length: 6 }, (_, turn) => {
    const [atMs, host] = [8000 + 5800 * turn, `m${turn % 3}`]
    return [...stop(atMs, host), ...restart(atMs + 2500, host)]
  }),
)

const PRELUDE = `const { pg, fetch, onCrash } = uptimeStandIns()
process.on('uncaughtExceptionMonitor', onCrash)`

export const uptime: Pattern = {
  goal: 'each target is checked on time and with a true result, and by two hosts at once only after a fault',
  code: replaced(shown('src/docs/tasks.md', "'uptime'"), /^import .* from 'pg'\n/gm, ''),
  program: (host, code, save) => ({
    entry: save(`${PRELUDE}\n${code}`),
    env: { NAME: nameOf(host), ROLLCALL_SEEDS: 'm0,m1,m2', ROLLCALL_KEY: ORDINARY_KEY },
    // Excuse: a process that reaches no seed exits, and its supervisor restarts it.
    restarts: true,
  }),
  setUp(run) {
    /** By URL. Those with an odd number are down. */
    const targets = new Map<string, { addedAt: number; checkedAt: number }>()
    const isUp = (url) => Number(url.at(-1)) % 2 === 0
    let count = 0
    const addTarget = () => targets.set(`https://example.test/${count++}`, { addedAt: run.now, checkedAt: run.now })
    while (count < 12) addTarget()

    run.poll(7000, () => {
      if (run.isEnding) return
      targets.delete(targets.keys().next().value)
      addTarget()
    })
    run.poll(500, () => {
      // Excuse: a fault delays checks, and a new target waits for a reload.
      if (run.faults.since(run.now - 2 * LATE_MS).length > 0 || !run.isCalm(SETTLE_MS)) return
      for (const [url, { addedAt, checkedAt }] of targets)
        run.check(run.now - Math.max(checkedAt, addedAt + RELOAD_MS) < LATE_MS + CHECK_MS, `${url} is not checked`)
    })
    run.poll(100, () => {
      // Excuse: each side of a partition runs all keys, and so do hosts that have yet to meet. The checker allows longer.
      if (!run.isCalm(SETTLE_MS)) return
      const keys = run.sim.record.tasks.groups.values().flatMap((group) => group.keys.values())
      run.check(!keys.some(({ open }) => open.length > 1), 'a target is checked by two hosts')
    })

    class Pool {
      on() {}
      async query(sql, [url, result] = []) {
        await sleep(20 * Math.random())
        if (sql === 'SELECT url FROM targets') return { rows: [...targets.keys()].map((each) => ({ url: each })) }
        assert.match(sql, /^UPDATE targets SET is_up = \$2/)
        // Excuse: a host that stalls takes its own delay for a timeout.
        const hasStalled = run.faults.since(run.now - CHECK_MS).length > 0
        run.check(result === isUp(url) || (hasStalled && !result), `${url} gets a wrong result`)
        if (targets.has(url)) targets.get(url).checkedAt = run.now
      }
    }

    globalThis.uptimeStandIns = () => ({
      pg: { Pool },
      onCrash: ({ code, message }) => run.check(code === 'ROLLCALL_NO_SEED', `it crashes: ${message}`),
      fetch: (url, { signal }) => sleep(FETCH_MS * Math.random(), { ok: isUp(url) }, { signal }),
    })
  },
  mistakes: {
    'takes an aborted check for an outage': {
      edit: [/signal\.throwIfAborted\(\).*/, ''],
      steps: RESTARTS,
      finds: /gets a wrong result/,
    },
    'crashes for another reason than its seeds': {
      edit: [/$/, `\nif (NAME === '${nameOf('m3')}') setTimeout(() => JSON.parse(''), 1000)`],
      steps: add(8000, 'm3'),
      finds: /it crashes/,
    },
    'loads the targets only once': {
      edit: [/setInterval\(.*/, ''],
      steps: add(45_000, 'm3'),
      finds: /is not checked/,
    },
  },
}
