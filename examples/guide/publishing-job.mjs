/** A lease's job that publishes, and stops gracefully: `node examples/guide/publishing-job.mjs NAME PORT [SEED...]`. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Cluster } from 'rollcall'

const [name, port, ...seeds] = process.argv.slice(2)
const { HOST = '127.0.0.1', ROLLCALL_CLUSTER, ROLLCALL_KEY } = process.env
const options = { name, host: HOST, port, seeds, keys: ROLLCALL_KEY }
const cluster = new Cluster({ ...options, cluster: ROLLCALL_CLUSTER, leaveOn: ['SIGTERM', 'SIGINT'] })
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

// #region job
lease.on('gain', async ({ token, signal }) => {
  while (!signal.aborted) {
    const result = await runBatch(token)
    await cluster.topic('billed').publish(result) // also during a leave
    await sleep(200, undefined, { signal })
  }
})
// #endregion

await cluster.start()
