/** Runs on a simulated host, and lets a test create members and sockets there. */
import { AsyncLocalStorage } from 'node:async_hooks'

export const onHost = AsyncLocalStorage.snapshot()
export const uncaught: unknown[] = []

process.on('uncaughtException', (error) => uncaught.push(error))
// Keeps the process alive between members.
setInterval(() => {}, 2 ** 31 - 1)
