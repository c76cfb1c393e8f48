/** A real Socket.IO server with a heap of 512 MiB emits faster than another takes its events. */
import { fork } from 'node:child_process'
import { on } from 'node:events'
import { expect, it, onTestFinished } from 'vitest'
import { QUEUE_LIMIT } from '../../src/adapters/queue.ts'
import { ORDINARY_KEY } from '../ordinary.ts'
import { socketIoPackages } from './mixed-servers.ts'

const packages = socketIoPackages()
const QUEUE_MIB = QUEUE_LIMIT / 1024 / 1024

async function startServer(seeds: string[]) {
  // The slow server must stay listed, also on a busy machine.
  const options = { host: '127.0.0.1', port: 0, keys: ORDINARY_KEY, seeds, suspicionFactor: 20 }
  const execArgv = ['--expose-gc', '--max-old-space-size=512']
  const child = fork(new URL('flood.mjs', import.meta.url), [JSON.stringify(options), packages], { execArgv })
  onTestFinished(() => void child.kill('SIGKILL'))
  const messages = on(child, 'message', { close: ['exit'] })
  async function next() {
    const { done, value } = await messages.next()
    if (done) throw new Error(`the server has ended with ${child.signalCode ?? child.exitCode}`)
    return value[0]
  }
  async function call(name: string, argument?: unknown) {
    child.send([name, argument])
    return (await next())[0]
  }
  return { address: await next(), call }
}

it.for([
  { seconds: 120, bytes: 1, perTurn: 200, eventMs: 1 },
  { seconds: 0, bytes: 3000, perTurn: 500, eventMs: 5 },
  { seconds: 0, bytes: 600_000, perTurn: 5, eventMs: 200 },
])(
  'Beside a slow server, one that emits events of $bytes bytes survives, and holds about what it counts',
  { timeout: 400_000 },
  async ({ eventMs, ...flood }, { annotate }) => {
    const slow = await startServer([])
    await slow.call('slowDown', eventMs)
    const sender = await startServer([slow.address])
    const { emitted, dropped, heldMiB } = await sender.call('flood', flood)
    await annotate(`${emitted} emitted, ${dropped} dropped, ${Math.round(heldMiB)} MiB held`)
    expect(heldMiB).toBeLessThan(1.25 * QUEUE_MIB)
    expect(await slow.call('speedUp')).toBeGreaterThan(0)
    await sender.call('close')
    await expect.poll(async () => (await slow.call('seen')).received, { timeout: 60_000 }).toBe(emitted - dropped)
    await expect.poll(async () => (await slow.call('seen')).gaps, { timeout: 60_000 }).toBeGreaterThan(0)
  },
)
