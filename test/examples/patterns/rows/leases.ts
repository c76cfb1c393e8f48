import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { evaluate, lines, replaced, shown } from '../code.ts'
import type { Pattern } from '../pattern.ts'
import { stall, stop } from '../scenarios.ts'

const PAGE = 'src/docs/lease.md'
const JOB = shown(PAGE, 'runs a batch with token')
const LEASE = lines(JOB, 'cluster.lease(', /./)
const DEFAULT_LEASE_MS = 4000
const VOTERS = { m0: 'a', m1: 'b', m2: 'c' }
const QUERY_MS = 50
/** Widens the time between the read and the write, in which a former holder must not write. */
const READ_MS = 1200

/** Excuse: without a majority there is no holder. */
const hasMajority = (run) => run.isCalm(10_000) && run.faults.serving.length >= 2

/** Knows the statements of the page, and executes each atomically. */
function invoiceDatabase(onInvoice: (number: number) => void) {
  const FENCE = 'UPDATE fence SET token = $1 WHERE token <= $1 RETURNING token'
  let [stored, last] = [0, 0]
  function fence([token]) {
    if (token < stored) return { rowCount: 0 }
    stored = token
    return { rowCount: 1 }
  }
  const statements = {
    [FENCE]: fence,
    'SELECT coalesce(max(number), 0) + 1 AS number FROM invoices': () => ({ rows: [{ number: last + 1 }] }),
    [`WITH held AS (${FENCE}) INSERT INTO invoices (number) SELECT $2 FROM held`]([token, number]) {
      if (fence([token]).rowCount === 0) return { rowCount: 0 }
      last = Math.max(last, number)
      onInvoice(number)
      return { rowCount: 1 }
    },
  }
  return {
    async query(sql, values) {
      assert.ok(sql in statements, `the stand-in for Postgres does not know: ${sql}`)
      await sleep(QUERY_MS * Math.random())
      return sleep(sql.startsWith('SELECT') ? READ_MS : QUERY_MS, statements[sql](values))
    },
  }
}

export const fenced: Pattern = {
  goal: 'invoices are written, and no number is used twice',
  code: [
    shown(PAGE, 'function writeInvoice'),
    // With the default duration, a failover falls within the sweep.
    replaced(LEASE, /, leaseMs: \d+/, ''),
    replaced(lines(JOB, "lease.on('gain'", /^\}\)/), /console\.log\(.*/, 'await writeInvoice(db, token)'),
  ].join('\n'),
  members: 3,
  options: (host) => ({ name: VOTERS[host] }),
  setUp(run, code) {
    const numbers = new Set()
    let [writtenAtMs, leastOffsetMs, mostOffsetMs] = [0, Infinity, -Infinity]
    const db = invoiceDatabase((number) => {
      run.check(!numbers.has(number), `the number ${number} is used twice`)
      numbers.add(number)
      writtenAtMs = run.now
    })
    run.poll(1000, () => {
      // Excuse: without a store, tokens rise only if the wall clocks agree.
      const haveClocksAgreed = mostOffsetMs - leastOffsetMs < 0.9 * DEFAULT_LEASE_MS && !run.faults.hasClockGoneBack
      if (hasMajority(run) && haveClocksAgreed) run.check(run.now - writtenAtMs < 5000, 'no invoice is written')
    })
    return (host) => {
      run.every(host, 500, () => {
        leastOffsetMs = Math.min(leastOffsetMs, Date.now() - run.now)
        mostOffsetMs = Math.max(mostOffsetMs, Date.now() - run.now)
      })
      return evaluate(code, { cluster: host.cluster, db, sleep })
    }
  },
  mistakes: {
    'fences only its writes': {
      edit: [/await db\.query\(FENCE.*/, ''],
      steps: stall(6500, 'm1', 3500),
      finds: /is used twice/,
    },
  },
}

export const publishing: Pattern = {
  goal: 'batches run, and each one that has begun is published',
  code: `${LEASE}\n${shown(PAGE, "topic('billed')")}`,
  members: 3,
  options: (host) => ({ name: VOTERS[host] }),
  setUp(run, code) {
    /** By instance. */
    const subscribers = new Map()
    let [count, begunAtMs] = [0, 0]
    run.poll(1000, () => hasMajority(run) && run.check(run.now - begunAtMs < 2000, 'no batch runs'))

    function expectDelivery(id, peers, startMs) {
      // Excuse: the page promises this for a graceful stop. With a fault, a topic can have a gap.
      if (run.faults.since(startMs - 10_000).length > 0) return
      for (const { cluster, signal, name, received } of peers.map(({ instance }) => subscribers.get(instance))) {
        if (cluster.state === 'running' && !signal.aborted) run.check(received.has(id), `${name} lacks batch ${id}`)
      }
    }

    return (host) => {
      const { cluster, signal, name } = host
      const received = new Set()
      subscribers.set(cluster.self.instance, { cluster, signal, name, received })
      cluster.topic('billed').subscribe((id) => received.add(id))
      function runBatch() {
        const [id, peers, startMs] = [++count, cluster.peers(), run.now]
        begunAtMs = startMs
        run.sim.at(startMs + 3000, () => expectDelivery(id, peers, startMs))
        return sleep(600, id)
      }
      return evaluate(code, { cluster, runBatch, sleep })
    }
  },
  mistakes: {
    'does not await its batch': {
      edit: [
        /const result = [^]*?publish\(result\)/,
        "void runBatch(token).then((id) => cluster.topic('billed').publish(id))",
      ],
      steps: [...stop(7000, 'm0'), ...stop(7000, 'm1')],
      finds: /lacks batch|uncaught in m\d/,
    },
    'exits without leaving': {
      edit: [/^/, "process.on('SIGTERM', () => process.exit(0))\n"],
      steps: [...stop(7000, 'm0'), ...stop(7000, 'm1')],
      finds: /lacks batch/,
    },
  },
}
