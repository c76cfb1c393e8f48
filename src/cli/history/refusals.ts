/** The processes that members are refusing now. They are on no list, so no removal shows them. */
import { escaped } from '../../input/characters.ts'
import { hostOf, NAME_TAKEN } from '../../cluster/history/evidence/codec.ts'
import type { IncidentCause } from '../../cluster/history/incident.ts'
import { byAge, groupedBy, isRefusal, isRemoval, type Observation } from '../survey/observation.ts'
import type { Survey } from '../survey/survey.ts'
import { duration, namesText } from '../text.ts'
import { hasFixedPort } from '../why/verdict.ts'

export interface Refused {
  readonly address: string
  /** The name that it asks for, or else that of the last member at its address. */
  readonly name: string | undefined
  readonly cause: IncidentCause
  /** Of its latest attempt. */
  readonly ageMs: number
  readonly refusedBy: readonly string[]
}

/** Covers a joiner's backoff, and the five minutes that Kubernetes waits before a restart. */
const RECENT_MS = 360_000

/** Anybody can cause refusals. */
const MOST_SHOWN = 5

/** Newest first, and one for each cause and host, since a joiner retries from other ports. Members' addresses are kept apart. */
export function refusedIn({ accounts, listed }: Survey): readonly Refused[] {
  const all = accounts.flatMap(({ observations }) => observations).sort(byAge)
  const formerAt = (address: string): string | undefined =>
    all.find((each) => isRemoval(each) && each.address === address)?.name
  const hasJoinedSince = ({ address, name, cause, ageMs }: Observation): boolean =>
    listed.some(
      (member) => member.address === address || (cause === NAME_TAKEN && member.name === name && member.upMs < ageMs),
    )
  const attempts = all.filter(
    (each) => (isRefusal(each) || each.cause === NAME_TAKEN) && each.ageMs <= RECENT_MS && !hasJoinedSince(each),
  )
  const keyOf = ({ cause, address = '' }: Observation): string =>
    `${cause} ${formerAt(address) !== undefined || hasFixedPort(address) ? address : hostOf(address)}`
  return groupedBy(attempts, keyOf).map((group) => {
    const [{ address = '', name, cause, ageMs }] = group
    const refusedBy = [...new Set(group.map(({ seenBy }) => seenBy))].sort()
    return { address, name: cause === NAME_TAKEN ? name : formerAt(address), cause, ageMs, refusedBy }
  })
}

/** A paragraph, or nothing. */
export function refusedLines(refused: readonly Refused[]): readonly string[] {
  if (refused.length === 0) return []
  const mayBeCommand = ({ address, name }: Refused): boolean => name === undefined && !hasFixedPort(address)
  const shown = refused
    .toSorted((one, other) => Number(mayBeCommand(one)) - Number(mayBeCommand(other)))
    .slice(0, MOST_SHOWN)
  const rows = shown.map((each) => {
    const { address, name, cause, ageMs, refusedBy } = each
    const who =
      name === undefined ? address : `${address}, ${cause === NAME_TAKEN ? 'as' : 'the last address of'} ${name},`
    return `  ${who} was refused by ${namesText(refusedBy)} ${duration(ageMs)} ago (${cause})${mayBeCommand(each) ? '; it may be a rollcall command' : ''}`
  })
  return [
    'Some processes cannot join. `rollcall why ADDRESS SEED` has the remedy.',
    ...rows.map(escaped),
    ...(refused.length > shown.length ? [`  and ${refused.length - shown.length} more; --json has all`] : []),
  ]
}
