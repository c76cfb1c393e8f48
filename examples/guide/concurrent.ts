/** Makes a call on every simulated host at once. */
// #region concurrent
import { Simulation } from 'rollcall/sim'

const sim = new Simulation({
  seed: 1,
  members: 3,
  network: { latencyMs: 5 },
  service: ({ cluster, name }) => {
    const greet = cluster.method('greet')
    greet.handle(() => `${name} replies`)
    return { askFirst: () => greet.call('m0', 'hello') }
  },
})

await sim.run(1000)
const replies = await Promise.all(sim.running.map((name) => sim.call(name, ({ askFirst }) => askFirst())))
console.log(replies.length, 'replies after', sim.now - 1000, 'ms')
// #endregion
