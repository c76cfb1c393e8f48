/**
 * Plays a scenario in two phases. While its faults last, no checker's rule and no invariant may be broken. When they are over,
 * all members must see each other as they are within the bound that their settings promise, and stay in agreement.
 */
import { escapedLines } from '../../src/characters.ts'
import { callable, type Check, type Field, flag, isObject, objectOf, optional, problem, problemsOf } from '../../src/checks.ts'
import type { ClusterOptions } from '../../src/cluster/options.ts'
import { KEY_BYTES } from '../../src/wire/limits.ts'
import { isError } from '../../src/input/realm.ts'
import { changesPaths } from '../checks/progress/paths.ts'
import { converge, stayConverged } from './checks/convergence.ts'
import { Endings } from './checks/endings.ts'
import { refuseIf, SimulationError, type SimulationErrorCode, userStack } from '../kernel/errors.ts'
import { causeText } from '../../src/errors.ts'
import type { Moment } from '../kernel/moments.ts'
import type { LinkOptions } from '../network/link-options.ts'
import type { SimulatedPacket } from '../network/packets.ts'
import type { SimulationOptions } from '../simulation/options.ts'
import { Simulation } from '../simulation/simulation.ts'
import { type Call, Calls, type Final, PATIENCE_MS } from './calls.ts'
import { parseScenario } from '../scenario/parse.ts'
import { programScenario } from './programs.ts'
import { Replays } from './replays.ts'
import { type FailureKind, Measurement, type PlayFailure, type PlayReport } from './report.ts'
import { type Aim, aimOf, isLeaseStep, latestMs, namesakesIn, type Scenario, type Step } from '../scenario/scenario.ts'
import { Supervisor } from './supervisor.ts'
import { Traffic } from './traffic.ts'

/** What a scenario cannot hold: the user's own code. `S` is the type of the service, `M` that of the members' metadata. */
export interface PlayOptions<S = undefined, M = unknown> {
  /** Runs on each host, as in {@link SimulationOptions.service}. */
  readonly service?: SimulationOptions<M, S>['service']
  /**
   * The entry file of each host, as in {@link SimulationOptions.program}. The scenario's settings, member options, metadata and messages
   * are then ignored, a `leave` step sends SIGTERM, and a nonzero exit code fails the run unless a signal preceded it.
   */
  readonly program?: SimulationOptions<M, S>['program']
  /** The options of each member, which override the scenario's settings, as in {@link SimulationOptions.options}. */
  readonly options?: SimulationOptions<M, S>['options']
  /** As {@link SimulationOptions.checks}. Default: true. */
  readonly checks?: boolean | undefined
  /** Each must return true after every event. Key: its name. */
  readonly invariants?: Readonly<Record<string, (sim: Simulation<S, M>) => boolean>> | undefined
  /**
   * Carries out the steps `call`: runs on their host as its service's own code, with what the step says. What it returns is for
   * `finally`.
   */
  readonly call?: Call<S> | undefined
  /**
   * Each must be true when all faults are over and all calls have settled. It may be async and let time pass, as with
   * {@link Simulation.call}. Key: its name.
   */
  readonly finally?: Readonly<Record<string, Final<S, M>>> | undefined
  /** Called with the simulation before anything runs: to listen, or to do what a scenario cannot express. */
  readonly onSimulation?: ((sim: Simulation<S, M>) => void) | undefined
}

/** Key: name. Of `invariants` and `finally`. */
const invariants: Check = (value, path, problems) => {
  if (!isObject(value)) problems.push(problem(path, 'must be an object with a test by name', value))
  else for (const [name, test] of Object.entries(value)) callable(test, `${path}.${name}`, problems)
}

export const PLAY_FIELDS: Readonly<Record<keyof PlayOptions, Field>> = {
  service: optional(callable), options: optional(callable), checks: optional(flag), invariants: optional(invariants), call: optional(callable), finally: optional(invariants),
  onSimulation: optional(callable), program: optional(callable),
}

/**
 * Plays a scenario to its end, or to its first failure, which is then in the report. The report is plain data.
 *
 * ```ts
 * const { outcome, convergedAfterMs } = await play(drawScenario(7))
 * ```
 *
 * @throws SimulationError `SIMULATION_OPTIONS` if the scenario (see {@link parseScenario}) or an option is not valid.
 */
