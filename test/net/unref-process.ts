/** Starts a cluster that does not keep the process alive. Only its pending calls do: after them the process ends by itself. */
import { Cluster } from '../../src/index.ts'

const cluster = new Cluster({ name: 'alone', host: '127.0.0.1', port: 0, seeds: ['nowhere.invalid'], unref: true })
await cluster.start({ joinTimeoutMs: 50 })
await cluster.waitFor('nobody', { timeoutMs: 50 }).catch(() => {})
process.stdout.write(`${cluster.state}\n`)
