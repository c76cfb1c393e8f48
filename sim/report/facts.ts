/** What was true during a run: which hosts reached one another, and which were stalled. */
import { applyBarrierChange, changesBarriers } from '../checks/barrier-changes.ts'
import { Barriers, sidesOf } from '../network/barriers.ts'
import type { StepPeriod } from '../record/periods.ts'
import { actionOf, traitsOf } from '../scenario/actions.ts'
import { type Event, isAboutProcess, KIND } from './events.ts'
import type { History } from './history.ts'
import type { Fact } from './views.ts'

export function factsOf(
  { steps, hosts }: History,
  periods: readonly StepPeriod[],
  events: readonly Event[],
  endMs: number,
): readonly Fact[] {
  const numbers = new Map(hosts.map(({ name }, number) => [name, number]))
  const numbered = (names: readonly string[]): readonly number[] => names.flatMap((name) => numbers.get(name) ?? [])
  const barriers = new Barriers()
  for (const _ of hosts) barriers.add()
  const running = new Set<number>()
  const stalls = new Set<StepPeriod>()
  const disconnects = new Set<StepPeriod>()

  /** By time. */
  const changes = new Map<number, (() => void)[]>([[0, []]])
  const at = (ms: number, change: () => void): void => {
    if (ms <= endMs) changes.getOrInsertComputed(ms, () => []).push(change)
  }
  let hasBarriers = false
  for (const step of steps.filter(changesBarriers)) {
    at(step.atMs, () => {
      applyBarrierChange(barriers, step, numbered)
      hasBarriers = step.do !== 'heal' || (hasBarriers && (step.groups ?? []).length > 0)
    })
  }
  for (const period of periods) {
    const { step, fromMs, toMs } = period
    const open = traitsOf(step).effect === 'stall' ? stalls : actionOf(step) === 'disconnect' ? disconnects : undefined
    if (open === undefined) continue
    at(fromMs, () => open.add(period))
    at(toMs, () => open.delete(period))
  }
  for (const { kind, observer, atMs } of events) {
    if (isAboutProcess(kind)) at(atMs, () => (kind === KIND.start ? running.add(observer) : running.delete(observer)))
  }

  const hostsIn = (open: ReadonlySet<StepPeriod>): readonly number[] =>
    numbered([...new Set(open.values().flatMap(({ step }) => ('host' in step ? [step.host] : [])))])
  const whole = hosts.map(() => 0)
  const facts: Fact[] = []
  for (const [fromMs, due] of [...changes].sort(([one], [other]) => one - other)) {
    for (const change of due) change()
    const [still, offline] = [hostsIn(stalls), new Set(hostsIn(disconnects))]
    const reaches = (from: number, to: number): boolean => !offline.has(from) && !barriers.separates(from, to)
    const linked = (one: number, other: number): boolean => reaches(one, other) && reaches(other, one)
    const relays = hosts.map((_, host) => running.has(host) && !still.includes(host))
    const sides = hasBarriers || offline.size > 0 ? sidesThrough(relays, linked) : whole
    const last = facts.at(-1)
    if (last?.sides.join() !== sides.join() || last.still.join() !== still.join()) facts.push({ fromMs, sides, still })
  }
  return facts
}

/**
 * Only a running member passes updates on, so a shared backend or a crashed bridge joins no sides. Such a host counts to the
 * first side that it reaches. A side has the number of its first host.
 */
function sidesThrough(relays: readonly boolean[], linked: (one: number, other: number) => boolean): readonly number[] {
  const anchors = relays.map((isRelay, host) =>
    isRelay ? host : relays.findIndex((isOther, other) => isOther && linked(host, other)),
  )
  return sidesOf(relays.length, (one, other) => {
    const areAlike = (relays[one] && relays[other]) || (anchors[one] === -1 && anchors[other] === -1)
    return areAlike ? linked(one, other) : anchors[one] === other || anchors[other] === one
  })
}
