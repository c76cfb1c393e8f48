/** The world that the contract suites of the last release expect, made from this build's simulator. */
import '../../../sim/node/index.ts'
import { join } from 'node:path'
import { Simulation } from '../../../sim/index.ts'
import { simulatedPlacement } from '../../../src/cluster/simulated.ts'
import { Cluster } from '../../../src/index.ts'
import { ROOT } from '../../repository.ts'
import type * as Program from './program.ts'

const entry = join(ROOT, 'dist/test/compatibility/contract/program.js')

/** The simulator has no option for a process's memory, so a member that needs one is placed by hand. */
function create(options: object, memory: object | undefined) {
  if (memory === undefined) return new Cluster(options)
  const placement = simulatedPlacement(options)!
  return new Cluster(placement.options, { ...placement.surroundings, ...memory })
}

/** One host for all members, so that ports can be taken and reused. `defaults` are options for every member. */
export async function simulatedWorld(defaults: object) {
  const sim = new Simulation<typeof Program>({
    seed: 1,
    members: 1,
    network: { latencyMs: [0.1, 0.5] },
    checks: false,
    program: () => ({ entry }),
  })
  await sim.run(1)
  const { onHost, uncaught } = sim.service('m0')
  // Port 0 could give a member the port of a closed one, where a test expects nobody.
  let port = 20_000
  const make = (options = {}, memory?) => onHost(() => create({ port: ++port, ...defaults, ...options }, memory))
  let run: Promise<unknown> | undefined
  function settle(promise: Promise<unknown>, withinMs = 10_000): Promise<unknown> {
    if (run === undefined) return (run = sim.settle(promise, { withinMs }).finally(() => (run = undefined)))
    // The suites overlap these calls, but a simulation has one run at a time. A call that outlasts it starts the next.
    const ended = Symbol('ended')
    return Promise.race([promise, Promise.allSettled([run]).then(() => ended)]).then((result) =>
      result === ended ? settle(promise, withinMs) : result,
    )
  }
  return {
    uncaught,
    make,
    settle,
    kill: (cluster) => cluster.close(),
    async takenPort() {
      const holder = make()
      await settle(holder.start())
      return holder.self.port
    },
    /** Counts leftover timers by letting them fire, once the datagrams in flight have arrived. */
    async resources() {
      await sim.run(1)
      const { events } = sim.stats()
      await sim.run(3_600_000)
      return sim.stats().events - events
    },
    end: () => sim[Symbol.asyncDispose](),
  }
}
