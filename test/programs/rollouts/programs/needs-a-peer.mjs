/** It starts slowly, and copies each write to a peer. That is correct only if a rollout takes one member at a time. */
import { setTimeout as sleep } from 'node:timers/promises'
import { cluster, serve, shutDown } from './common.mjs'

const replica = () => cluster.peers().find(({ metadata }) => !metadata.draining)

async function write(path) {
  const peer = replica()
  if (peer === undefined) throw new Error('no peer takes the copy')
  return cluster.ask(peer.name, path, { timeoutMs: 10_000 }) // a busy machine can stall a peer beyond the default
}

await sleep(3000)
cluster.on('message', ({ reply }) => reply('stored'))
process.once('SIGTERM', shutDown)
await serve({ isReady: () => replica() !== undefined, answer: write })
