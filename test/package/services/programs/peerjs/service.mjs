import assert from 'node:assert/strict'
import { once } from 'node:events'
import { WebSocket } from 'ws'
import { PORT, request, TIMEOUT_MS, withMember } from './helpers.mjs'

export const program = withMember('node_modules/peer/dist/bin/peerjs.js', '--port', PORT)

// The test loads ws only once, so its pool of random masks would carry over from one run to the next.
const OPTIONS = { generateMask: (mask) => crypto.getRandomValues(mask) }

// A peer registers, and has the server relay an offer to itself.
export async function use(origin) {
  const id = await request(`${origin}/peerjs/id`)
  const socket = new WebSocket(`${origin}/peerjs?key=peerjs&id=${id}&token=token`, OPTIONS).on('error', () => {})
  const receive = async () =>
    JSON.parse((await once(socket, 'message', { signal: AbortSignal.timeout(TIMEOUT_MS) }))[0])
  try {
    assert.equal((await receive()).type, 'OPEN')
    socket.send(JSON.stringify({ type: 'OFFER', dst: id }))
    assert.deepEqual(await receive(), { type: 'OFFER', dst: id, src: id })
    return id
  } finally {
    socket.terminate()
  }
}
