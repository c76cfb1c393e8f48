/** Whether two saved results come from the same command line, which releases may store differently. */
import { isDeepStrictEqual } from 'node:util'
import { HARSH_FAULTS, HARSH_SHAPE_FAULTS, listsSet, type SearchFault } from '../scenario/constraints.ts'
import type { SavedResult } from './saved-results.ts'

type Flags = NonNullable<SavedResult['flags']>

/** What `harsh` has gained since it first appeared. */
const GAINED: readonly SearchFault[] = HARSH_FAULTS.filter((kind) => !HARSH_SHAPE_FAULTS.includes(kind))

/** Results of 0.1 and 0.2 do not record their flags. */
export function isAlike(one: SavedResult, other: SavedResult): boolean {
  if (one.subject !== other.subject) return false
  if (one.flags === undefined || other.flags === undefined) return true
  const isSameRelease = one.version === other.version
  return isDeepStrictEqual(
    comparable(one.flags, other.flags, isSameRelease),
    comparable(other.flags, one.flags, isSameRelease),
  )
}

/** For results that are alike. */
export function hasGrownPreset({ flags: one }: SavedResult, { flags: other }: SavedResult): boolean {
  return one !== undefined && other !== undefined && one.worlds.kinds?.length !== other.worlds.kinds?.length
}

function comparable({ worlds, ...flags }: Flags, { worlds: other }: Flags, isSameRelease: boolean): object {
  // `kinds` has the faults that were used. Another release may store a limit that this one lacks.
  const constraints = Object.entries(worlds.constraints ?? {}).filter(
    ([name]) => name !== 'faults' && (isSameRelease || Object.hasOwn(other.constraints ?? {}, name)),
  )
  return {
    ...flags,
    ...worlds,
    // Results before 0.5 do not record it.
    generator: worlds.generator ?? other.generator,
    kinds: isSameRelease ? worlds.kinds : worlds.kinds && withoutGained(worlds.kinds),
    constraints: Object.fromEntries(constraints),
  }
}

function withoutGained(kinds: readonly SearchFault[]): readonly SearchFault[] {
  return listsSet(kinds, HARSH_SHAPE_FAULTS) ? kinds.filter((kind) => !GAINED.includes(kind)) : kinds
}
