// Every host accepts payments into a BullMQ queue, and books them. ONCE=off shows that a job can run twice.
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { Queue, Worker } from 'bullmq'
import { Redis } from 'ioredis'
import { Cluster } from 'rollcall'

const { NAME, ROLLCALL_SEEDS, REDIS_URL, ONCE } = process.env
const warn = (error) => console.warn(error.message)
// After a silent failover, only these close the old connections. The timeout must exceed BullMQ's blocking reads of 10 s.
const liveness = { socketTimeout: 15_000, keepAlive: 10_000 }
const connection = new Redis(REDIS_URL, { maxRetriesPerRequest: null, ...liveness }).on('error', warn)
const queue = new Queue('payments', { connection }).on('error', warn)

// One script, so that no crash can separate the check from the write.
const BOOK_ONCE = "if redis.call('sadd', KEYS[1], ARGV[1]) == 1 then redis.call('rpush', KEYS[2], ARGV[1]) end"

async function book({ id }) {
  if (ONCE === 'off') await connection.rpush('ledger', id)
  else await connection.eval(BOOK_ONCE, 2, 'booked', 'ledger', id)
  await sleep(500) // sending the receipt
}

export async function pay() {
  const job = await queue.add('pay', {}, { jobId: randomUUID(), attempts: 100, backoff: 1000 })
  return job.id
}

export const ledger = () => connection.lrange('ledger', 0, -1)

new Worker('payments', book, { connection, concurrency: 5, maxStalledCount: 100 }).on('error', warn)
await new Cluster({ name: NAME, seeds: ROLLCALL_SEEDS }).start()
