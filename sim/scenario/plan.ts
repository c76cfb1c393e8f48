/** What all parts of the generator know about a scenario, and the times that they choose within it. */
import type { FaultKind } from '../kernel/faults.ts'
import type { Moment } from '../kernel/moments.ts'
import type { Dice } from './dice.ts'

/** What all parts of a draw share. */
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
  /** Whether members belong to a service, which alone says what they tell others. */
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

export function momentIn(dice: Dice, { lengthMs, scale, hasService }: Plan): number {
  const atMs = dice.round(0, lengthMs, 100 * scale)
  return dice.chance(AT_THE_END) && !hasService ? lengthMs : atMs
}

/** A moment after the given one, but not after the end. For a service it is no more likely to be the end than any other. */
export function later(dice: Dice, atMs: number, { lengthMs, scale, hasService }: Plan): number {
  const longestMs = hasService ? Math.min(LATER_MS * scale, lengthMs - atMs) : LATER_MS * scale
  const laterMs = Math.min(lengthMs, atMs + dice.round(100 * scale, longestMs, 100 * scale))
  return dice.chance(AT_THE_END) && !hasService ? lengthMs : laterMs
}
