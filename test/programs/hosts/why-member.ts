/** `node why-member.js OPTIONS`: a member that reports whom it lists, and spins for as many milliseconds as its parent sends. */
import { Cluster } from '../../../src/index.ts'

const cluster = new Cluster(JSON.parse(process.argv[2] ?? '{}')).on('warning', () => {})

process.on('disconnect', () => process.exit())
process.on('SIGTERM', () => void cluster.leave().then(() => process.exit()))
process.on('message', (forMs: number) => {
  const until = performance.now() + forMs
  while (performance.now() < until);
})
setInterval(() => {
  const names = cluster.members().map(({ name }) => name)
  process.send?.(names, () => {})
}, 200)
await cluster.start()
