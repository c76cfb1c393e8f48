/** Merges the witnesses' reports of each removal, and adds what the removed member recorded at that time. */
import type { IncidentCause } from '../../cluster/history/incident.ts'
import { HISTORY_LIMITS } from '../../cluster/history/log.ts'
import {
  type Account,
  byAge,
  GOSSIP_MS,
  groupedBy,
  isRemoval,
  type NonEmpty,
  type Observation,
  TOGETHER_MS,
} from '../survey/observation.ts'
import { areApart } from '../survey/sides.ts'
import type { Survey } from '../survey/survey.ts'

/** The facts of one removal. */
export interface Departure {
  readonly name: string
  readonly address: string | undefined
  readonly ageMs: number
  /** The cause as peers saw it. */
  readonly seen: IncidentCause
  /** The earliest first. */
  readonly byPeers: NonEmpty<Observation>
  readonly returned: Observation['returned']
  /** `ended`: another process has had its name or address since. */
  readonly process: 'survived' | 'ended' | 'unknown'
  /** Another instance has answered at its address since. */
  readonly isAddressReused: boolean
  /** Whether its own history has a stall that explains the silence. `partly`: only shorter ones. */
  readonly stalled: 'yes' | 'partly' | 'no' | 'unknown'
  readonly stalls: readonly Observation[]
  readonly isolations: readonly Observation[]
}

type Sighting = Observation | Survey['listed'][number]

/** If witnesses differ, the one with the most specific evidence is right. */
const BY_SPECIFICITY: readonly IncidentCause[] = ['left', 'exited', 'hung', 'port-closed', 'replaced', 'no-reply']

/** How long a peer is taken to have been silent at least. A witness may have heard of the suspicion late, or never. */
const SILENCE_MS = 3000

/** A stall is measured from the first timer that it delays, so it can seem shorter than the silence that it caused. */
const STALLED_SHARE = 0.7

/** Newest first. */
export function departuresOf(survey: Survey): readonly Departure[] {
  const removals = survey.accounts.flatMap(({ observations }) => observations.filter(isRemoval))
  const groups = groupedBy(removals.sort(byAge).reverse(), ({ instance }) => instance).flatMap(separate)
  const firsts = groups.map(([first]) => first)
  return groups.map((group) => departureOf(group, firsts, survey)).sort(byAge)
}

/** The age of its return, or 0. */
export function endOf({ ageMs, returned }: Pick<Departure, 'ageMs' | 'returned'>): number {
  return returned === undefined ? 0 : Math.max(0, ageMs - returned.afterMs)
}

/** Whether something of that age happened during the absence, or during the silence before it. */
export function isDuring(departure: Departure, ageMs: number): boolean {
  return ageMs <= departure.ageMs + TOGETHER_MS && ageMs >= endOf(departure) - GOSSIP_MS
}

export function isolationsAround(account: Account | undefined, removal: Observation): readonly Observation[] {
  return (account?.observations ?? []).filter(
    ({ cause, ageMs, forMs = 0 }) =>
      cause === 'cut-off' && ageMs + forMs >= removal.ageMs - GOSSIP_MS && ageMs <= removal.ageMs + GOSSIP_MS,
  )
}

/** One instance can be removed many times. The observations come oldest first. */
function separate(observations: readonly Observation[]): readonly NonEmpty<Observation>[] {
  const groups: [Observation, ...Observation[]][] = []
  for (const observation of observations) {
    const group = groups.at(-1)
    if (group !== undefined && belongsTo(group, observation)) group.push(observation)
    else groups.push([observation])
  }
  return groups
}

function belongsTo(group: NonEmpty<Observation>, { seenBy, ageMs, cause }: Observation): boolean {
  if (group.some((each) => each.seenBy === seenBy)) return false
  const [first] = group
  const laterMs = first.ageMs - ageMs
  // One side of a partition has lost it, and the other sees it end.
  if (first.cause === 'no-reply' && cause !== 'no-reply' && laterMs > TOGETHER_MS) return false
  return first.returned?.isSameProcess !== true || laterMs <= first.returned.afterMs + GOSSIP_MS
}

function departureOf(byPeers: NonEmpty<Observation>, all: readonly Observation[], survey: Survey): Departure {
  const [first] = byPeers
  const { name, address, ageMs } = first
  const seen = BY_SPECIFICITY.find((cause) => byPeers.some((each) => each.cause === cause)) ?? first.cause
  const returned = byPeers.find((each) => each.returned !== undefined)?.returned
  const account = survey.accounts.find((each) => each.name === name)
  const successors = successorsOf(first, all, survey)
  const isAddressReused = address !== undefined && successors.some((each) => each.address === address)
  const process = hasSurvived(byPeers, survey)
    ? 'survived'
    : returned !== undefined || successors.length > 0
      ? 'ended'
      : 'unknown'
  // A member that announced its end was not cut off.
  const isolations = seen === 'no-reply' || seen === 'port-closed' ? isolationsAround(account, first) : []
  const stalls = stallsBefore(account, first, seen)
  return { name, address, ageMs, seen, byPeers, returned, process, isAddressReused, isolations, ...stalls }
}

function hasSurvived(byPeers: NonEmpty<Observation>, { accounts, listed, sides = [] }: Survey): boolean {
  const [{ name, instance }] = byPeers
  if (byPeers.some(({ returned }) => returned?.isSameProcess)) return true
  const isElsewhere = byPeers.every(({ seenBy }) => areApart(sides, name, seenBy))
  return (isElsewhere ? listed : accounts).some((member) => member.instance === instance)
}

/** Later instances with the same name or address, also if no witness has reported their return. */
function successorsOf(removal: Observation, all: readonly Observation[], { listed }: Survey): readonly Sighting[] {
  const follows = ({ name, address, instance }: Sighting): boolean =>
    instance !== removal.instance && (name === removal.name || (address !== undefined && address === removal.address))
  return [...listed, ...all.filter((other) => other.ageMs < removal.ageMs)].filter(follows)
}

function stallsBefore(
  account: Account | undefined,
  removal: Observation,
  seen: IncidentCause,
): Pick<Departure, 'stalled' | 'stalls'> {
  // A stall leaves the port open.
  if (seen !== 'no-reply' && seen !== 'hung') return { stalled: 'no', stalls: [] }
  if (account === undefined) return { stalled: 'unknown', stalls: [] }
  const silenceMs = Math.max(removal.forMs ?? 0, SILENCE_MS)
  const overlapMs = ({ ageMs, forMs = 0 }: Observation): number =>
    Math.min(ageMs + forMs, removal.ageMs + silenceMs) - Math.max(ageMs, removal.ageMs)
  const all = account.observations.filter(({ cause }) => cause === 'stalled')
  const stalls = all.filter((each) => overlapMs(each) > 0)
  const long = stalls.filter(({ forMs = 0 }) => seen === 'hung' || forMs >= STALLED_SHARE * silenceMs)
  if (long.length > 0) return { stalled: 'yes', stalls: long }
  const stalledMs = stalls.reduce((sum, each) => sum + overlapMs(each), 0)
  if (stalledMs >= (removal.forMs || SILENCE_MS) / 2) return { stalled: 'partly', stalls }
  const mayBeEvicted = all.length >= HISTORY_LIMITS.stalls && all.some(({ ageMs }) => ageMs < removal.ageMs)
  const mayBeMissing = mayBeEvicted || account.instance !== removal.instance || account.remembersMs < removal.ageMs
  return { stalled: mayBeMissing ? 'unknown' : 'no', stalls: [] }
}
