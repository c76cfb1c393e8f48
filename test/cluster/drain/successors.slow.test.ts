/** Members that start while another one drains, or as it ends. */
import { describe, expect, it } from 'vitest'
import { ordinaryOptions, podName } from '../../ordinary.ts'
import { Town } from '../virtual-clusters.ts'
import { answersNode } from '../../sim/node/hosts.ts'
import { SMALL_SETUPS, startWorkers, storyOf } from './support.ts'

answersNode()

describe('A successor of the same name', () => {
  const name = podName(1)

  it.each([
    ['on another host, during the drain', 'elsewhere', 'update', 0],
    ['on another host, during a drain of 20 s', 'elsewhere', 'update', 0, 20_000],
    ['on another host, at the leave event', 'elsewhere', 'leave', 0],
    ['on the same port, 300 ms after the leave event', name, 'leave', 300],
  ])('joins if it starts %s', async (_title, host, event, afterMs, workMs = 6000) => {
    const town = new Town()
    const [caller] = await town.members(2, ordinaryOptions('caller'))
    const options = { ...ordinaryOptions(name), seeds: [caller.self.address] }
    const first = town.make(name, options)
    let finish
    first.method('work').handle(() => new Promise((resolve) => (finish = resolve)))
    await town.settled(Promise.all([first.start(), caller.waitFor(name)]))
    const story = storyOf(caller, name)
    const reply = caller.method('work').call(name, 1, { timeoutMs: 30_000 })
    const seen = new Promise((resolve) => caller.once(event, resolve))
    await town.run(100)
    void first.leave({ timeoutMs: 30_000 })
    town.process('clock').timer(workMs, () => finish('done'), { unref: false })
    await town.settled(seen)
    await town.run(afterMs)
    expect(await town.settled(town.make(name, options, host).start())).toMatchObject({ joined: true })
    await town.run(1000)
    expect([await reply, story]).toEqual(['done', ['leaving', 'left', 'join']])
  })
})

it.each(SMALL_SETUPS)('A newcomer joins through a seed that is about to end (thread: $thread)', async ({ thread }) => {
  const options = () => ({ seeds: [podName(1)] })
  const { sim, names, caller, occupy } = await startWorkers({ thread, options })
  await occupy(names[1], 3000)
  sim.leave(names[1])
  await sim.run(2850)
  sim.add('newcomer')
  await sim.run(2000)
  expect(caller.peers().map(({ name }) => name)).toEqual(['newcomer'])
  sim.restart(names[1])
  await sim.runUntil(() => sim.converged(), { withinMs: 20_000 })
  expect(caller.size).toBe(3)
})
