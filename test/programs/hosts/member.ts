/**
 * One member in a process of its own: `node member.js OPTIONS`, as JSON. It says when it is ready, starts when its parent sends a
 * message, and then tells each event, and whom it lists.
 */
import { once } from 'node:events'
import { Cluster } from '../../../src/index.ts'

export type Told =
  | { readonly type: 'listed' }
  | { readonly type: 'join' | 'leave'; readonly about: string }
  | { readonly type: 'warning'; readonly message: string }

/** What the process sends: an event, and all members after it as `name@address`. */
export type Report = Told & { readonly list: readonly string[] }

const cluster = new Cluster(JSON.parse(process.argv[2] ?? '{}'))

function report(told: Told): void {
  const list = cluster.members().map(({ name, address }) => `${name}@${address}`).sort()
  // The callback takes the error when the parent has just been killed.
  process.send?.({ ...told, list } satisfies Report, () => {})
}

cluster.on('join', ({ name }) => report({ type: 'join', about: name }))
cluster.on('leave', ({ name }) => report({ type: 'leave', about: name }))
cluster.on('warning', ({ message }) => report({ type: 'warning', message }))
cluster.on('update', () => report({ type: 'listed' }))
process.on('disconnect', () => process.exit())

report({ type: 'listed' })
await once(process, 'message')
await cluster.start()
// Its own address may change without an event.
setInterval(() => report({ type: 'listed' }), 1000)
