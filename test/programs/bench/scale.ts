/** A join and a crash in a large simulated cluster: `node --max-old-space-size=8000 dist/test/programs/bench/scale.js [MEMBERS]`. */
import { Simulation } from '../../../sim/index.ts'
import { ordinaryOptions, podName, podNames } from '../../ordinary.ts'
import { median } from './figures.ts'

const ROUNDS = 5
/** Not a multiple of the probe interval, so each round meets the probes in another phase. */
const REST_MS = 1370

const members = Number(process.argv[2] ?? 2000)
if (!(Number.isInteger(members) && members >= 2)) throw new Error('The number of members must be an integer from 2.')

await using sim = new Simulation({
  seed: 1,
  members: podNames(members),
  options: ordinaryOptions,
  warm: true,
  checks: false,
  network: { latencyMs: [0.2, 1] },
})
const unaware = new Set<string>()
let subject = ''
let falsePositives = 0
sim.on('join', (observer, { name }) => {
  if (name === subject) unaware.delete(observer)
})
sim.on('leave', (observer, { name }) => {
  if (name === subject) unaware.delete(observer)
  else falsePositives++
})

/** Virtual milliseconds from `change` until every other member has emitted its event. */
async function time(change: () => void): Promise<number> {
  await sim.run(REST_MS)
  for (const host of sim.running) if (host !== subject) unaware.add(host)
  const beganAt = sim.now
  change()
  await sim.runUntil(() => unaware.size === 0, { withinMs: 120_000 })
  return sim.now - beganAt
}

const timesMs = { join: [] as number[], crash: [] as number[] }
for (let round = 0; round < ROUNDS; round++) {
  subject = podName(members + round)
  timesMs.join.push(await time(() => sim.add(subject)))
  timesMs.crash.push(await time(() => sim.crash(subject)))
}
for (const [change, times] of Object.entries(timesMs)) {
  console.log(`${change}: median ${Math.round(median(times))} ms, maximum ${Math.round(Math.max(...times))} ms`)
}
console.log(`${members} members, ${ROUNDS} rounds, ${falsePositives} false positives`)
