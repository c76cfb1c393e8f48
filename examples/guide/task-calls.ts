/** Calls a task, with a typed request and reply. */
import { Cluster } from 'rollcall'
import { createTasks, type TaskContext } from 'rollcall/tasks'

await using cluster = new Cluster({ host: '127.0.0.1', port: 0 })
await cluster.start()

// #region calls
const totals = createTasks(cluster, 'total', (key, { handle }: TaskContext<number, string>) => {
  let total = 0 // starts again when the key moves
  handle((amount) => `${key}: ${(total += amount)}`)
})
totals.set(['clicks', 'views'])
console.log(await totals.call('clicks', 2, { timeoutMs: 5000 }))
// #endregion
