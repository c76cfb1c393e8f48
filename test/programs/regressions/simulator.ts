/** Loads the simulator of a built version, with access to the event loops of its hosts. */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import type { Simulation } from '../../../sim/index.ts'
import type { VirtualProcess } from '../../../sim/process/process.ts'
import type { Cluster } from '../../../src/index.ts'

export function loadSimulation(root: string): typeof Simulation {
  const require = createRequire(join(root, 'package.json'))
  const loaded: typeof Simulation = require('rollcall/sim').Simulation
  if (loaded.prototype.work === undefined) throw new Error('versions before 0.4 cannot simulate work slices')
  if (loaded.prototype.surroundingsOf === undefined) {
    backport(loaded.prototype, require('./dist/sim/process/process.js').VirtualProcess.prototype)
  }
  return loaded
}

/** Gives 0.4 the two methods with which later versions simulate a slow handler. */
function backport(simulation: Simulation, process: VirtualProcess): void {
  const { now, timer, told } = process
  const busyUntilMs = new WeakMap<VirtualProcess, number>()
  const aheadMs = (loop: VirtualProcess): number => Math.max(0, (busyUntilMs.get(loop) ?? 0) - loop.scheduler.nowMs)
  process.compute = function (forMs) {
    const untilMs = this.scheduler.nowMs + aheadMs(this) + forMs
    busyUntilMs.set(this, untilMs)
    this.standstill.begin(untilMs)
  }
  process.now = function () {
    return now.call(this) + aheadMs(this)
  }
  process.timer = function (afterMs, then) {
    return timer.call(this, afterMs + aheadMs(this), then)
  }
  simulation.surroundingsOf = function (name) {
    const found: VirtualProcess[] = []
    process.told = function () {
      found.push(this)
    }
    this.tell(name, () => {})
    process.told = told
    return found[0]
  }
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
