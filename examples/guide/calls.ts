/** The calls of a member, with their options. Two members are in one process here. */
import { Cluster } from 'rollcall'

const local = { host: '127.0.0.1', port: 0 }
const worker = new Cluster({ ...local, name: 'worker' })
worker.on('message', ({ reply }) => reply('idle'))
worker.method('status').handle(() => 'idle')
await worker.start()
const cluster = new Cluster({ ...local, name: 'api', seeds: [worker.self.address] })

// #region options
const signal = AbortSignal.timeout(60_000) // a hard deadline
await cluster.start({ joinTimeoutMs: 5000, required: false, waitForPredecessorMs: 0, signal })
await cluster.waitFor('worker', { timeoutMs: 10_000, signal }) // without timeoutMs, it waits for ever
await cluster.method('status').call('worker', 'emails', { timeoutMs: 1000, signal })
await cluster.ask('worker', 'status', { timeoutMs: 1000, local: false, signal })
cluster.askAll('status', { timeoutMs: 1000, to: () => true, signal })
await cluster.leave({ timeoutMs: 8000, signal })
// #endregion
await worker.leave()