export async function play<S = undefined, M = unknown>(written: Scenario, options: PlayOptions<S, M> = {}): Promise<PlayReport> {
  refuseIf(problemsOf(options, objectOf(PLAY_FIELDS)), 'the options of play have')
  const { program } = options
  const scenario = program === undefined ? parseScenario(written) : programScenario(parseScenario(written))
  const { seed, members, warm, settings, thread, hungAfterMs, network, clocks, receiveBufferBytes, silentPorts } = scenario
  const namesakes = namesakesIn(scenario)
  /** Those of each life of a member. */
  const given: Partial<ClusterOptions<M>>[] = []
  const own = (host: string): Partial<ClusterOptions<M>> => {
    const name = namesakes.get(host)
    const made = {
      ...settings, thread, hungAfterMs, ...(scenario.sealed === true ? { keys: [KEY] } : {}), ...scenario.options?.[host], ...options.options?.(host),
      ...(name === undefined ? {} : { name }),
    } as Partial<ClusterOptions<M>>
    given.push(made)
    return made
  }
  await using sim = new Simulation<S, M>({
    seed, members, warm, network, receiveBufferBytes, silentPorts, service: options.service, program, options: own, checks: options.checks,
    clocks: (name) => clocks?.[name],
  })
  sim.history.scenario = scenario
  sim.checks?.paths.apply({ do: 'network', options: network ?? {} })
  sim.history.onStep = (step) => sim.checks?.paths.apply(changesPaths(step) ? step : undefined)
  sim.history.runsPrograms = program !== undefined
  if ((options.service ?? program) !== undefined) sim.history.replayArguments = undefined
  const measured = new Measurement(sim, scenario, given)
  for (const [name, test] of Object.entries(options.invariants ?? {})) sim.always(name, test)
  options.onSimulation?.(sim)
  try {
    const calls = new Calls(sim, options.call)
    const supervisor = program === undefined ? undefined : new Supervisor(sim, program, measured)
    await playThrough(sim, scenario, measured, calls, new Traffic(sim, options.service === undefined ? scenario.steps : []), supervisor)
    await calls.check(options.finally ?? {})
  } catch (error) {
    const failure = failureOf(error, sim.now)
    sim.history.failure = failure
    return measured.report(failure)
  }
  return measured.report({ ok: true })
}

/** What members of a sealed world seal with. Nobody else has it, as long as nobody is given it. */
const KEY = new Uint8Array(KEY_BYTES).fill(1)

/** Where a scenario begins with these, they come before the members start: the first run does that. */
const LAYOUT: ReadonlySet<Step['do']> = new Set(['addresses', 'disconnect', 'translate', 'forward'])

/** Rejects with what ended it. */
async function playThrough<S, M>(
  sim: Simulation<S, M>, scenario: Scenario, measured: Measurement<S, M>, calls: Calls<S, M>, traffic: Traffic<S, M>,
  supervisor: Supervisor<S, M> | undefined,
): Promise<void> {
  const endings = supervisor ?? new Endings(sim, scenario)
  const [holds, replays] = [new Holds(sim, scenario), new Replays(sim, scenario)]
  const carryOut = (step: Step): void => {
    measured.detections.before(step)
    if (step.do === 'leave' && supervisor?.manages(step.host) === true) sim.signal(step.host, 'SIGTERM')
    else perform(sim, { calls, holds, replays, traffic }, step)
    if (step.do === 'add' || step.do === 'restart') traffic.listen(step.host)
    endings.after(step)
    measured.detections.after()
  }
  const aimed = new Aimed(sim, scenario, carryOut)
  for (const step of scenario.steps) {
    if (step.atMs > 0 || !LAYOUT.has(step.do)) await runTo(sim, step.atMs)
    await endings.check()
    if (aimOf(step) === undefined) carryOut(step)
    else aimed.begin(step)
  }
  await runTo(sim, measured.quietFromMs)
  sim.history.quietMs = sim.now
  endFaults(sim, scenario)
  await (supervisor?.finish() ?? finish(sim, measured, () => endings.check()))
  replays.check()
  sim.checks?.end(measured.quietFromMs)
  await sim.run(0)
}

/** The fault-free phase of a run without programs. */
async function finish<S, M>(sim: Simulation<S, M>, measured: Measurement<S, M>, checkEndings: () => Promise<void> | void): Promise<void> {
  // No setting promises how long services take before their members start.
  await sim.runUntil(() => sim.running.every((host) => sim.cluster(host).state !== 'idle'), { withinMs: PATIENCE_MS })
  const { tookMs } = await converge(sim, measured.boundMs)
  await checkEndings()
  measured.convergedAfterMs = tookMs
  sim.history.agreedMs = sim.now
  await stayConverged(sim, measured.calmMs)
  await checkEndings()
}

