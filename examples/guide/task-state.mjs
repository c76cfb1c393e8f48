// A task that saves its state when it stops, and loads it when it starts again.
import { Cluster } from 'rollcall'
import { createTasks } from 'rollcall/tasks'

/** Stands in for a database that all hosts reach. */
const saved = new Map()
const store = { load: async (key, _options) => saved.get(key) ?? 0, save: async (key, count) => saved.set(key, count) }

await using cluster = new Cluster({ host: '127.0.0.1', port: 0 })
await cluster.start()

// #region state
const counters = createTasks(cluster, 'count', async (key, { signal, handle }) => {
  let count = await store.load(key, { signal })
  handle(() => ++count)
  return async () => {
    if (signal.reason.kind !== 'lost') await store.save(key, count) // the next host waits for this
  }
})
// #endregion

counters.set(['visits'])
await counters.call('visits')
await counters.close()
console.log(saved)
