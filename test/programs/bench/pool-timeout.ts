/**
 * How a pool's losses depend on the ratio of `timeoutMs` to a usual call, in virtual time:
 *
 *     node dist/test/programs/bench/pool-timeout.js
 *
 * Three peers have no queue, and one fails half of its calls. Every call may be repeated.
 */
import { Simulation } from '../../../sim/index.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'

const USUAL_MS = 500
const CALLS_PER_SECOND = 200
const FAULT = { fromMs: 5000, untilMs: 45_000 }
const SEEDS = [1, 2, 3]
const FACTORS = [1.5, 2, 2.5, 3, 4, 6]

/** A call's duration as a multiple of the median. */
type Spread = (random: () => number) => number

const SPREADS: Readonly<Record<string, Spread>> = {
  'within 20 %': (random) => 0.8 + 0.4 * random(),
  'log-normal, sigma 0.5': (random) =>
    Math.exp(0.5 * Math.sqrt(-2 * Math.log(random())) * Math.cos(2 * Math.PI * random())),
}

async function lostShare(seed: number, factor: number, spread: Spread): Promise<number> {
  let state = seed * 7919
  const random = (): number => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647
  const members = podNames(4)
  const [caller, flaky] = members
  await using sim = new Simulation({ seed, members, warm: true, checks: false, options: ordinaryOptions })
  await sim.run(1000)
  const pool = sim.cluster(caller).pool({ endpoint: ({ name }) => name, timeoutMs: factor * USUAL_MS })
  const call = (peer: string): Promise<void> =>
    new Promise((resolve, reject) => {
      const fails = peer === flaky && sim.now > FAULT.fromMs && random() < 0.5
      sim.at(sim.now + USUAL_MS * spread(random), () => (fails ? reject(new Error('status 500')) : resolve()))
    })
  let made = 0
  let lost = 0
  function arrive(): void {
    const count = sim.now > FAULT.fromMs ? 1 : 0
    made += count
    pool.run(call, { retry: true }).catch(() => (lost += count))
    if (sim.now < FAULT.untilMs) sim.at(sim.now - (1000 * Math.log(random())) / CALLS_PER_SECOND, arrive)
  }
  arrive()
  await sim.run(FAULT.untilMs + 10_000)
  return lost / made
}

for (const [name, spread] of Object.entries(SPREADS)) {
  for (const factor of FACTORS) {
    let sum = 0
    for (const seed of SEEDS) sum += await lostShare(seed, factor, spread)
    console.log(`${name}, factor ${factor}: ${((100 * sum) / SEEDS.length).toFixed(2)} % lost`)
  }
}
