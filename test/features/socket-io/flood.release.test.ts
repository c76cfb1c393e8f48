/** A real Socket.IO server with a heap of 128 MiB emits faster than another takes its events. */
import { fork } from 'node:child_process'
import { on } from 'node:events'
import { expect, it, onTestFinished } from 'vitest'
import { ORDINARY_KEY } from '../../ordinary.ts'
import { socketIoPackages } from './mixed-servers.ts'

const packages = socketIoPackages()

async function startServer(seeds: string[]) {
  // The slow server must stay listed, also on a busy machine.
  const options = { host: '127.0.0.1', port: 0, keys: ORDINARY_KEY, seeds, suspicionFactor: 20 }
  const execArgv = ['--expose-gc', '--max-old-space-size=128']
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
  { seconds: 20, bytes: 1, perTurn: 200, eventMs: 1 },
  { seconds: 0, bytes: 3000, perTurn: 500, eventMs: 5 },
  { seconds: 0, bytes: 600_000, perTurn: 5, eventMs: 200 },
])(
  'Beside a slow server, one that emits events of $bytes bytes survives, and holds about what it counts',
  { timeout: 400_000 },
  async ({ eventMs, ...flood }, { annotate }) => {
    const slow = await startServer([])
    await slow.call('slowDown', eventMs)
    const sender = await startServer([slow.address])
    const { emitted, budgetMiB, heldMiB } = await sender.call('flood', flood)
    await annotate(`${emitted} emitted, ${Math.round(heldMiB)} MiB held`)
    // One queue gets a third of the budget.
    expect(heldMiB).toBeLessThan(budgetMiB / 2)
    expect(await slow.call('speedUp')).toBeGreaterThan(0)
    await expect.poll(async () => (await slow.call('seen')).gaps, { timeout: 60_000 }).toBeGreaterThan(0)
    await sender.call('emitLast')
    await expect.poll(async () => (await slow.call('seen')).hasCaughtUp, { timeout: 60_000 }).toBe(true)
  },
)
