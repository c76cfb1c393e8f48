/** One member in a process of its own: `node member.js NAME [SEED ...]`. Tells its parent what it sees. */
import { Cluster } from '../../../src/index.ts'

export type Report =
  | { readonly type: 'started'; readonly address: string }
  | { readonly type: 'join' | 'suspect' | 'recover'; readonly name: string }
  | { readonly type: 'leave'; readonly name: string; readonly reason: string }

const [name, ...seeds] = process.argv.slice(2)
const cluster = new Cluster({ name, host: '127.0.0.1', port: 0, seeds })

function report(told: Report): void {
  process.send?.(told)
}

cluster.on('join', (member) => report({ type: 'join', name: member.name }))
cluster.on('suspect', (member) => report({ type: 'suspect', name: member.name }))
cluster.on('recover', (member) => report({ type: 'recover', name: member.name }))
cluster.on('leave', (member, reason) => report({ type: 'leave', name: member.name, reason }))
process.on('disconnect', () => process.exit())

await cluster.start()
report({ type: 'started', address: cluster.self.address })
