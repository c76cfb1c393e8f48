/**
 * Three workers on one machine, each a member, of which one runs a job: `node dist/examples/workers.js`, or
 * `pm2 start dist/examples/workers.js -i 3 --kill-timeout 10000`. A worker that ends is started again.
 */
import processes from 'node:cluster'
import { setTimeout as sleep } from 'node:timers/promises'
import { Cluster } from 'rollcall'

const WORKERS = 3
const { UDP_PORT = 7390, ROLLCALL_CLUSTER, ROLLCALL_KEY, SLOT, NODE_APP_INSTANCE } = process.env

function fail(error = new Error()) {
  console.error(error)
  process.exit(1) // PM2 would only log a rejection, and show the worker as online
}

if (processes.isPrimary) {
  let isEnding = false
  const start = (slot = 0) => processes.fork({ SLOT: slot }).on('exit', () => isEnding || start(slot))
  for (let slot = 0; slot < WORKERS; slot++) start(slot)
  process.on('SIGTERM', () => {
    isEnding = true // once all workers have said good-bye; if this process ended first, they could not
    for (const worker of Object.values(processes.workers ?? {})) worker?.process.kill('SIGTERM')
  })
} else {
  const slot = Number(SLOT ?? NODE_APP_INSTANCE) // the latter with PM2, which does what the lines above do
  const slots = [...Array(WORKERS).keys()]
  const cluster = new Cluster({
    cluster: ROLLCALL_CLUSTER,
    name: `worker-${slot}`, // a worker that is started again keeps its name and its port
    host: '127.0.0.1',
    port: Number(UDP_PORT) + slot,
    seeds: slots.map((other) => `127.0.0.1:${Number(UDP_PORT) + other}`),
    keys: ROLLCALL_KEY,
    leaveOn: ['SIGTERM', 'SIGINT'], // PM2 sends SIGINT
  })
  const log = (text = '') => console.log(new Date().toISOString(), cluster.self.name, text)
  cluster.on('leave', ({ name }, reason) => log(`sees ${name} leave: ${reason}`))
  cluster.on('warning', (warning) => console.warn(warning.message))
  process.once('disconnect', () => cluster.leave()) // or the member outlives worker.disconnect()

  const lease = cluster.lease('job', { voters: slots.map((other) => `worker-${other}`) })
  lease.on('gain', async ({ token, signal }) => {
    log(`begins term ${token}`)
    while (!signal.aborted) await sleep(250) // one batch of the job; a leaving worker keeps the term until it is done
    log(`ends term ${token}`)
  })

  log(`is process ${process.pid}`)
  // In a reload, the old worker has the port and the name until PM2 stops it.
  await cluster.start({ waitForPredecessorMs: 30_000 }).catch(fail)
  await cluster.waitFor(WORKERS).then(() => log('sees all'), () => {}) // rejects if it leaves first
}
