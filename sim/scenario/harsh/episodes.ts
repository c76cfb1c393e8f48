/**
 * Faults that land while a service reacts to another fault. In each episode one member goes away and returns. Both changes
 * start work, such as a handover, a state transfer or a recovery from disk. A second fault and some calls follow each change
 * by a log-uniform delay, or right after the first things that a host does about it. When peers notice a change cannot be
 * known in advance, so those steps wait for the `leave` or `join` event.
 */
import { Dice } from '../dice.ts'
import type { TargetedPlan } from '../outages.ts'
import { NEAR_MS, serviceScale } from '../plan.ts'
import { endMs, firstHosts, type Step, type Trigger } from '../scenario.ts'
import {
  allHosts,
  calls,
  type Cast,
  isStop,
  REACTION_MS,
  someAims,
  type Stop,
  transient,
  type Transient,
} from './steps.ts'

/** Programs get fewer, since each restart loads their modules again. */
const MAX_EPISODES = 8
const MAX_PROGRAM_EPISODES = 4
/** The share of episodes that last until the failure detector removes the member. The others take a tenth of that time. */
const UNTIL_REMOVAL = 0.2
/** How a member goes away in either case, and what may follow. Repeated by weight. */
const LONG_CAUSES = ['crash', 'vanish', 'partition', 'partition', 'pause'] as const
const BRIEF_CAUSES = ['crash', 'vanish', 'vanish', 'leave', 'leave'] as const
const STOPS = ['crash', 'vanish', 'leave', 'leave'] as const
const STALLS = ['pause', 'partition', 'cut', 'hold', 'reset'] as const
/** The share of changes that a second fault follows. The others meet calls alone. */
const STRUCK = 0.7
/** The share of second faults after a return that hit the returning member. */
const SAME_HOST = 0.65
/** The share of second faults that wait for a moment of their host. */
const AIMED = 0.4
/** The share of scenarios that end by stopping a member for good, since its return may repair the damage. */
const FINAL_STOP = 0.8

/** A member goes away or returns. */
interface Change {
  readonly atMs: number
  readonly subject: string
  /** The hosts that a second fault may hit. */
  readonly victims: readonly string[]
  /** How peers notice it. Undefined if steps follow the change itself. */
  readonly noticed: Omit<Trigger, 'delayMs'> | undefined
}

/** As many as fit the length that was asked for, which may be none. */
export function drawEpisodes(plan: TargetedPlan, cast: Cast): readonly Step[] {
  const dice = new Dice(plan.seed, 'episodes')
  const episodes = new Episodes(dice, plan, cast)
  const steps: Step[] = []
  for (let left = dice.whole(1, cast.runsPrograms ? MAX_PROGRAM_EPISODES : MAX_EPISODES); left > 0; left--) {
    const fromMs = Math.max(Math.ceil(NEAR_MS * plan.scale), endMs({ steps }))
    const next = episodes.draw(fromMs, left === 1 && plan.members > 1 && dice.chance(FINAL_STOP))
    if (endMs({ steps: next }) <= plan.latestStartMs) steps.push(...next)
  }
  return steps
}

class Episodes {
  readonly #dice: Dice
  readonly #plan: TargetedPlan
  readonly #cast: Cast
  readonly #hosts: readonly string[]
  readonly #reactionMs: number

  constructor(dice: Dice, plan: TargetedPlan, cast: Cast) {
    this.#dice = dice
    this.#plan = plan
    this.#cast = cast
    this.#hosts = allHosts(plan, cast)
    this.#reactionMs = Math.ceil(REACTION_MS * serviceScale(plan))
  }

