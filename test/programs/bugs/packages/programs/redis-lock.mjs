// Writes a row every half second for as long as it believes that it holds the mutex.
import { setTimeout as sleep } from 'node:timers/promises'
import Redis from 'ioredis'
import { Mutex } from 'redis-semaphore'

const retries = process.env.RETRIES === 'unlimited' ? { maxRetriesPerRequest: null } : {}
const redis = new Redis({ host: 'server', ...retries }).on('error', (error) => console.log(error.message))
const options = { lockTimeout: 60_000, acquireTimeout: Infinity, retryInterval: 500, onLockLost() {} }

export const state = { rows: 0 }

async function work() {
  for (;;) {
    const mutex = new Mutex(redis, 'job', options)
    await mutex.acquire().catch((error) => console.log(error.message))
    while (mutex.isAcquired) {
      state.rows++
      await sleep(500)
    }
  }
}

void work()
