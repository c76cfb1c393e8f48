import 'rollcall/sim/node'
import assert from 'node:assert/strict'
import { Simulation } from 'rollcall/sim'
import { createTasks } from 'rollcall/tasks'

function service({ cluster, name }) {
  const tasks = createTasks(cluster, 'echo', (key, { handle }) => handle(() => `${key} runs on ${name}`))
  tasks.set(['a', 'b', 'c', 'd', 'e', 'f'])
  return tasks
}

await using sim = new Simulation({ seed: 1, members: 3, service })
const loads = () => sim.running.map((host) => sim.service(host).running.length)

await sim.run(10_000)
assert.deepEqual(loads(), [2, 2, 2])
sim.crash('m2')
await sim.run(30_000)
assert.deepEqual(loads(), [3, 3])
console.log(await sim.call('m0', (tasks) => tasks.call('a')))
sim.partition(['m0'])
await sim.run(30_000)
assert.deepEqual(loads(), [6, 6]) // each side runs all keys