  /** A step that waits is listed before the one that brings its event about. */
  draw(fromMs: number, endsWithStop: boolean): readonly Step[] {
    const [dice, plan, reactionMs] = [this.#dice, this.#plan, this.#reactionMs]
    // The first host is the seed that must run in the end.
    const subject = dice.one(firstHosts(plan).slice(endsWithStop ? 1 : 0))
    const others = this.#hosts.filter((host) => host !== subject)
    const isLong = plan.members > 1 && dice.chance(UNTIL_REMOVAL)
    const cause = dice.one(isLong ? LONG_CAUSES : BRIEF_CAUSES)
    const atMs = fromMs + dice.time(2 * reactionMs, 3 * reactionMs)

    const removal = { event: 'leave', withinMs: isLong ? plan.removalMs : reactionMs }
    const isNoticed = isLong || (cause === 'leave' && dice.chance(0.5))
    const departure = { atMs, subject, victims: this.#hosts, noticed: isNoticed ? removal : undefined }
    // Peers do not react to a brief crash before the restart.
    const meanwhile = isLong || cause === 'leave' ? this.#reaction(departure) : []
    const backMs =
      Math.max(atMs + (isLong ? plan.removalMs : 0), endMs({ steps: meanwhile })) + dice.delay(10, reactionMs)

    const rejoin = { event: 'join', withinMs: isStop(cause) ? reactionMs : 10 * reactionMs }
    const arrival = {
      atMs: backMs,
      subject,
      victims: others.length === 0 || dice.chance(SAME_HOST) ? [subject] : others,
      noticed: !isStop(cause) || dice.chance(0.5) ? rejoin : undefined,
    }
    const afterwards = this.#reaction(arrival, endsWithStop)
    const outage: readonly Step[] = isStop(cause)
      ? [...this.#interruption(cause, subject, atMs), { atMs: backMs, do: 'restart', host: subject }]
      : transient(dice, cause, { host: subject, atMs, forMs: backMs - atMs }, this.#hosts)
    return [...this.#calls(dice.time(fromMs, atMs)), ...meanwhile, ...afterwards, ...outage]
  }

  /** Stops a host in the middle of its work, which leaves it something to recover from. */
  #interruption(stop: Stop, host: string, atMs: number): readonly Step[] {
    const withinMs = this.#dice.delay(1, this.#reactionMs)
    const aims = stop === 'leave' ? [] : someAims(this.#dice, this.#plan, withinMs)
    return [
      ...aims.map((after) => ({ atMs: atMs - withinMs, do: stop, host, after })),
      ...this.#calls(atMs - withinMs, [host, host]),
      { atMs, do: stop, host },
    ]
  }

  #reaction(change: Change, endsWithStop: boolean = false): readonly Step[] {
    const dice = this.#dice
    const load = dice
      .delays(dice.whole(0, 3), 1, this.#reactionMs)
      .flatMap((ms) => this.#calls(ms, dice.chance(0.3) ? [change.subject] : undefined))
    const faults = endsWithStop || dice.chance(STRUCK) ? this.#secondFault(change, endsWithStop) : []
    return [...faults, ...following(change, load)]
  }

  #secondFault(change: Change, isFinal: boolean): readonly Step[] {
    const dice = this.#dice
    const host = dice.one(change.victims)
    const backend = this.#cast.backends.find(({ name }) => name === host)
    const ofMember: readonly (Stop | Transient)[] = isFinal ? STOPS : [...STOPS, 'restart', 'restart', ...STALLS]
    const fault = dice.one(backend === undefined ? ofMember : STALLS)
    const atMs = dice.delay(1, this.#reactionMs)
    const forMs = dice.delay(this.#reactionMs / 5, 8 * this.#reactionMs)
    const timed: readonly Step[] = isStop(fault)
      ? [{ atMs, do: fault, host }]
      : transient(dice, fault, { host, atMs, forMs }, this.#hosts)
    const steps = following(
      change,
      timed.flatMap((step) => this.#sometimesAimed(step)),
    )
    if (!isStop(fault) || isFinal) return steps
    return [...steps, { atMs: endMs({ steps }) + dice.delay(10, this.#reactionMs), do: 'restart', host }]
  }

  #sometimesAimed(step: Step): readonly Step[] {
    const isAimed = 'host' in step && step.do !== 'leave' && this.#dice.chance(AIMED)
    const aims = isAimed ? someAims(this.#dice, this.#plan, this.#reactionMs) : []
    return aims.length === 0 ? [step] : aims.map((after) => ({ ...step, atMs: 0, after }))
  }

  #calls(atMs: number, hosts?: readonly string[]): readonly Step[] {
    return calls(this.#dice, this.#plan, this.#cast, atMs, hosts)
  }
}

/** Anchors steps whose times count from a change. */
function following({ atMs, noticed }: Change, steps: readonly Step[]): readonly Step[] {
  return steps.map((step) =>
    noticed === undefined
      ? { ...step, atMs: atMs + step.atMs }
      : { ...step, atMs, upon: { ...noticed, delayMs: step.atMs } },
  )
}
