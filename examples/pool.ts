/** A dispatcher and two workers whose jobs block the event loop: `node dist/examples/pool.js`. One crashes, and is replaced. */
import { fork } from 'node:child_process'
import { Cluster } from 'rollcall'

const [name = 'dispatcher', ...seeds] = process.argv.slice(2)
const cluster = new Cluster({ name, seeds, host: '127.0.0.1', port: 0, profile: 'fast' })
const work = cluster.method<string, string>('work')
work.handle(() => {
  if (name === 'a') process.kill(process.pid, 'SIGKILL') // a crash
  for (const end = Date.now() + 2000; Date.now() < end;); // the job
  return `done by ${name}`
})
process.on('disconnect', () => process.exit())
await cluster.start()

if (name === 'dispatcher') {
  for (const worker of ['a', 'b']) fork(import.meta.filename, [worker, cluster.self.address])
  await cluster.waitFor(3)
  const jobs = ['resize', 'encode', 'upload']
  const busy = new Set<string>()

  function dispatch(): void {
    if (jobs.length === 0 && busy.size === 0) process.exit()
    for (const worker of cluster.peers()) {
      const job = worker.leaving || busy.has(worker.name) ? undefined : jobs.shift()
      if (job !== undefined) void run(job, worker.name)
    }
  }

  async function run(job: string, worker: string): Promise<void> {
    busy.add(worker)
    try {
      console.log(job, await work.call(worker, job, { timeoutMs: 60_000 }))
    } catch {
      jobs.push(job) // it may have run, so keep jobs idempotent
    }
    busy.delete(worker)
    dispatch()
  }

  cluster.on('join', dispatch)
  cluster.once('leave', () => fork(import.meta.filename, ['c', cluster.self.address])) // as a supervisor would
  dispatch()
}
