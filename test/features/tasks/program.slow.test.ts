import { pathToFileURL } from 'node:url'
import { expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { answersNode } from '../../sim/node/hosts.ts'
import { entryFiles } from '../../sim/node/process/programs.ts'

answersNode()
const save = entryFiles()

const PROGRAM = `import { Cluster } from 'rollcall'
import { createTasks } from 'rollcall/tasks'
const cluster = new Cluster({ seeds: 'm0,m1', leaveOn: ['SIGTERM'] })
export const tasks = createTasks(cluster, 'poll', () => () => {})
tasks.set([1, 2, 3, 4])
await cluster.start()`

it('A simulated program imports rollcall/tasks, and hands its keys over at a signal', async () => {
  const entry = pathToFileURL(save(PROGRAM))
  await using sim = new Simulation({ seed: 1, members: 2, program: () => ({ entry }) })
  const loads = () => sim.running.map((host) => sim.service(host).tasks.running.length)
  await sim.run(3000)
  expect(loads()).toEqual([2, 2])
  sim.signal('m0', 'SIGTERM')
  await sim.run(1000)
  expect(loads()).toEqual([4])
})
