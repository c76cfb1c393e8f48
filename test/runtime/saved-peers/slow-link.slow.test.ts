import { expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'

const [GONE, FIRST, SECOND] = podNames(3)

// `start()` gives up on expired peers at a check every 250 ms. The latencies put that check into each step of a join.
it.each([5, 40, 50, 60, 75, 90, 110, 130, 200, 300])(
  'A member joins an expired saved peer at a latency of %i ms, and does not blame its own address',
  async (latencyMs) => {
    let seeds = [GONE]
    await using sim = new Simulation({
      seed: 1,
      members: [GONE, FIRST, SECOND],
      checks: false,
      options: (host) => ({ ...ordinaryOptions(host), cluster: 'shop', seeds, seedsFile: 'peers.json' }),
    })
    await sim.run(30_000)
    sim.vanish(GONE)
    sim.leave(FIRST)
    sim.leave(SECOND)
    await sim.run(62 * 3_600_000)

    seeds = []
    sim.network({ latencyMs })
    sim.restart(FIRST)
    await sim.run(20_000)
    const warnings = []
    sim.on('warning', (host, { message }) => host === SECOND && warnings.push(message))
    sim.restart(SECOND)
    await sim.run(5000)
    expect(sim.cluster(SECOND).size).toBe(2)
    expect(warnings.filter((message) => message.includes('advertise'))).toEqual([])
  },
)
