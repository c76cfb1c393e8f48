/** What a large cluster sends during a minute in halves, the heal, and five more seconds. */
import type { Simulation } from '../../../../sim/index.ts'
import { ordinaryOptions, podNames } from '../../../ordinary.ts'

const SPLIT_MS = 60_000
const AFTER_MS = 5000

export async function measurePartition(Simulator: typeof Simulation, members: number, seed = 42) {
  const cpuFrom = process.cpuUsage()
  await using sim = new Simulator({
    seed,
    members: podNames(members),
    options: ordinaryOptions,
    warm: true,
    checks: false,
  })
  const half = new Set(sim.hosts.slice(0, members / 2))
  const row = {
    packets: 0,
    megabytes: 0,
    splitPackets: 0,
    lastRemovalMs: 0,
    healedMs: 0,
    falseRemovals: 0,
    cpuSeconds: 0,
  }
  await sim.run(AFTER_MS)
  const sent = () => sim.hosts.map((host) => sim.cluster(host).stats().sent)
  const total = (unit: 'packets' | 'bytes') => sent().reduce((sum, traffic) => sum + traffic[unit], 0)
  const before = { packets: total('packets'), bytes: total('bytes') }
  sim.on('leave', (observer, { name }) => {
    if (half.has(observer) === half.has(name)) row.falseRemovals++
    row.lastRemovalMs = sim.now - AFTER_MS
  })
  sim.on('join', () => void (row.healedMs = sim.now - AFTER_MS - SPLIT_MS))
  sim.partition([...half])
  await sim.run(SPLIT_MS)
  row.splitPackets = total('packets') - before.packets
  sim.heal()
  while (sim.hosts.some((host) => sim.cluster(host).size < members)) await sim.run(100)
  await sim.run(AFTER_MS)
  const { user, system } = process.cpuUsage(cpuFrom)
  return {
    ...row,
    packets: total('packets') - before.packets,
    megabytes: (total('bytes') - before.bytes) / 1e6,
    cpuSeconds: (user + system) / 1e6,
  }
}
