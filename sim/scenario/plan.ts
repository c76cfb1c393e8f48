/** What all parts of the generator know about a scenario, and the times that they choose within it. */
import type { FaultKind } from '../kernel/faults.ts'
import type { Moment } from '../kernel/moments.ts'
import { Dice } from './dice.ts'

/** What all parts of the scenario generator share. */
export interface Plan {
  readonly seed: number
  readonly members: number
  /** Faults happen up to this time. */
  readonly lengthMs: number
  /** How many times slower the protocol is than with the `lan` profile: times are multiplied by it. */
  readonly scale: number
  /** The kinds that are not masked. */
  readonly kinds: ReadonlySet<FaultKind>
  /** Whether two processes may have one name. */
  readonly namesakes: boolean
  /** Those for which faults may wait. */
  readonly moments: readonly Moment[]
  /** Whether members belong to a service, which alone decides what they send. */
  readonly hasService: boolean
  /** Whether every network layout in `kinds` must occur, instead of being left to chance. */
  readonly forcesLayout?: boolean
  /** The hosts that have each network layout, if that is not left to chance. */
  readonly layout?: readonly { readonly kind: FaultKind; readonly host: string }[]
  /** There are no calls before this time. */
  readonly callsFromMs?: number
  /** Whether the kind `cut` stands for partitions alone. */
  readonly omitsOneWayCuts?: boolean
}

/** The chance that something happens at the very end, to members without a service: they have to agree after whatever comes last. */
const AT_THE_END = 0.2

/** The longest time between what belongs together, such as a crash and the restart, with `lan` settings. */
const LATER_MS = 30_000

/** The plan's scale for times that concern a service, whose timeouts do not shrink with a faster profile. */
export function serviceScale({ scale }: Plan): number {
  return Math.max(1, scale)
}

/** The longest delay between steps that race with each other, with `lan` settings. */
export const NEAR_MS = 3000

/** A scenario has a few busy times, and this share of its steps follows one of them by a log-uniform delay. */
const CLUSTERED = 0.4
const BUSY_TIMES = 3

export function momentIn(dice: Dice, { seed, lengthMs, scale, hasService }: Plan): number {
  // The busy times have their own stream, so that masking one kind of fault does not move the others.
  const atMs = dice.chance(CLUSTERED)
    ? new Dice(seed, 'busy time', dice.whole(1, BUSY_TIMES)).time(0, lengthMs) + dice.delay(1, NEAR_MS * scale)
    : dice.time(0, lengthMs)
  const inTimeMs = atMs > lengthMs ? dice.time(0, lengthMs) : atMs
  return dice.chance(AT_THE_END) && !hasService ? lengthMs : inTimeMs
}

/** The share of {@link later} moments whose delay is log-uniform, and so mostly too short for a removal. */
const SOON = 0.3

/** A moment after the given one, but not after the end. For a service it is no more likely to be the end than any other. */
export function later(dice: Dice, atMs: number, { lengthMs, scale, hasService }: Plan): number {
  const longestMs = Math.max(1, hasService ? Math.min(LATER_MS * scale, lengthMs - atMs) : LATER_MS * scale)
  const laterMs = Math.min(lengthMs, atMs + (dice.chance(SOON) ? dice.delay(1, longestMs) : dice.time(1, longestMs)))
  return dice.chance(AT_THE_END) && !hasService ? lengthMs : laterMs
}
