/**
 * A member of any build in a process of its own: `node member.js BUILD NAME OPTIONS [SEED ...]`. Tells its parent who comes and goes, and when, and
 * does what that says.
 */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Cluster as BuiltCluster } from '../../../src/index.ts'
import { block, blockInBursts, type Bursts } from './blocking.ts'
import { machineMs } from './clock.ts'

/** What a member tells; `atMs` is by the clock that all processes of a machine share. */
export type Report =
  | { readonly type: 'started'; readonly address: string }
  | { readonly type: 'join' | 'leave'; readonly about: string; readonly atMs: number }
  | { readonly type: 'condition'; readonly localHealth: number; readonly timesLate: number; readonly residentBytes: number }
  | { readonly type: 'finished-bursts' }

/** The parent's commands: exit, probe a member that was just killed, or block the event loop. */
export type Order =
  | { readonly type: 'exit' }
  | { readonly type: 'probe'; readonly about: string }
  | { readonly type: 'block'; readonly ms: number }
  | ({ readonly type: 'bursts' } & Bursts)

const CONDITION_EVERY_MS = 5000

const [build = '', name = '', options = '{}', ...seeds] = process.argv.slice(2)
const { Cluster } = (await import(pathToFileURL(join(build, 'dist/src/index.js')).href)) as { readonly Cluster: typeof BuiltCluster }
const cluster = new Cluster({ ...JSON.parse(options), name, host: '127.0.0.1', port: 0, seeds })

function report(told: Report): void {
  process.send?.(told)
}

cluster.on('join', (member) => report({ type: 'join', about: member.name, atMs: machineMs() }))
cluster.on('leave', (member) => report({ type: 'leave', about: member.name, atMs: machineMs() }))
process.on('message', (order: Order) => {
  if (order.type === 'exit') process.exit(1)
  else if (order.type === 'block') block(order.ms)
  else if (order.type === 'bursts') void blockInBursts(order).then(() => report({ type: 'finished-bursts' }))
  else void cluster.probe(order.about)
})
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'))

await cluster.start()
report({ type: 'started', address: cluster.self.address })
setInterval(() => {
  const { localHealth, loop } = cluster.stats()
  report({ type: 'condition', localHealth, timesLate: loop.timesLate, residentBytes: process.memoryUsage.rss() })
}, CONDITION_EVERY_MS)
