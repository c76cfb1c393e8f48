// One of two real Socket.IO servers: `flood.mjs OPTIONS PACKAGES`. It plays the role that the test then sends it.
import { on, once } from 'node:events'
import { createServer } from 'node:http'
import { createRequire } from 'node:module'
import { setTimeout as sleep } from 'node:timers/promises'
import { createAdapter } from '../../../dist/src/features/socket-io/index.js'
import { Cluster } from '../../../dist/src/index.js'

const installed = createRequire(process.argv[3])
const seen = { gaps: 0, overflows: 0, received: 0 }
const cluster = new Cluster(JSON.parse(process.argv[2]))
cluster.on('warning', ({ code }) => (seen.overflows += Number(code === 'ROLLCALL_OVERFLOW')))
const adapter = createAdapter(cluster, installed('socket.io-adapter').ClusterAdapterWithHeartbeat, {
  onGap: () => seen.gaps++,
  onError(error) {
    throw error
  },
})
const http = createServer()
const io = new (installed('socket.io').Server)(http, { adapter })
let isSlow = true
io.on('last', () => (seen.hasCaughtUp = true))

function usedMiB() {
  globalThis.gc()
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  return (heapUsed + arrayBuffers) / 2 ** 20
}

const commands = {
  /** Each event for its client blocks the process for that long. */
  async slowDown(eventMs) {
    const cell = new Int32Array(new SharedArrayBuffer(4))
    io.on('connection', (socket) => {
      socket.onAnyOutgoing(() => {
        seen.received++
        if (isSlow) Atomics.wait(cell, 0, 0, eventMs)
      })
      void socket.join('room')
    })
    await once(http.listen(0, '127.0.0.1'), 'listening')
    const url = `http://127.0.0.1:${http.address().port}`
    await once(installed('socket.io-client').io(url, { transports: ['websocket'] }), 'connect')
  },

  /** Emits for that long, and at least until the queue is full. */
  async flood({ seconds, bytes, perTurn }) {
    const [before, endAt] = [usedMiB(), performance.now() + 1000 * seconds]
    const text = 'x'.repeat(bytes)
    let emitted = 0
    while (performance.now() < endAt || seen.overflows === 0) {
      for (let count = 0; count < perTurn; count++) io.to('room').emit('moved', { id: emitted++, text })
      await sleep(20)
    }
    return { emitted, budgetMiB: cluster.stats().memory.budgetBytes / 2 ** 20, heldMiB: usedMiB() - before }
  },

  speedUp() {
    isSlow = false
    return seen.received
  },

  /** Emits one more event, which the other server can only get once it has caught up. */
  emitLast: () => io.serverSideEmit('last'),

  seen: () => seen,
}

await cluster.start()
process.on('disconnect', () => process.exit())
process.send(cluster.self.address)
for await (const [[name, argument]] of on(process, 'message')) process.send([await commands[name](argument)])
