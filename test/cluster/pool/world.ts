/** A simulated caller with a pool, and peers whose service is a function of the test. */
import { Simulation } from '../../../sim/index.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'

export const [CALLER, ...PEERS] = podNames(51)

export const never = () => new Promise(() => {})
export const coded = (code: string) => Object.assign(new Error(code), { code })

/** The endpoint of a peer is its name, unless `options` say otherwise. */
export async function poolWorld(peers: number, options = {}, members = (_host) => ({})) {
  const sim = new Simulation({
    seed: 1,
    members: [CALLER, ...PEERS.slice(0, peers)],
    warm: true,
    checks: false,
    options: (host) => ({ ...ordinaryOptions(host), ...members(host) }),
  })
  await sim.run(1313)
  const cluster = sim.cluster(CALLER)
  const warnings = []
  cluster.on('warning', (warning) => warnings.push(warning))
  const pool = cluster.pool({ endpoint: ({ name }) => name, ...options })
  const sleep = (ms, value?) => new Promise((resolve) => sim.at(sim.now + ms, () => resolve(value)))

  /** Resolves with the result or the error. */
  const run = (call, runOptions?) => sim.settle(pool.run(call, runOptions).catch((error) => error))

  /** Makes calls at a steady rate, and resolves once they have all ended. */
  async function load({ perSecond, forMs }, call, runOptions = (_index) => ({})) {
    const calls: Promise<unknown>[] = []
    for (let index = 0; index < (perSecond * forMs) / 1000; index++) {
      const made = sleep((1000 * index) / perSecond).then(() =>
        pool.run((peer, context) => call(peer, context, index), runOptions(index)),
      )
      calls.push(made.catch((error) => error))
    }
    const results = await sim.settle(Promise.all(calls), { withinMs: forMs + 120_000 })
    const failed = results.filter((result) => result instanceof Error).length
    const shareOf = (peer) => results.filter((result) => result === peer).length / results.length
    return { results, failed, shareOf }
  }

  return { sim, cluster, pool, warnings, sleep, run, load, stats: () => cluster.stats().pools }
}
