/** A burst of changes among 100 simulated members, and the settled views that it causes. */
import { Simulation } from '../../../sim/index.ts'
import { range } from '../../features/topics/support.ts'

export function collect(iterator) {
  const views = []
  void (async () => {
    for await (const view of iterator) views.push(view)
  })()
  return views
}

/** The default of `settled()`. */
const QUIET_MS = 1000

const victims = (sim) => range(10).map((index) => `m${(sim.seed + 7 * index) % 100}`)

export const BURSTS = {
  '10 processes crash': (sim) => victims(sim).forEach((name) => sim.crash(name)),
  '20 members join': (sim) => range(20).forEach((index) => sim.add(`new${index}`)),
  '10 hosts vanish': (sim) => victims(sim).forEach((name) => sim.vanish(name)),
}

/**
 * `once` counts the survivors that saw exactly one view, of exactly the running members. `asPromised` allows another view
 * for each pause of `quietMs` between the changes that a survivor saw.
 */
export async function runBurst(burst, seed) {
  const sim = new Simulation({ seed, members: 100, warm: true, checks: false })
  await sim.run(100)
  const logs = new Map(sim.running.map((name) => [name, collect(sim.cluster(name).settled())]))
  await sim.run(4000 + ((seed * 137) % 2000))
  for (const views of logs.values()) views.length = 0
  const changedAt = new Map()
  const pauses = new Map()
  for (const event of ['join', 'leave']) {
    sim.on(event, (name) => {
      if (sim.now - (changedAt.get(name) ?? sim.now) >= QUIET_MS) pauses.set(name, (pauses.get(name) ?? 0) + 1)
      changedAt.set(name, sim.now)
    })
  }
  burst(sim)
  await sim.run(15_000)
  const expected = sim.running.toSorted().join()
  const survivors = sim.running.filter((name) => logs.has(name))
  const asPromised = survivors.filter((survivor) => {
    const views = logs.get(survivor)
    const listed = views.at(-1)?.members.map(({ name }) => name)
    return views.length <= 1 + (pauses.get(survivor) ?? 0) && listed?.join() === expected
  })
  const once = asPromised.filter((name) => logs.get(name).length === 1)
  await sim[Symbol.asyncDispose]()
  return { survivors: survivors.length, once: once.length, asPromised: asPromised.length }
}
