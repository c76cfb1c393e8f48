import 'rollcall/sim/node'
import { once } from 'node:events'
import { appendFileSync, statSync } from 'node:fs'
import { createServer } from 'node:net'
import { Simulation } from 'rollcall/sim'

export const programWith = (BUG) => () => ({ entry: 'program.mjs', env: { BUG } })

export const simulation = (bug) => new Simulation({ seed: 1, members: 1, program: programWith(bug) })

export const outcome = (promise) =>
  promise.then(
    () => 'passed',
    ({ message }) => message.split('\n', 1)[0],
  )

/** A real server on loopback. */
export async function realServer(onConnection) {
  const server = createServer((socket) => {
    onConnection()
    socket.destroy()
  })
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  return server.address().port
}

/** An invariant by which other test files see whether a simulation goes on. */
export const leaveTrace = () => appendFileSync('trace', '.') ?? true

export const traceLength = () => statSync('trace', { throwIfNoEntry: false })?.size ?? 0
