/** Hosts of the last release beside current ones. The simulated ones run its tasks on a current member. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { createTasks } from '../../src/features/tasks/index.ts'
import { IS_FULL } from '../full.ts'
import { podName } from '../ordinary.ts'
import { expectSmoothReplacement, processHosts } from '../processes/task-hosts.ts'
import { answersNode } from '../sim/node/hosts.ts'
import { hostsOf, NAMES, urls } from '../features/tasks/hosts.ts'
import { noOverlap, onceAfterHeal } from '../features/tasks/properties.ts'
import { LAST_RELEASE, load, rootOf } from './builds.ts'

const last = load(LAST_RELEASE, 'rollcall/tasks')

function createUnobservedTasks(cluster, name, task, { minHosts }) {
  const tasks = last.createTasks(cluster, name, task, { minHosts })
  const { plugin } = cluster.tasksClient
  // Its own layer has no such event.
  plugin.onEvent = (event) => event.type === 'absent' || Object.getPrototypeOf(plugin).onEvent.call(plugin, event)
  return tasks
}

/** Tells the simulator what the last release does not. The task must last until its promise settles. */
function createOldTasks(cluster, name, task, { minHosts }) {
  const tell = (type, fields?) => cluster.tasksClient.context.surroundings.onTask({ type, name, ...fields })
  async function observed(key, context) {
    const onAbort = () => tell('abort', { key, kind: 'moved' })
    tell('start', { key })
    context.signal.addEventListener('abort', onAbort)
    try {
      await task(key, context)
    } finally {
      context.signal.removeEventListener('abort', onAbort)
      if (!context.signal.aborted) tell('abort', { key, kind: 'failed' })
      tell('end', { key })
    }
  }
  const tasks = createUnobservedTasks(cluster, name, observed, { minHosts })
  return {
    ownerOf: tasks.ownerOf,
    set: (keys) => (tell('set', { keys, minHosts }), tasks.set(keys)),
    close: () => (tell('close'), tasks.close()),
  }
}

it('Eight processes with 2,000 keys roll forward and back without an overlap, or a gap of a second', async () => {
  const hosts = processHosts(urls(2000))
  const [old, current] = [rootOf(LAST_RELEASE), rootOf('current')]
  for (let index = 0; index < 8; index++) await hosts.start(podName(index), { build: old })
  await expectSmoothReplacement(hosts, [current, old])
})

describe('In the simulator', () => {
  answersNode()

  const [A, B, C, D] = NAMES
  const RUNS = {
    seed: Number(process.env['ROLLCALL_SEED'] ?? 1),
    numRuns: Number(process.env['ROLLCALL_RUNS'] ?? (IS_FULL ? 400 : 60)),
  }
  const byTraits = (cluster, name, task, options, { isOld }) =>
    (isOld ? createOldTasks : createTasks)(cluster, name, task, options)
  const oldOn = (old) => (cluster, name, task, options) =>
    byTraits(cluster, name, task, options, { isOld: cluster.self.name === old })

  it('no key runs twice', () => fc.assert(noOverlap(byTraits), RUNS))

  it('each key runs once after a fault', () => fc.assert(onceAfterHeal(byTraits), RUNS))

  it.each([
    ['a host', urls(200)],
    ['a member without keys', undefined],
  ])('%s of the last release names the right owners, and the loads are even once it has left', async (_, own) => {
    const keys = urls(200)
    await using hosts = hostsOf({ members: 4, create: oldOn(A), keys: (host) => (host === A ? own : keys) })
    const { sim } = hosts
    await sim.run(5000)
    for (const host of sim.running)
      for (const key of hosts.runningOn(host)) expect(sim.service(A).tasks.ownerOf(key).name).toBe(host)
    sim.leave(A)
    await sim.run(2000)
    expect([B, C, D].map((host) => hosts.runningOn(host).length).toSorted((a, b) => a - b)).toEqual([66, 67, 67])
  })

  it('a host of the last release names the right owners after it has closed, and opened without keys', async () => {
    await using hosts = hostsOf({ members: 3, create: oldOn(A), keys: () => urls(50) })
    const { sim } = hosts
    await sim.run(3000)
    sim.tell(A, () => hosts.close(A))
    await sim.run(3000)
    sim.tell(A, () => hosts.set(A))
    await sim.run(5000)
    const runners = urls(50).map((key) => [B, C].find((host) => hosts.runningOn(host).includes(key)))
    expect(urls(50).map((key) => sim.service(A).tasks.ownerOf(key).name)).toEqual(runners)
  })

  it('the checker does not miss the keys of a host that tells it nothing', async () => {
    const create = (cluster, ...rest) =>
      (cluster.self.name === A ? createUnobservedTasks : createTasks)(cluster, ...rest)
    await using hosts = hostsOf({ create })
    await hosts.sim.run(60_000)
    expect(hosts.stats(A).running).toBeGreaterThan(0)
  })

  it('a call for a key on a host of the last release says so', async () => {
    await using hosts = hostsOf({ members: 2, create: oldOn(A) })
    await hosts.sim.run(3000)
    const error = await hosts.sim.call(B, ({ tasks }) => tasks.call(hosts.runningOn(A)[0]).catch((thrown) => thrown))
    const message = expect.stringContaining(`is on "${A}", but it runs rollcall 0.20`)
    expect(error).toMatchObject({ code: 'ROLLCALL_REMOTE', mayHaveRun: false, message })
  })
})
