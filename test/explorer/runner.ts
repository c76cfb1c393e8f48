/** Plays an operation once without a fault, and then once for each fault at each of its packets. */
import { createHash } from 'node:crypto'
import { type FaultName, FAULTS, type Packet } from './faults.ts'
import type { Library } from './library.ts'
import { type Operation, type OperationName, OPERATIONS } from './operations.ts'
import { Oracle, type Violation } from './oracle.ts'
import { SET_UPS, type SetUpName } from './set-ups.ts'
import { World } from './world.ts'

export interface Situation {
  readonly setUp: SetUpName
  readonly operation: OperationName
  readonly size: number
  readonly seed: number
}

export interface Injection {
  /** The packet's number. */
  readonly packet: number
  readonly fault: FaultName
}

export interface Run extends Situation {
  readonly plan: readonly Injection[]
  /** The end of the plan, if the run had too few packets for it. */
  readonly missed: readonly Injection[]
  readonly violations: readonly Violation[]
  /** The faults that can follow the plan, without those that change nothing or give the same run as another. */
  readonly next: readonly Injection[]
}

export interface PlayOptions {
  /** The candidates for {@link Run.next}. */
  readonly nextFaults?: readonly FaultName[] | undefined
  /** Gets each packet, event and verdict. */
  readonly print?: (line: string) => void
}

export interface Search {
  /** The faults to inject first, and perhaps those to inject second. */
  readonly faults: readonly (readonly FaultName[])[]
  /** A second fault hits one of this many packets after the first. Default: any. */
  readonly within?: number
  /** Plays only the `index`th of every `count` first faults, counted from 1. */
  readonly shard?: { readonly index: number; readonly count: number }
}

/** The packets of an operation include its echo: those sent within this time after it has settled. */
const ECHO_MS = 50

/** The voters of a lease need stable names. */
export function isPossible({ setUp, operation }: Situation): boolean {
  const { hasLease }: Operation = OPERATIONS[operation]
  return !hasLease || SET_UPS[setUp].nameOf !== undefined
}

export async function* explore(
  library: Library,
  situation: Situation,
  { faults, within = Infinity, shard = { index: 1, count: 1 } }: Search,
  plan: readonly Injection[] = [],
): AsyncGenerator<Run> {
  const run = await play(library, situation, plan, { nextFaults: faults[plan.length] })
  if (run.missed.length > 0) throw new Error(`A run did not repeat: ${replayCommand(run)}`)
  yield run
  // Further faults would only repeat the violation.
  if (run.violations.length > 0) return
  const lastPacket = (plan.at(-1)?.packet ?? Infinity) + within
  const chosen = run.next.filter(({ packet }, at) => packet <= lastPacket && at % shard.count === shard.index - 1)
  for (const injection of chosen) yield* explore(library, situation, { faults, within }, [...plan, injection])
}

export async function play(
  library: Library,
  situation: Situation,
  plan: readonly Injection[],
  { nextFaults = [], print }: PlayOptions = {},
): Promise<Run> {
  const operation: Operation = OPERATIONS[situation.operation]
  const { absent = 0, isCold = false, hasLease = false, hasHandlers = false, prepare, act } = operation
  const setUp = SET_UPS[situation.setUp]
  const seed = seedOf(situation)
  let beganAt: number | undefined
  const log =
    print &&
    ((line: string) => {
      if (beganAt !== undefined) print(`${(world.now - beganAt).toFixed(1).padStart(9)} ${line}`)
    })
  const world = new World({ library, setUp, seed, size: situation.size, absent, isCold, hasLease, hasHandlers, log })
  const { sim } = world
  const oracle = new Oracle(world)
  let candidates: ReadonlyMap<string, Candidate> = new Map()
  try {
    world.begin()
    // The operation begins at any phase of the probes.
    if (!isCold) await sim.run(setUp.ageMs + ((seed % 997) / 997) * setUp.probeIntervalMs)
    await prepare?.(world)
    oracle.begin()
    world.calmAt = beganAt = world.now
    candidates = inject(world, plan, nextFaults)
    act(world)
    await sim.runUntil(() => oracle.check(), { withinMs: 10 * world.bounds.convergenceMs })
    oracle.finish()
  } catch (error) {
    oracle.report('nothing throws or closes a member', String(error))
  }
  await sim[Symbol.asyncDispose]()
  const endsAt = Math.max(oracle.settledAt ?? 0, world.calmAt) + ECHO_MS + world.roundTripMs
  const next = [...candidates.values()].filter(({ at }) => at <= endsAt).map(({ injection }) => injection)
  return { ...situation, plan, missed: plan.slice(world.faultCount), violations: oracle.violations, next }
}

interface Candidate {
  readonly injection: Injection
  readonly at: number
}

/** Carries out the plan. The result fills with the faults that could follow it, by their effect. */
function inject(world: World, plan: readonly Injection[], nextFaults: readonly FaultName[]): Map<string, Candidate> {
  const candidates = new Map<string, Candidate>()
  let count = 0
  world.sim.on('packet', (sent) => {
    world.onPacket(sent)
    const { from, to, kind, bytes } = sent
    const packet: Packet = { number: count++, at: world.now, from, to, kind }
    const planned = plan[world.faultCount]
    const fault = planned?.packet === packet.number ? planned.fault : undefined
    world.log?.(`    ${packet.number}: ${kind} ${from} > ${to}, ${bytes.length} bytes${fault ? `: ${fault}` : ''}`)
    if (fault !== undefined) {
      world.faultCount++
      world.after(0)
      return FAULTS[fault].inject(world, packet)
    }
    for (const next of planned === undefined ? nextFaults : []) {
      const effect = FAULTS[next].effect(world, packet)
      if (effect === undefined || candidates.has(effect)) continue
      candidates.set(effect, { injection: { packet: packet.number, fault: next }, at: packet.at })
    }
    return undefined
  })
  return candidates
}

/** Each situation gets its own random numbers, so one seed covers many phases and orders of names. */
function seedOf({ setUp, operation, size, seed }: Situation): number {
  return createHash('sha256').update([setUp, operation, size, seed].join()).digest().readUInt32BE()
}

function replayCommand({ setUp, operation, size, seed, plan }: Run): string {
  const situation = `--set-ups ${setUp} --operations ${operation} --sizes ${size} --seeds ${seed}`
  const steps = plan.map(({ packet, fault }) => `${packet}:${fault}`).join() || 'none'
  return `node dist/test/explorer/main.js ${situation} --replay ${steps}`
}

/** The violations of a run, and the command that replays it. */
export function failureText(run: Run): string {
  const violations = run.violations.map(({ rule, detail }) => `Violated: ${rule}: ${detail}\n`)
  return `${violations.join('')}  ${replayCommand(run)}`
}
