// It has no SIGTERM listener, and does not expect its cluster ever to close.
import { Cluster } from 'rollcall'

const cluster = new Cluster({ name: process.env.NAME, seeds: ['m0'], keys: [new Uint8Array(32).fill(7)] })
cluster.on('warning', () => {})
await cluster.start()
await cluster.closed
if (process.env.MODE === 'exits') process.exit(1)
throw new Error('the cluster has closed')
