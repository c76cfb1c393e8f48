import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import { Simulation } from '../../../sim/index.ts'

const NAMES = ['a', 'b', 'c', 'd']
const WINDOW = 5

/**
 * Each owner slides a window of numbered keys along under random faults and 20 % loss, so a window that moves back
 * has revived a deleted entry. Returns the violations.
 */
export async function churn(seed: number, options: object) {
  const network = { loss: 0.2, duplication: 0.05, reordering: { chance: 0.1, byMs: 20 } }
  const sim = new Simulation({
    seed,
    members: NAMES,
    warm: true,
    network,
    options: () => ({ profile: 'fast', ...options }),
  })
  const violations = []
  const counters = new Map()

  function watch({ presence, self }) {
    const lowest = new Map()
    presence.on('change', ({ member: { name, instance } }) => {
      const numbers = [...presence.of(name).keys()].map(Number)
      if (numbers.length === 0) return
      const first = Math.min(...numbers)
      if (first < lowest.get(instance)) violations.push(`${name}'s deleted ${first} returned on ${self.name}`)
      if (Math.max(...numbers) - first >= numbers.length) violations.push(`${name} never held just ${numbers.join()}`)
      lowest.set(instance, first)
    })
  }

  async function write(rounds) {
    for (let round = 0; round < rounds; round++) {
      await sim.run(500)
      for (const cluster of NAMES.map((name) => sim.cluster(name))) {
        const number = counters.get(cluster) ?? 0
        if (number === 0) watch(cluster)
        counters.set(cluster, number + 1)
        cluster.presence.set(`${number}`, cluster.self.instance.repeat(number % 9 === 0 ? 200 : 1))
        cluster.presence.delete(`${number - WINDOW}`)
      }
    }
  }

  const faults = [
    (name) => sim.partition([name]),
    (name) => sim.restart(name),
    (name) =>
      sim.cut(
        [name],
        NAMES.filter((other) => other !== name),
      ),
    (name) => sim.partition([name, NAMES.find((other) => other !== name)]),
  ]
  const draws = await fc.sample(fc.tuple(fc.constantFrom(...NAMES), fc.integer({ min: 2, max: 20 })), {
    seed,
    numRuns: faults.length,
  })
  for (const [index, [name, rounds]] of draws.entries()) {
    await write(4)
    faults[(seed + index) % faults.length](name)
    await write(rounds)
    sim.heal()
  }
  const agrees = (reader, owner) =>
    isDeepStrictEqual(sim.cluster(reader).presence.of(owner), sim.cluster(owner).presence.of(owner))
  const hasConverged = () => NAMES.every((reader) => NAMES.every((owner) => agrees(reader, owner)))
  for (let seconds = 0; seconds < 120 && !hasConverged(); seconds++) await sim.run(1000)
  if (!hasConverged()) violations.push('the entries have not converged')
  await sim[Symbol.asyncDispose]()
  return violations
}
