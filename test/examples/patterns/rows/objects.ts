import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { createObjects } from '../../../../src/features/objects/index.ts'
import { read } from '../../../repository.ts'
import { evaluate, replaced } from '../code.ts'
import type { Pattern } from '../pattern.ts'
import { pick } from '../run.ts'
import { crash, isolate } from '../scenarios.ts'

const AUCTION_MS = 6000
const QUERY_MS = 40
/** A poll's interval, and the time for its queries. */
const LATE_MS = 2000
/** A poll waits for its calls, which a fault can hold up for their whole timeout. */
const RECOVERY_MS = 11_000
const HOSTS = ['m0', 'm1', 'm2']
/** Only some calls meet a fault at the right moment, so it hits each host in turn. */
const inTurn = (fault) => HOSTS.flatMap((host, index) => fault(8000 + 12_000 * index, host))
/** The host saves bids, but its callers get no reply before they remove it. */
const LOST_REPLIES = inTurn((atMs, host) => [
  { atMs, do: 'hold', from: [host], to: HOSTS.filter((other) => other !== host), forMs: 8000 },
])

/** Knows the statements of the example, and executes each atomically. */
function auctionDatabase(onSave: (id: string, before, after) => void) {
  const rows = new Map()
  function store([id, json, version, dueAt, expected]) {
    const row = rows.get(id)
    if (row?.version !== expected) return { rowCount: 0 }
    onSave(id, row && JSON.parse(row.json), JSON.parse(json))
    rows.set(id, { id, json, version, dueAt: dueAt ?? Infinity })
    return { rowCount: 1 }
  }
  const statements = {
    'INSERT INTO auctions': store,
    'UPDATE auctions': store,
    'SELECT id FROM auctions WHERE due_at <= $1': ([now]) => ({
      rows: [...rows.values().filter(({ dueAt }) => dueAt <= now)],
    }),
    'version FROM auctions WHERE id = $1'([id]) {
      const row = rows.get(id)
      return { rows: row ? [{ state: JSON.parse(row.json), version: row.version }] : [] }
    },
  }
  return {
    async query(sql, values) {
      const known = Object.keys(statements).find((part) => sql.includes(part))
      assert.ok(known, `the stand-in for Postgres does not know: ${sql}`)
      await sleep(QUERY_MS * Math.random())
      return sleep(QUERY_MS * Math.random(), statements[known](values))
    },
  }
}

export const auctions: Pattern = {
  goal: 'each auction closes once and on time, and a bid is stored once if it is accepted, and never if it is refused',
  code: replaced(read('examples/objects/auctions.mjs'), /^import .* from '(?!node:).*\n/gm, ''),
  setUp(run, code) {
    /** By key: the end of each stored auction that is open. */
    const ends = new Map<string, number>()
    /** By host: how far its wall clock is ahead. */
    const offsets = new Map<string, number>()
    const [stored, refused] = [new Set(), new Set()]
    const keys: string[] = []
    let count = 0

    const pool = auctionDatabase((key, before, { status, endsAt, closedAt, bids }) => {
      if (status === 'open') ends.set(key, endsAt)
      else ends.delete(key)
      if (status === 'closed') run.check(closedAt >= endsAt, `${key} closes early`)
      if (before?.status === 'closed') run.check(closedAt === before.closedAt, `${key} closes twice`)
      for (const { bidder } of bids.slice(before?.bids.length)) {
        run.check(!stored.has(bidder) && !refused.has(bidder), `${bidder} is stored after its answer, or twice`)
        stored.add(bidder)
      }
    })

    run.poll(1000, () => {
      if (!run.isCalm(RECOVERY_MS)) return
      // Excuse: the owner's clock decides, and it may be the slowest.
      const slowestMs = run.now + Math.min(...run.faults.serving.map((host) => offsets.get(host)))
      for (const [key, endsAt] of ends) run.check(!(slowestMs - endsAt > LATE_MS), `${key} does not close`)
    })

    return async (host) => {
      const { cluster } = host
      const scope = { cluster, createObjects, pool, serve: () => cluster.start(), warn() {} }
      const { open, placeBid } = await evaluate(code, scope, '{ open, placeBid }')
      run.every(host, 500, () => offsets.set(run.hostOf(host), Date.now() - run.now))
      run.every(host, 2000, async () => {
        const key = `lot-${++count}`
        if (await open(key, AUCTION_MS).catch(() => false)) keys.push(key)
      })
      run.every(host, 500, async () => {
        if (keys.length === 0) return
        const [startMs, bidder] = [run.now, `bid-${++count}`]
        const answer = await placeBid(pick(keys.slice(-10)), bidder, count + 5 * Math.random()).catch((error) => error)
        if (answer instanceof Error) {
          // Excuse: this member has stopped, or a fault outlasts the attempts.
          const isExcused = cluster.state !== 'running' || run.faults.since(startMs - 5000).length > 0
          return run.check(isExcused, `${bidder} fails: ${String(answer.cause)}`)
        }
        if (answer === 'refused') refused.add(bidder)
        run.check(stored.has(bidder) === (answer === 'accepted'), `${bidder} is ${answer}, which the database denies`)
      })
    }
  },
  mistakes: {
    'sets a timer in place of the poll': {
      edit: [
        /export const open = ([^]*)void closeDueAuctions\(\)/,
        `const open = (key, ms) => begin(key, ms).then(() => setTimeout(() => close(key).catch(warn), ms))
        const begin = $1`,
      ],
      steps: crash(8000, 'm1'),
      finds: /does not close/,
    },
    'closes without a look at the status': {
      edit: ["auction.status !== 'open' || ", ''],
      steps: inTurn((atMs, host) => isolate(atMs, host, 4000)),
      finds: /closes twice/,
    },
    'does not look for the ID': {
      edit: [/if \(auction\.bids\.some.*/, ''],
      steps: LOST_REPLIES,
      finds: /is refused, which the database denies/,
    },
    'makes an ID for each attempt': {
      edit: ['addBid(key, bid)', 'addBid(key, { ...bid, id: randomUUID() })'],
      steps: LOST_REPLIES,
      finds: /is refused, which the database denies/,
    },
  },
}
