// It does not catch the rejection of a start that its shutdown interrupts.
import { Cluster } from 'rollcall'

const cluster = new Cluster({ name: process.env.NAME, seeds: ['m0'], keys: [new Uint8Array(32).fill(7)] })
cluster.on('warning', () => {})
process.once('SIGTERM', () => cluster.leave())
await cluster.start()
