/**
 * A client that a module creates as it loads queues its commands until it has connected, and then sends them as the test's own code.
 * Once it is connected, a host's command is written at once, where the guard refuses it.
 */
import { Socket } from 'node:net'
import timers from 'node:timers'
import { mainProcess } from '../main-process.ts'
import { isRealConnection } from './real-streams.ts'

/** In real time: longer than a round trip to a nearby server. */
const QUIET_MS = 50
const MAX_ROUNDS = 20

/** Taken before a test can fake them. */
const { setImmediate, setTimeout } = timers

const known = new WeakSet<Socket>()

/** Waits until the real connections that are new since the last call have fallen silent, for a second at most. */
export async function awaitRealHandshakes(): Promise<void> {
  // Clients connect in a later tick.
  await new Promise((resolve) => setImmediate(resolve))
  const handles = (mainProcess as { _getActiveHandles?(): unknown[] })._getActiveHandles?.() ?? []
  const sockets = handles.filter(isOutgoing).filter((socket) => !known.has(socket))
  const bytes = (): number => sockets.reduce((sum, { bytesRead, bytesWritten }) => sum + bytesRead + bytesWritten, 0)
  for (const socket of sockets) known.add(socket)
  for (let round = 0; sockets.length > 0 && round < MAX_ROUNDS; round++) {
    const [before, wasConnecting] = [bytes(), sockets.some(({ connecting }) => connecting)]
    await new Promise((resolve) => setTimeout(resolve, QUIET_MS))
    if (!wasConnecting && bytes() === before) return
  }
}

function isOutgoing(handle: unknown): handle is Socket {
  return handle instanceof Socket && isRealConnection(handle) && !Reflect.get(handle, 'server')
}
