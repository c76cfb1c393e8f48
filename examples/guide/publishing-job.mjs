/** A lease's job that publishes, and stops gracefully: `node examples/guide/publishing-job.mjs NAME PORT [SEED...]`. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Cluster } from 'rollcall'

const [name, port, ...seeds] = process.argv.slice(2)
const { HOST = '127.0.0.1', ROLLCALL_CLUSTER, ROLLCALL_KEY } = process.env
const cluster = new Cluster({ name, host: HOST, port, seeds, cluster: ROLLCALL_CLUSTER, keys: ROLLCALL_KEY })
cluster.on('warning', (warning) => console.warn(warning.message))
const lease = cluster.lease('billing', { voters: ['a', 'b', 'c'], leaseMs: 2000 })

let count = 0
async function runBatch(token) {
  const id = `${token}/${++count}`
  console.log('began', id)
  await sleep(300)
  console.log('finished', id)
  return id
}

// #region stop
const batches = new Set() // the batch of an earlier term may still be running
let isStopping = false

lease.on('gain', async ({ token, signal }) => {
  while (!isStopping) {
    const batch = runBatch(token).then((result) => cluster.topic('billed').publish(result))
    batches.add(batch)
    await batch.finally(() => batches.delete(batch))
    await sleep(200, undefined, { signal }) // ends the job when the term ends
  }
})

async function stop() {
  isStopping = true // begin no further batch
  await Promise.allSettled(batches)
  await cluster.leave() // delivers what has been published
}
process.on('SIGTERM', stop) // a repeated SIGTERM does no harm
process.once('SIGINT', stop)
// #endregion

await cluster.start().catch((error) => {
  if (!isStopping) throw error
})
