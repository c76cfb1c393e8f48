/** How long a simulated member takes to mark a peer that it cannot reach: `node dist/test/programs/bench/marks.js [SEEDS]`. */
import { Simulation } from '../../../sim/index.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'

const SIZES = [3, 24, 50]
const CASES = [
  { title: 'drop', rule: { both: true }, probes: false },
  { title: 'drop, after probe()', rule: { both: true }, probes: true },
  { title: 'stateful, after probe()', rule: { both: true, stateful: true }, probes: true },
]

async function secondsToMark(seed: number, size: number, { rule, probes }) {
  const members = podNames(size)
  const [caller, peer] = [members[0], members[1 + (seed % (size - 1))]]
  await using sim = new Simulation({ seed, members, warm: true, checks: false, options: ordinaryOptions })
  await sim.run(3000 + 137 * seed)
  const began = sim.now
  sim.cut([caller], [peer], rule)
  if (probes) void sim.cluster(caller).probe(peer)
  await sim.runUntil(() => sim.cluster(caller).member(peer)?.indirect === true, { withinMs: 600_000 })
  return (sim.now - began) / 1000
}

const seeds = Number(process.argv[2] ?? 15)
for (const size of SIZES) {
  for (const each of CASES) {
    const times = []
    for (let seed = 1; seed <= seeds; seed++) times.push(await secondsToMark(seed, size, each))
    times.sort((one, other) => one - other)
    console.log(
      `${size} members, ${each.title}: median ${times[seeds >> 1].toFixed(1)} s, slowest ${times.at(-1).toFixed(1)} s`,
    )
  }
}
