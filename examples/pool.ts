/** A dispatcher and two workers whose jobs block the event loop: `node dist/examples/pool.js`. One worker is killed. */
import { fork } from 'node:child_process'
import { Cluster } from 'rollcall'

const [name = 'dispatcher', ...seeds] = process.argv.slice(2)
const cluster = new Cluster({ name, seeds, host: '127.0.0.1', port: 0, profile: 'fast' })
cluster.on('message', ({ reply }) => {
  if (name === 'a') process.kill(process.pid, 'SIGKILL') // a crash
  for (const end = Date.now() + 2000; Date.now() < end;); // the job
  reply(`done by ${name}`)
})
process.on('disconnect', () => process.exit())
await cluster.start()

if (name === 'dispatcher') {
  for (const worker of ['a', 'b']) fork(import.meta.filename, [worker, cluster.self.address])
  await cluster.waitFor(3)
  const jobs = ['resize', 'encode']
  while (jobs.length > 0) {
    await cluster.waitFor(2)
    await Promise.all(
      cluster.peers().map(async (worker) => {
        for (let job; (job = jobs.shift());) {
          try {
            console.log(job, await cluster.ask(worker.name, job, { timeoutMs: 60_000 }))
          } catch {
            jobs.push(job) // it may have run, so keep jobs idempotent
            break
          }
        }
      }),
    )
  }
  process.exit()
}
