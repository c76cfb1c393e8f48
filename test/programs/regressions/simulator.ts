/** Loads the simulator of a built version, and starts its processes. */
import type { Simulation } from '../../../sim/index.ts'
import type { Cluster } from '../../../src/index.ts'
import { loadFrom } from '../../compatibility/builds.ts'

export function loadSimulation(root: string): typeof Simulation {
  return loadFrom(root, 'rollcall/sim').Simulation
}

/** Starts a process on a new or an existing host. Settles as its `start()` does, which the simulator keeps to itself. */
export function startProcess(sim: Simulation, host: string): Promise<unknown> {
  const prototype: Cluster = Object.getPrototypeOf(sim.cluster(sim.hosts[0]))
  const { start } = prototype
  return new Promise((resolve) => {
    prototype.start = function (this: Cluster) {
      prototype.start = start
      const started = this.start()
      resolve(started)
      return started
    }
    if (sim.hosts.includes(host)) sim.restart(host)
    else sim.add(host)
  })
}
