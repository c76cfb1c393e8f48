/** `lease.js [scenarios]` plays generated lease scenarios. `lease.js timing` measures failover and handover in virtual time. */
import { playGenerated } from '../../features/lease/generated.ts'
import { LeaseWorld } from '../../features/lease/world.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'

const TIMING_SEEDS = 100

async function measure(fault: 'crash' | 'pause' | 'partition' | 'release' | 'leave'): Promise<void> {
  const times = []
  for (let seed = 1; seed <= TIMING_SEEDS; seed++) {
    await using world = new LeaseWorld({
      seed,
      members: podNames(5),
      voters: podNames(3),
      options: ordinaryOptions,
      checks: false,
    })
    const { sim } = world
    const holder = await world.nextHolder()
    await sim.run(1000 + (1000 * seed) / TIMING_SEEDS)
    const start = sim.now
    if (fault === 'release') world.release(holder)
    else if (fault === 'partition') sim.partition([holder])
    else sim[fault](holder, 60_000)
    await world.nextHolder(20_000, holder)
    times.push(Math.round(sim.now - start))
  }
  times.sort((one, other) => one - other)
  console.log(`${fault}: median ${times[TIMING_SEEDS / 2]} ms, worst ${times.at(-1)} ms`)
}

async function search(scenarios: number): Promise<void> {
  let terms = 0
  let failures = 0
  for (let seed = 1; seed <= scenarios; seed++) {
    try {
      terms += await playGenerated(seed)
    } catch (error) {
      failures++
      console.error(`seed ${seed}: ${String(error)}`)
    }
  }
  console.log(`${scenarios} scenarios, ${terms} terms, ${failures} failures`)
  if (failures > 0 || terms === 0) process.exitCode = 1
}

if (process.argv[2] !== 'timing') await search(Number(process.argv[2] ?? 2000))
else for (const fault of ['crash', 'pause', 'partition', 'release', 'leave'] as const) await measure(fault)
