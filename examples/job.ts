/** Work that one member does for all: the oldest. Run it with `node dist/examples/job.js`; three members are in one process here. */
import { Cluster, oldestOf } from 'rollcall'

const first = new Cluster({ name: 'worker-1', host: '127.0.0.1', port: 0 })
await first.start()
const others = ['worker-2', 'worker-3'].map((name) => new Cluster({ name, host: '127.0.0.1', port: 0, seeds: [first.self.address] }))
for (const worker of others) await worker.start()

for (const cluster of [first, ...others]) {
  // This is all that a service needs: each looks at its own list, just before it begins.
  const timer = setInterval(() => {
    const { state, self } = cluster
    if (state === 'running' && oldestOf(cluster.members())?.name === self.name) cleanUp(self.name)
  }, 50)
  cluster.closed.then(() => clearInterval(timer))
}

let last = ''
function cleanUp(worker = '') {
  if (worker !== last) console.log(worker, 'cleans up from now on')
  last = worker
}

for (const cluster of [first, ...others]) {
  await new Promise((later) => setTimeout(later, 200))
  await cluster.leave()
}
