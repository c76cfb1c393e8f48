import { setTimeout as sleep } from 'node:timers/promises'
import { ownersOf } from '../../../../src/index.ts'
import { read } from '../../../repository.ts'
import { evaluate, lines, shown } from '../code.ts'
import type { Pattern } from '../pattern.ts'
import { pick } from '../run.ts'
import { isolate } from '../scenarios.ts'

const LOST_REPLY = new Error('the write is committed, but its reply is lost')
const KEYS = ['tea', 'milk', 'rice', 'salt', 'oats', 7]
const QUERY_MS = 300
const TTL_MS = 60_000
const REFRESH_MS = 300_000

/** Reads at once, and replies late. */
const query = (value) => sleep(QUERY_MS * Math.random(), value)

export const invalidated: Pattern = {
  goal: 'a read returns no value that has been replaced',
  code: shown('src/docs/topics.md', "changes.on('gap'"),
  setUp(run, code) {
    /** By key. A value is the number of writes so far. */
    const writes = new Map(KEYS.map((key) => [key, []]))

    async function check(cache, key, host) {
      const startMs = run.now
      const missed = writes.get(key)[await cache.read(key)]
      if (missed === undefined) return run.check(true, 'it is current')
      const staleMs = startMs - missed.atMs
      // Excuses: the invalidation is on its way; a fault delays it; or the writer has ended with a fault, and the TTL is not over.
      const hasEnded = missed.host.signal.aborted && run.faults.since(missed.atMs).length > 0
      const isExcused = staleMs < 1000 || !run.isCalm(3000 + run.now - startMs) || hasEnded
      const isExpired = staleMs > TTL_MS + 1000 && !run.faults.since(missed.atMs).includes(run.hostOf(host))
      run.check(
        isExcused && !isExpired,
        `${host.name} serves a value of ${key} that was replaced ${Math.round(staleMs)} ms ago`,
      )
    }

    return async (host) => {
      const database = {
        get: (key) => query(writes.get(key).length),
        async set(key) {
          writes.get(key).push({ atMs: run.now, host })
          if (Math.random() < 0.3) throw LOST_REPLY
        },
      }
      const cache = await evaluate(code, { cluster: host.cluster, database }, '{ read, write }')
      run.every(host, 400, () => Promise.all(KEYS.map((key) => check(cache, key, host))))
      run.every(host, 3000, async () => {
        if (run.isEnding) return
        // The second write can overtake the load that the first has caused.
        const key = pick(KEYS)
        const write = () => cache.write(key).catch((error) => error === LOST_REPLY || Promise.reject(error))
        await write()
        await sleep(QUERY_MS)
        if (host.cluster.state === 'running') await write()
      })
    }
  },
  mistakes: {
    'caches the result of a load': {
      edit: [/function read([^]*)cache\.set\(id, loading\)/, 'async function read$1cache.set(id, await loading)'],
      steps: [],
      finds: /serves a value of \w+ that was replaced/,
    },
    'invalidates only after a write that resolves': {
      edit: ['} finally {', '} finally {}\n{'],
      steps: [],
      finds: /serves a value of \w+ that was replaced/,
    },
    'keeps a number as its key': {
      edit: ['id = String(key)', 'id = key'],
      steps: [],
      finds: /serves a value of 7 that was replaced/,
    },
    'ignores gaps': {
      edit: [/changes\.on\('gap'.*/, ''],
      steps: isolate(5000, 'm1', 12_000),
      finds: /serves a value of \w+ that was replaced/,
    },
  },
}

/** All hosts read the same key for this long, and then the next. */
const KEY_MS = 2000
const firstReadMs = (key: string) => KEY_MS * Number(key.split(':')[1])

export const sharded: Pattern = {
  goal: 'every read succeeds, and the owner looks a value up once',
  code: lines(read('examples/shards.ts'), 'const kept', /^ {2}\}\)$/),
  setUp: (run, code) => async (host) => {
    const { cluster } = host
    const looked = new Set()
    function lookUp(key) {
      // Excuse: a caller whose request has met a fault looks the value up itself, up to 10 s later.
      if (run.isCalm(Math.max(3000, run.now - firstReadMs(key)))) {
        run.check(
          ownersOf(cluster.members(), key)[0].name === host.name,
          `${host.name} looks up ${key} for another owner`,
        )
        run.check(!looked.has(key), `${host.name} looks up ${key} twice`)
        looked.add(key)
      }
      return query(key.length)
    }
    const readKey = await evaluate(code, { cluster, lookUp, ownersOf }, 'read')
    run.every(host, 700, async () => {
      const key = `user:${Math.floor(run.now / KEY_MS)}`
      const value = await readKey(key).catch((error) => error.message)
      run.check(value === key.length, `a read gives: ${value}`)
    })
  },
  mistakes: {
    'relies on the owner': {
      edit: [/\.catch\(\(\) => lookUp.*/, ''],
      steps: isolate(1000, 'm1', 4000),
      finds: /a read gives/,
    },
    'caches the result of a lookup': {
      edit: ['kept.set(key, loading)', 'kept.set(key, await loading)'],
      steps: [],
      finds: /looks up \S+ twice/,
    },
  },
}

export const refreshed: Pattern = {
  goal: 'every member has the current settings',
  code: lines(read('examples/guide/refresh.ts'), '#region refresh', /#endregion/),
  setUp(run, code) {
    const writes = []
    return async (host) => {
      const scope = { cluster: host.cluster, load: () => query(writes.length) }
      const { current, refresh } = await evaluate(code, scope, '{ current: () => settings, refresh }')
      run.every(host, 1000, async () => {
        if (!run.isCalm(5000)) return
        const missed = writes[await current()]
        // Excuses: the broadcast is on its way; or its sender has ended with a fault, and the timer has yet to fire.
        const staleMs = run.now - missed?.atMs
        const hasEnded = missed?.host.signal.aborted && run.faults.since(missed.atMs).length > 0
        const isExcused = staleMs < 3000 || (hasEnded && staleMs < REFRESH_MS + 3000) || !run.isCalm(5000)
        run.check(missed === undefined || isExcused, `${host.name} has missed a change for ${Math.round(staleMs)} ms`)
      })
      // A later broadcast repairs what an earlier one has missed, so a host writes once early in each of its faults.
      let hadFault = false
      run.every(host, 1000, () => {
        const hasFault = run.faults.since(run.now - 1000).includes(run.hostOf(host))
        const isDue = hasFault ? !hadFault : run.isCalm(10_000) && Math.random() < 0.03
        hadFault = hasFault
        if (!isDue || run.isEnding) return
        writes.push({ atMs: run.now, host })
        refresh()
        return host.cluster.broadcast('settings').catch(() => {})
      })
    }
  },
  mistakes: {
    'relies on ROLLCALL_REMOVED alone': {
      edit: [/cluster\.on\('join'.*/, ''],
      steps: isolate(5000, 'm1', 122_000),
      finds: /has missed a change/,
    },
  },
}