/** Rounding may have put the present a last bit beyond the intended moment. */
async function runTo<S, M>(sim: Simulation<S, M>, ms: number): Promise<void> {
  await sim.run(Math.max(0, ms - sim.now))
}

/** What goes on for some time and is no command to the simulation. */
interface Lasting<S, M> {
  readonly calls: Calls<S, M>
  readonly holds: Holds<S, M>
  readonly replays: Replays<S, M>
  readonly traffic: Traffic<S, M>
}

/**
 * Carries out the step now, as a command to the simulation. A step about a host where no process runs does nothing, so that a
 * scenario with fewer steps can be played.
 */
function perform<S, M>(sim: Simulation<S, M>, { calls, holds, replays, traffic }: Lasting<S, M>, step: Step): void {
  switch (step.do) {
    case 'partition':
      return sim.partition(...step.groups)
    case 'cut':
      return sim.cut(step.from, step.to)
    case 'hold':
      return holds.begin(step)
    case 'heal':
      return sim.heal(...(step.groups ?? []))
    case 'link':
      return sim.link(step.from, step.to, step.options)
    case 'network':
      return step.uplink === undefined ? sim.network(step.options) : sim.uplink(step.uplink, step.options)
    case 'crash':
      return sim.crash(step.host)
    case 'exit':
      return sim.exit(step.host)
    case 'vanish':
      return sim.vanish(step.host)
    case 'leave':
      return sim.leave(step.host)
    case 'add':
      return sim.add(step.host)
    case 'restart':
      return sim.restart(step.host, { newAddress: step.newAddress })
    case 'pause':
      return step.suspend === true ? sim.suspend(step.host, step.forMs) : sim.pause(step.host, step.forMs)
    case 'block':
      return sim.block(step.host, step.forMs)
    case 'block-service':
      return step.sliceMs === undefined ? sim.blockService(step.host, step.forMs) : sim.work(step.host, step.forMs, step.sliceMs)
    case 'busy':
      return sim.busy(step.host, step.forMs, { lateMs: step.lateMs, datagramMs: step.datagramMs })
    case 'full-disk':
      return sim.fillDisk(step.host, step.forMs)
    case 'slow-disk':
      return sim.slowDisk(step.host, step.forMs, step.byMs)
    case 'leap':
      return sim.leapWallClock(step.host, step.byMs)
    case 'drift':
      return sim.driftClock(step.host, step.perMillion)
    case 'addresses':
      return sim.addresses(step.host, step.addresses)
    case 'disconnect':
      return sim.disconnect(step.host, step.forMs)
    case 'translate':
      return sim.translate(step.host, step.router, step.ports)
    case 'forward':
      return sim.forward(step.address, step.hosts)
    case 'metadata':
      return setMetadata(sim, step.host, step.metadata)
    case 'broadcast':
      return broadcast(sim, step.host, step.data)
    case 'send':
    case 'ask':
    case 'publish':
    case 'broadcasts':
      return traffic.begin(step)
    case 'call':
      return isLeaseStep(step) ? traffic.compete(step) : calls.begin(step)
    case 'replay':
      return replays.begin(step)
    default:
      return step satisfies never
  }
}

/** A member that leaves, or has ended, has no metadata to change. */
function setMetadata<S, M>(sim: Simulation<S, M>, host: string, metadata: unknown): void {
  // The promise resolves once the metadata has spread, and rejects if the member ends first; a scenario needs neither.
  sim.tell(host, (cluster) => void cluster.setMetadata(metadata as M).catch(() => undefined))
}

/** As above. A member that has not started, or that observes, has nothing to say. */
function broadcast<S, M>(sim: Simulation<S, M>, host: string, data: unknown): void {
  sim.tell(host, (cluster) => void cluster.broadcast(data).catch(() => undefined))
}

interface Waiting {
  readonly step: Step
  readonly aim: Aim
  /** How often the host must still do it. */
  left: number
}

/** Steps that wait for a moment of their host. */
class Aimed<S, M> {
  readonly #sim: Simulation<S, M>
  readonly #carryOut: (step: Step) => void
  /** Bound: one per step. */
  readonly #waiting = new Set<Waiting>()

