/**
 * Plays a scenario on one version. It drives that version's `Simulation` itself, because `play()` stops at the first
 * objection of its own checkers, and runs on for a time that differs between versions.
 */
import type * as Sim from '../../../sim/index.ts'
import { endMs } from '../../../sim/scenario/scenario.ts'
import { load, type Version } from '../../compatibility/builds.ts'
import { type Measures, Observations } from './observations.ts'
import { type Call, CALL_KINDS, inProcess, Service } from './service.ts'

type Simulation = Sim.Simulation<Service>

const FIELDS = ['seed', 'members', 'warm', 'settings', 'thread', 'sealed', 'network', 'steps']
const ACTIONS = [
  'call',
  'leave',
  'crash',
  'vanish',
  'restart',
  'pause',
  'block-service',
  'cut',
  'partition',
  'heal',
  'link',
]
const STEP_FIELDS = ['atMs', 'do', 'host', 'with', 'forMs', 'from', 'to', 'groups', 'options']
const KEY = new Uint8Array(32).fill(1)

/** After the last fault, a run goes on until it has settled, within these limits. */
const LEAST_TAIL_MS = 5000
const MOST_TAIL_MS = 60_000

/** Throws if the version cannot play the scenario, or if the run ends with an exception. */
export async function measure(version: Version, scenario: Sim.Scenario): Promise<Measures> {
  try {
    const { Simulation, parseScenario }: typeof Sim = load(version, 'rollcall/sim')
    refuseUnsupported(parseScenario(scenario))
    return await run(Simulation, scenario)
  } catch (cause) {
    throw new Error(`${version} cannot play the scenario: ${(cause as Error).message}`, { cause })
  }
}

function refuseUnsupported(scenario: Sim.Scenario): void {
  const unsupported = [
    ...Object.keys(scenario).filter((field) => !FIELDS.includes(field)),
    ...scenario.steps.flatMap((step) => {
      if (!ACTIONS.includes(step.do)) return [`the step ${step.do}`]
      if (step.do === 'call' && !CALL_KINDS.includes((step.with as Call | null)?.kind ?? '')) {
        return [`the call ${JSON.stringify(step.with)}`]
      }
      return Object.keys(step).flatMap((field) => (STEP_FIELDS.includes(field) ? [] : `${step.do}.${field}`))
    }),
  ]
  if (unsupported.length > 0) throw new Error(`the comparison does not support ${[...new Set(unsupported)].join(', ')}`)
}

async function run(Simulation: typeof Sim.Simulation, scenario: Sim.Scenario): Promise<Measures> {
  const { seed, members, warm, settings, thread, sealed, network, steps } = scenario
  const calls = steps.flatMap((step) => (step.do === 'call' ? [step.with as Call] : []))
  const lease = calls.find((call) => call.kind === 'lease')
  const sim: Simulation = new Simulation({
    seed,
    members,
    warm,
    network,
    checks: false,
    options: () => ({ ...settings, thread, ...(sealed ? { keys: [KEY] } : {}) }),
    service: (host) => new Service(sim, host, seen, lease),
  })
  const seen = new Observations(sim)
  try {
    for (const step of steps) sim.at(step.atMs, () => perform(sim, seen, step))
    const quietMs = endMs(scenario)
    await sim.run(quietMs + LEAST_TAIL_MS)
    while (!seen.isSettled && sim.now < quietMs + MOST_TAIL_MS) await sim.run(1000)
    return seen.measures(quietMs)
  } finally {
    await sim[Symbol.asyncDispose]()
  }
}

function perform(sim: Simulation, seen: Observations, step: Sim.Step): void {
  const isEnding = step.do === 'leave' || step.do === 'crash' || step.do === 'vanish' || step.do === 'restart'
  if (isEnding && sim.running.includes(step.host)) seen.ends(sim.cluster(step.host), step.do === 'leave')
  switch (step.do) {
    case 'call':
      return inProcess(sim, step.host, (service) => service.call(step.with as Call))
    case 'leave':
      inProcess(sim, step.host, (service) => service.drain())
      return sim.leave(step.host)
    case 'crash':
    case 'vanish':
    case 'restart':
      return sim[step.do](step.host)
    case 'pause':
      return sim.pause(step.host, step.forMs)
    case 'block-service':
      return sim.blockService(step.host, step.forMs)
    case 'cut':
      return sim.cut(step.from, step.to)
    case 'partition':
      return sim.partition(...step.groups)
    case 'heal':
      return sim.heal(...(step.groups ?? []))
    case 'link':
      return sim.link(step.from, step.to, step.options)
    default:
      throw new Error(`the comparison does not support the step ${step.do}`)
  }
}
