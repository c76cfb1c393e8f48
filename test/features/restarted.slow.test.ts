/** A member that crashes and returns at a new address lists its peers only once its name is settled. The features must see those joins too. */
import { expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { ordinaryOptions, podNames } from '../ordinary.ts'

it.each([
  ['crash', 2],
  ['crash', 7],
  ['vanish', 7],
])('After a %s among %i, its early presence entries and subscriptions reach every peer', async (fault, members) => {
  const names = podNames(members)
  const [seed, pod] = [names[0], names.at(-1)]
  const options = (host) => ({ ...ordinaryOptions(host), name: host === 'successor' ? pod : host, seeds: [seed] })
  await using sim = new Simulation({ seed: 1, members: names, warm: true, options })
  await sim.run(3137)
  await sim.settle(sim.cluster(seed).topic('rows').publish('before'))
  sim[fault](pod)
  await sim.run(53)
  sim.add('successor')
  await sim.runUntil(() => sim.running.includes('successor'), { withinMs: 100 })
  const successor = sim.cluster('successor')
  const rows = []
  successor.presence.set('online', true)
  successor.topic('rows').subscribe((row) => rows.push(row))
  void successor.topic('news').publish('first')
  const news = []
  sim
    .cluster(seed)
    .topic('news')
    .subscribe((each) => news.push(each))
  await sim.run(9311)

  for (const name of names.slice(0, -1)) expect(sim.cluster(name).presence.of(pod).get('online')).toBe(true)
  await sim.settle(sim.cluster(seed).topic('rows').publish('after'))
  await sim.settle(successor.topic('news').publish('second'))
  await sim.run(1013)
  expect([rows, news.at(-1)]).toEqual([['after'], 'second'])
})
