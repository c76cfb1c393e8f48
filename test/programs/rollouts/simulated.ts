/** Sends its parent the verdict of the manual's deployment test. It has its own process, since it patches Node. */
import 'rollcall/sim/node'
import { join } from 'node:path'
import { checkProperty, type PropertyError } from 'rollcall/sim'
import { environmentOf, GRACE_MS, HOSTS, type Reason, SERVICES, type Verdict } from './services.ts'

const RUNS = 10
const REASON_OF_CHECKER: Record<string, Reason> = {
  'rollout-ready': 'stalled rollout',
  'rollout-grace': 'failed stop',
  'rollout-exit': 'failed stop',
}

const [project, name] = process.argv.slice(2)
const service = SERVICES[name]
const balancerEnv = { HOSTS: HOSTS.join(), REQUESTS_PER_CHECK: `${service.requestsPerCheck ?? 1}` }
const reasons: Verdict['reasons'] = {}

/** An invariant that only takes notes, so that the first reason to fail does not hide the others. */
function noteLosses(sim): void {
  const failure = sim.services.get('balancer')?.failures[0]
  if (failure !== undefined) reasons['lost requests'] ??= `seed ${sim.seed}, first ${failure}`
}

function noteRemovals(sim): void {
  if (sim.stats().membership.leaves.failed > 0) reasons['peers see failed'] ??= `seed ${sim.seed}`
}

let latest
const { runs } = await checkProperty({
  members: HOSTS,
  faults: ['deploy'],
  runs: RUNS,
  shrinkRuns: 0,
  reportDirectory: project,
  program: (host) => ({ entry: join(project, service.entry), env: environmentOf(service, host, HOSTS) }),
  backends: { balancer: { entry: join(project, 'balancer.mjs'), env: balancerEnv } },
  rollout: { maxUnavailable: 1, graceMs: GRACE_MS, ready: (sim, host) => sim.service('balancer').ready.has(host) },
  onSimulation: (sim) => (latest = sim),
  invariants: { noteLosses },
  finally: { noteRemovals },
  sometimes: { 'all serve': (sim) => sim.service('balancer').served.size === HOSTS.length },
}).catch((error: PropertyError) => {
  const { failure, scenario } = error.counterexample ?? {}
  const reason = REASON_OF_CHECKER[failure?.checker]
  if (reason === undefined) throw error
  reasons[reason] = `seed ${scenario.seed}, ${failure.message.split('\n')[0]}`
  noteRemovals(latest)
  return error.coverage
})

process.send({ reasons, extent: `runs: ${runs}` } satisfies Verdict)
