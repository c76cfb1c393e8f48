/** A voter that logs each read of its token, between two readings of the machine's clock. */
import { appendFileSync, existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { Cluster } from '../../../src/index.ts'
import { machineMs } from '../../processes/clock.ts'

const { name, seeds, thread, leaseMs } = JSON.parse(process.argv[2]!)
const cluster = new Cluster({ name, seeds, thread, host: '127.0.0.1', port: 0, profile: 'local' })
const store = {
  load: () => (existsSync(name) ? Number(readFileSync(name, 'utf8')) : undefined),
  save(token: number) {
    writeFileSync(`${name}.new`, String(token))
    renameSync(`${name}.new`, name)
  },
}
const lease = cluster.lease('job', { voters: ['a', 'b', 'c'], leaseMs, store })

function sample(): void {
  const before = machineMs()
  const { token } = lease
  if (token !== undefined)
    appendFileSync('reads', `${JSON.stringify({ name, pid: process.pid, token, before, after: machineMs() })}\n`)
}

setInterval(sample, 5)
process.on('disconnect', () => process.exit())
process.on('message', (blockMs: number) => {
  const sleeper = new Int32Array(new SharedArrayBuffer(4))
  for (const end = machineMs() + blockMs; machineMs() < end; sample()) Atomics.wait(sleeper, 0, 0, 5)
  process.send!(lease.token !== undefined)
})
await cluster.start()
process.send!(cluster.self.address)
