/**
 * A client that a module creates as it loads queues its commands until it has connected, and then sends them as the test's own code.
 * Once it is connected, a host's command is written at once, where the guard refuses it.
 */
import { Socket } from 'node:net'
import timers from 'node:timers'
import { mainProcess } from '../main-process.ts'
import { isRealConnection } from './real-streams.ts'

const ROUND_MS = 10
/** Longer than a round trip to a nearby server. */
const QUIET_ROUNDS = 5
const MAX_ROUNDS = 100

/** Taken before a test can fake them. */
const { setImmediate, setTimeout } = timers

const known = new WeakSet<Socket>()

/** Waits until the real connections that are new since the last call have fallen silent, for about a second at most. */
export async function awaitRealHandshakes(): Promise<void> {
  // Clients connect in a later tick.
  await new Promise((resolve) => setImmediate(resolve))
  const handles = (mainProcess as { _getActiveHandles?(): unknown[] })._getActiveHandles?.() ?? []
  const sockets = handles.filter(isOutgoing).filter((socket) => !known.has(socket))
  for (const socket of sockets) known.add(socket)
  if (sockets.length > 0) await awaitSilence(sockets)
}

/** It counts short rounds, since one long timer would expire during a stall of this process, before any reply was read. */
async function awaitSilence(sockets: readonly Socket[]): Promise<void> {
  const bytes = (): number => sockets.reduce((sum, { bytesRead, bytesWritten }) => sum + bytesRead + bytesWritten, 0)
  let [silent, needed] = [0, QUIET_ROUNDS]
  for (let round = 0; round < MAX_ROUNDS && (silent < needed || sockets.some(awaitsServer)); round++) {
    const [before, wasConnecting] = [bytes(), sockets.some(({ connecting }) => connecting)]
    await new Promise((resolve) => setTimeout(resolve, ROUND_MS))
    const isActive = bytes() !== before || wasConnecting !== sockets.some(({ connecting }) => connecting)
    // A distant server's next reply will take as long as its last.
    if (isActive) needed = Math.max(needed, 2 * silent)
    silent = isActive ? 0 : silent + 1
  }
}

function awaitsServer({ destroyed, connecting, bytesRead, bytesWritten }: Socket): boolean {
  return !destroyed && (connecting || (bytesWritten > 0 && bytesRead === 0))
}

function isOutgoing(handle: unknown): handle is Socket {
  return handle instanceof Socket && isRealConnection(handle) && !Reflect.get(handle, 'server')
}
