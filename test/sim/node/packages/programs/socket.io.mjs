import assert from 'node:assert/strict'
import { once } from 'node:events'
import { Cluster } from 'rollcall'
import { createAdapter } from 'rollcall/socket.io'
import { Server } from 'socket.io'
import { ClusterAdapterWithHeartbeat } from 'socket.io-adapter'
import { io as connect } from 'socket.io-client'
import { exercise, NAME, PEER_URL, PORT } from './exercise.mjs'

const cluster = new Cluster({ name: NAME, seeds: ['m0', 'm1'], keys: [Buffer.alloc(32, 7).toString('base64')] })
const io = new Server(PORT, { adapter: createAdapter(cluster, ClusterAdapterWithHeartbeat) })
await cluster.start()
await exercise(async () => {
  // The client is connected to another host, so only the adapter can reach it.
  const client = connect(PEER_URL)
  await once(client, 'connect')
  io.to(client.id).emit('greeting', NAME)
  assert.deepEqual(await once(client, 'greeting'), [NAME])
  return client.id
})
