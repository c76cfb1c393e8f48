/** A process of a fleet: loads the package in its working directory and runs the functions that its parent sends. */
import { readFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { resolve } from 'node:path'
import { inspect } from 'node:util'
import { runInThisContext } from 'node:vm'
import type * as Rollcall from '../../src/index.ts'
import { block, blockInBursts } from './blocking.ts'
import { machineMs } from './clock.ts'

export interface Context {
  readonly rollcall: typeof Rollcall
  readonly cluster: Rollcall.Cluster
  /** Every message delivered so far. Requests are answered with `{ echo: data }`. */
  readonly messages: { from: string; how: string; data: unknown }[]
  readonly leaves: { name: string; reason: string }[]
  /** For whatever a test keeps between calls, such as a subscription. */
  readonly state: Record<string, unknown>
  /** Sends a value to the parent's `onReport` handlers. */
  readonly report: (report: unknown) => void
  readonly machineMs: typeof machineMs
  readonly block: typeof block
  readonly blockInBursts: typeof blockInBursts
}

const rollcall: typeof Rollcall = createRequire(resolve('package.json'))('rollcall')
const { keyFile, hasShutdownHook, ...options } = JSON.parse(process.argv[2] ?? '{}')
if (hasShutdownHook) options.onShutdown = () => (context.state['onShutdown'] as () => unknown)()
const cluster = new rollcall.Cluster(keyFile === undefined ? options : { ...options, keys: () => readFile(keyFile) })
const context: Context = {
  rollcall,
  cluster,
  messages: [],
  leaves: [],
  state: {},
  report: (report) => void process.send?.({ report }),
  machineMs,
  block,
  blockInBursts,
}

cluster.on('leave', ({ name }, reason) => context.leaves.push({ name, reason }))
cluster.on('message', ({ from, how, data, reply }) => {
  context.messages.push({ from: from.name, how, data })
  if (how === 'ask') reply({ echo: data })
})

process.on('disconnect', () => process.exit())
process.on('message', async ({ id, source, args }: { id: number; source: string; args: unknown[] }) => {
  try {
    process.send?.({ id, value: await runInThisContext(`(${source})`)(context, ...args) })
  } catch (error) {
    process.send?.({ id, error: inspect(error) })
  }
})
