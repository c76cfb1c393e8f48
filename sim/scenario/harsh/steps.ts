/** The steps from which harsh scenarios are built. */
import type { FaultKind } from '../../kernel/faults.ts'
import type { Application } from '../assemble.ts'
import type { Dice } from '../dice.ts'
import { cutOff, partition, type Period, type TargetedPlan } from '../outages.ts'
import { type Aim, firstHosts, type JsonData, type Step } from '../scenario.ts'
import { round } from '../workload.ts'

/** What takes part in a scenario, besides the members. */
export interface Cast {
  readonly backends: NonNullable<Application['backends']>
  readonly runsPrograms: boolean
  /** Empty if the scenario needs no `call` steps. */
  readonly payloads: readonly JsonData[]
  /** Whether members may compete for a lease, as in a test of rollcall itself. */
  readonly testsLease: boolean
}

export type Stop = 'crash' | 'vanish' | 'leave'

/** A fault that ends by itself, and leaves a process running. */
export type Transient = 'restart' | 'pause' | 'reset' | 'partition' | 'cut' | 'hold'

/** How long a service is taken to work on an event or a call, with the `lan` settings. */
export const REACTION_MS: number = 500

/** The chance that a fault waits for a given moment. It waits for several, since a service may never reach some. */
const EACH_MOMENT = 0.7

export function isStop(fault: Stop | Transient): fault is Stop {
  return fault === 'crash' || fault === 'vanish' || fault === 'leave'
}

export function allHosts(plan: TargetedPlan, { backends }: Cast): readonly string[] {
  return [...firstHosts(plan), ...backends.map(({ name }) => name)]
}

/** A host without peers has no link to break, and is paused instead. */
export function transient(dice: Dice, fault: Transient, period: Period, hosts: readonly string[]): readonly Step[] {
  const { host, atMs, forMs } = period
  const peers = hosts.filter((other) => other !== host)
  if (fault === 'restart') return [{ atMs, do: 'restart', host }]
  if (fault === 'reset') return [reset(host, atMs)]
  if (fault === 'pause' || peers.length === 0) return [{ ...period, do: 'pause' }]
  if (fault === 'partition') return partition([[host]], period)
  if (fault === 'cut') return cutOff(period, peers, dice.chance(0.5))
  const [from, to] = dice.chance(0.5) ? [[host], peers] : [peers, [host]]
  return [{ atMs, do: 'hold', from, to, forMs }]
}

export function crashAndRestart({ host, atMs, forMs }: Period): readonly Step[] {
  return [
    { atMs, do: 'crash', host },
    { atMs: atMs + forMs, do: 'restart', host },
  ]
}

export function reset(host: string, atMs: number, after?: Aim): Step {
  return { atMs, do: 'disconnect', host, forMs: 0, reset: true, after }
}

export function someAims(dice: Dice, { aims }: TargetedPlan, withinMs: number): readonly Aim[] {
  return aims
    .filter(() => dice.chance(EACH_MOMENT))
    .map((moment) => ({ moment, count: dice.one([1, 1, 1, 2, 2, 3]), withinMs }))
}

/** One call to each of these hosts, or a round of calls to any. */
export function calls(
  dice: Dice,
  plan: TargetedPlan,
  { payloads }: Cast,
  atMs: number,
  hosts?: readonly string[],
): readonly Step[] {
  if (payloads.length === 0 || atMs < 0) return []
  return (
    hosts?.map((host) => ({ atMs, do: 'call', host, with: dice.one(payloads) })) ?? round(dice, plan, atMs, payloads)
  )
}

const COUNTED_AS: Readonly<Partial<Record<Step['do'], FaultKind>>> = {
  crash: 'crash',
  vanish: 'vanish',
  pause: 'pause',
  partition: 'cut',
  cut: 'cut',
  hold: 'held',
}

export function omitting(kind: FaultKind | undefined, steps: readonly Step[]): readonly Step[] {
  return kind === undefined ? steps : steps.filter((step) => COUNTED_AS[step.do] !== kind)
}