  constructor(sim: Simulation<S, M>, { steps }: Scenario, carryOut: (step: Step) => void) {
    this.#sim = sim
    this.#carryOut = carryOut
    if (steps.some((step) => aimOf(step) !== undefined)) sim.on('moment', (host, moment) => this.#reached(host, moment))
  }

  begin(step: Step): void {
    const aim = aimOf(step)
    if (aim !== undefined) this.#waiting.add({ step, aim, left: aim.count })
  }

  #reached(host: string, moment: Moment): void {
    const { now } = this.#sim
    for (const waiting of this.#waiting) {
      const { step, aim } = waiting
      if (now >= latestMs(step)) this.#waiting.delete(waiting)
      else if ('host' in step && step.host === host && aim.moment === moment && --waiting.left === 0) {
        this.#waiting.delete(waiting)
        this.#carryOut({ ...step, atMs: now })
      }
    }
  }
}

interface Hold {
  readonly from: ReadonlySet<string>
  readonly to: ReadonlySet<string>
}

/** Holds datagrams from some hosts to others for a time; afterwards all of them continue on their way at once. */
class Holds<S, M> {
  readonly #sim: Simulation<S, M>
  /** Those in effect. Bound: one per step. */
  readonly #holds = new Set<Hold>()

  constructor(sim: Simulation<S, M>, { steps }: Scenario) {
    this.#sim = sim
    // Looking at each packet costs time, so only scenarios with holds do it.
    if (steps.some((step) => step.do === 'hold')) sim.on('packet', (packet) => (this.#isHeld(packet) ? 'hold' : 'pass'))
  }

  begin(step: Extract<Step, { readonly do: 'hold' }>): void {
    const { from, to, forMs } = step
    this.#sim.history.did(step)
    const hold: Hold = { from: new Set(from), to: new Set(to) }
    this.#holds.add(hold)
    this.#sim.at(this.#sim.now + forMs, () => {
      this.#holds.delete(hold)
      this.#sim.release((packet) => !this.#isHeld(packet))
    })
  }

  #isHeld({ from, to }: SimulatedPacket): boolean {
    for (const hold of this.#holds) if (hold.from.has(from) && hold.to.has(to)) return true
    return false
  }
}

/**
 * The quiet begins: no partition or cut remains, all links behave alike, lose nothing and keep their latency, and no clock
 * drifts. Only members that advertise their router are still behind one, and a forwarded address leads to all that run. Processes
 * that ended stay ended, and clocks that leapt stay where they are: the members must cope with that.
 */
function endFaults<S, M>(sim: Simulation<S, M>, scenario: Scenario): void {
  sim.heal()
  for (const step of scenario.steps) {
    if (step.do === 'link') sim.link(step.from, step.to, {})
    if (step.do === 'network' && step.uplink !== undefined) sim.uplink(step.uplink, {})
    if (step.do === 'drift') sim.driftClock(step.host, 0)
    if (step.do === 'forward') sim.forward(step.address, sim.running)
    if (step.do !== 'translate') continue
    const told = scenario.options?.[step.host]?.advertise?.host
    if (told === undefined || told !== step.router) sim.translate(step.host)
  }
  for (const host of Object.keys(scenario.clocks ?? {})) sim.driftClock(host, 0)
  sim.network({ latencyMs: latencyAtEnd(scenario) })
}

function latencyAtEnd({ network, steps }: Scenario): LinkOptions['latencyMs'] {
  const last = steps.filter((step) => step.do === 'network').findLast(({ uplink }) => uplink === undefined)
  return last === undefined ? network?.latencyMs : last.options.latencyMs
}

function failureOf(error: unknown, atMs: number): PlayFailure {
  if (!(error instanceof SimulationError)) return { ok: false, kind: 'crash', message: escapedLines(causeText(error)), ...stackOf(error), atMs }
  const { code, message, checker } = error
  const kind = kindOf(code)
  return { ok: false, kind, checker, message, ...(kind === 'crash' ? stackOf(error.cause ?? error) : {}), atMs }
}

/** A thrown value that is not an error has no stack. */
function stackOf(thrown: unknown): Pick<PlayFailure, 'stack'> {
  return isError(thrown) && thrown.stack !== undefined ? { stack: userStack(thrown) } : {}
}

function kindOf(code: SimulationErrorCode): FailureKind {
  switch (code) {
    case 'SIMULATION_CHECK':
    case 'SIMULATION_ALWAYS':
    case 'SIMULATION_FINALLY':
      return 'safety'
    case 'SIMULATION_NOT_REACHED':
    case 'SIMULATION_IDLE':
      return 'liveness'
    default:
      return 'crash'
  }
}
