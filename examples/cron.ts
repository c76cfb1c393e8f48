/** A cron job that runs on one member at a time: `node dist/examples/cron.js`. Three members are in one process here. */
// #region cron
import { setTimeout as sleep } from 'node:timers/promises'
import { Cluster } from 'rollcall'

// In SQL: UPDATE jobs SET token = $1, ... WHERE token <= $1
const database = {
  token: 0,
  write(token = 0) {
    if (token < this.token) return 'rejected'
    this.token = token
    return 'accepted'
  },
}

const voters = ['a', 'b', 'c']
const members = new Map()
for (const name of voters) {
  const cluster = new Cluster({
    name,
    host: '127.0.0.1',
    port: 0,
    seeds: [...members.keys()].map(({ self }) => self.address),
  })
  const lease = cluster.lease('billing', { voters, leaseMs: 1000 })
  lease.on('gain', ({ token, signal }) => {
    const job = setInterval(() => database.write(token), 100)
    signal.addEventListener('abort', () => clearInterval(job))
  })
  await cluster.start()
  members.set(cluster, lease)
}

while (database.token === 0) await sleep(10)
const first = database.token
for (const lease of members.values()) if (lease.token === first) await lease.release()
while (database.token === first) await sleep(10)
console.log('the job has moved, and a late write is', database.write(first))
for (const cluster of members.keys()) await cluster.leave()
// #endregion
