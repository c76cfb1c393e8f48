/** Combines the members' accounts into what happened, and why. A pure function of the survey. */
import { hostOf, REFUTED } from '../../layers/evidence/codec.ts'
import { type IncidentCause, OWN_CAUSES, REFUSAL_CAUSES } from '../../layers/history/incident.ts'
import type { Account, Observation } from './account.ts'
import { isAbout, type Subject } from './subject.ts'
import type { Survey } from './survey.ts'

/** A fault that could have left the evidence. */
export type Explanation =
  | 'left'
  | 'exited'
  | 'killed'
  | 'restarted'
  | 'hung'
  | 'busy'
  | 'frozen'
  | 'waiting'
  | 'machine-lost'
  | 'dropped'
  | 'rejected'
  | 'slow'
  | 'peers-gone'
  | 'witness'
  | 'wrong-key'
  | 'wrong-cluster'
  | 'not-allowed'
  | 'replies-dropped'
  | 'gave-up'
  | 'never-arrived'
  | 'never-sent'

/** One event, as one or more members saw it. */
export interface Finding {
  /** `own`: a stall or isolation without a removal. `handshake`: an unfinished join. `suspicions`: all refuted in time. */
  readonly kind: 'removal' | 'own' | 'refusal' | 'handshake' | 'suspicions'
  readonly name: string
  readonly ageMs: number
  readonly cause: IncidentCause
  /** The likeliest first. A single one is certain. Empty for a cause that this release does not know. */
  readonly fits: readonly Explanation[]
  readonly byPeers: readonly Observation[]
  /** The member's own incidents that explain it. */
  readonly byItself: readonly Observation[]
  readonly returned?: Observation['returned']
}

export interface SickAccuser {
  readonly name: string
  readonly raised: number
  readonly total: number
}

export interface Verdict {
  /** Of the latest removal or refusal, or else of the latest stall or isolation. */
  readonly cause: IncidentCause | null
  /** What fits that finding, or the lack of any trace of the subject. */
  readonly fits: readonly Explanation[]
  /** Newest first. */
  readonly findings: readonly Finding[]
  /** No member that was asked lists the subject, or has any evidence of it. */
  readonly isUnknown: boolean
  readonly sickAccuser: SickAccuser | undefined
}

/** Members learn of one removal at about the same time. */
const GOSSIP_MS = 2000

/** How long a peer is taken to have been silent if the evidence does not say. */
const SILENCE_MS = 1000

/** A frozen process uses no CPU. A busy one uses more than this share of a core, even on an overloaded machine. */
const BUSY_SHARE = 0.03

/** Fewer false accusations than this may be chance. */
const LEAST_ACCUSATIONS = 3

/** If witnesses differ, the one with the most specific evidence is right. */
const BY_SPECIFICITY: readonly IncidentCause[] = ['left', 'exited', 'hung', 'port-closed', 'replaced', 'no-reply']

export function verdict(subject: Subject, survey: Survey): Verdict {
  const observations = survey.accounts.flatMap((account) => account.observations)
  const about = observations.filter((observation) => isAbout(subject, observation))
  const removals = groupRemovals(about.filter(isRemoval)).map((group) => explainRemoval(group, survey))
  const explaining = new Set(removals.flatMap(({ byItself }) => byItself))
  const own = survey.accounts
    .filter((account) => isAbout(subject, account))
    .flatMap((account) => account.observations.filter((each) => isOwn(each) && !explaining.has(each)))
  const addresses = new Set(about.map(({ address }) => address))
  const refusals = observations.filter((each) => isRefusal(each) && addresses.has(each.address))
  const handshakes = about.filter(
    ({ cause, name }) => cause === 'handshake' && !survey.listed.some((member) => member.name === name),
  )
  const incidents = [...removals, ...own.map(ownFinding), ...joinFindings([...refusals, ...handshakes])].sort(byAge)
  const refuted = mostSeen(survey.accounts, (each) => isRefuted(each) && isAbout(subject, each))
  const findings = incidents.length > 0 ? incidents : suspicionFindings(refuted, about)
  const main = findings.find(({ kind }) => kind === 'removal' || kind === 'refusal') ?? findings[0]
  const isKnown = [...survey.listed, ...survey.failed].some((member) => isAbout(subject, member))
  const isUnknown = main === undefined && !isKnown
  return {
    cause: main !== undefined && isIncident(main) ? main.cause : null,
    fits: main?.fits ?? (isUnknown ? ['never-arrived', 'never-sent'] : []),
    findings,
    isUnknown,
    sickAccuser: sickAccuser(survey.accounts),
  }
}

/** Whether `history()` has entries for it. */
export function isIncident({ kind }: Finding): boolean {
  return kind !== 'handshake' && kind !== 'suspicions'
}

/** Only a removal names an instance. That also holds for the causes of later releases. */
export function isRemoval({ instance }: Observation): boolean {
  return instance !== undefined
}

function isOwn({ cause }: Observation): boolean {
  return OWN_CAUSES.some((own) => own === cause)
}

function isRefusal({ cause }: Observation): boolean {
  return REFUSAL_CAUSES.some((refusal) => refusal === cause)
}

function isRefuted({ cause }: Observation): boolean {
  return cause === REFUTED.silent || cause === REFUTED.closed
}

function byAge(one: { readonly ageMs: number }, other: { readonly ageMs: number }): number {
  return one.ageMs - other.ageMs
}

/** Several members' observations of one removal, the earliest first. */
type Removal = readonly [Observation, ...Observation[]]

function groupRemovals(observations: readonly Observation[]): readonly Removal[] {
  const groups: [Observation, ...Observation[]][] = []
  for (const observation of observations.toSorted(byAge).reverse()) {
    const group = groups.findLast(([first]) => first.instance === observation.instance)
    if (group !== undefined && belongsTo(group, observation)) group.push(observation)
    else groups.push([observation])
  }
  return groups
}

function belongsTo(group: Removal, { seenBy, ageMs }: Observation): boolean {
  if (group.some((each) => each.seenBy === seenBy)) return false
  const [first] = group
  return first.returned === undefined || first.ageMs - ageMs <= first.returned.afterMs + GOSSIP_MS
}

function explainRemoval(group: Removal, survey: Survey): Finding {
  const [first] = group
  const seen = BY_SPECIFICITY.find((cause) => group.some((each) => each.cause === cause)) ?? first.cause
  const returned = group.find((each) => each.returned !== undefined)?.returned
  const account = survey.accounts.find(({ name }) => name === first.name)
  const byItself = account === undefined ? [] : ownExplanation(account, first, seen)
  const finding = { kind: 'removal', name: first.name, ageMs: first.ageMs, byPeers: group, byItself, returned } as const
  const [own] = byItself
  if (own?.cause === 'stalled') {
    return seen === 'hung'
      ? { ...finding, cause: seen, fits: ['hung'] }
      : { ...finding, cause: own.cause, fits: stallFits(byItself) }
  }
  if (own !== undefined) return { ...finding, cause: own.cause, fits: [seen === 'no-reply' ? 'dropped' : 'rejected'] }
  return { ...finding, cause: seen, fits: peerFits(seen, aftermath(group, account, survey)) }
}

/** A stall leaves the port open, and a member that announced its end was not cut off. */
function ownExplanation(account: Account, removal: Observation, seen: IncidentCause): readonly Observation[] {
  const stalls = seen === 'no-reply' || seen === 'hung' ? stallsBefore(account, removal) : []
  if (stalls.length > 0) return stalls
  return seen === 'no-reply' || seen === 'port-closed' ? isolationsAround(account, removal) : []
}

/** The stalls that take up most of the silence that led to a removal. */
function stallsBefore({ observations }: Account, removal: Observation): readonly Observation[] {
  const silenceMs = Math.max(removal.forMs ?? 0, SILENCE_MS)
  const overlapMs = ({ ageMs, forMs = 0 }: Observation): number =>
    Math.min(ageMs + forMs, removal.ageMs + silenceMs) - Math.max(ageMs, removal.ageMs)
  const stalls = observations.filter((each) => each.cause === 'stalled' && overlapMs(each) > 0)
  const lastsUntilRemoval = stalls.some((each) => each.ageMs <= removal.ageMs)
  return lastsUntilRemoval || sum(stalls.map(overlapMs)) >= silenceMs / 2 ? stalls : []
}

function isolationsAround({ observations }: Account, removal: Observation): readonly Observation[] {
  return observations.filter(
    ({ cause, ageMs, forMs = 0 }) =>
      cause === 'cut-off' && ageMs + forMs >= removal.ageMs - GOSSIP_MS && ageMs <= removal.ageMs + GOSSIP_MS,
  )
}

/** What is known of the removed process since. */
interface Aftermath {
  readonly process: 'survived' | 'ended' | 'unknown'
  /** Its port is closed now. */
  readonly isVacant: boolean
  /** It has given its own account, which has no stall for that time. */
  readonly deniesStall: boolean
  /** Every member that removed it was cut off at the time. */
  readonly hasCutOffWitnesses: boolean
}

function aftermath(group: Removal, account: Account | undefined, { accounts, vacant }: Survey): Aftermath {
  const [{ instance, address = '' }] = group
  const isSameProcess = account?.instance === instance
  const survived = isSameProcess || group.some(({ returned }) => returned?.isSameProcess)
  const hasSuccessor = account !== undefined || group.some(({ returned }) => returned !== undefined)
  return {
    process: survived ? 'survived' : hasSuccessor ? 'ended' : 'unknown',
    isVacant: vacant.includes(address),
    deniesStall: isSameProcess,
    hasCutOffWitnesses: group.every((removal) =>
      accounts.some((witness) => witness.name === removal.seenBy && isolationsAround(witness, removal).length > 0),
    ),
  }
}

function peerFits(
  seen: IncidentCause,
  { process, isVacant, deniesStall, hasCutOffWitnesses }: Aftermath,
): readonly Explanation[] {
  switch (seen) {
    case 'left':
      return ['left']
    case 'exited':
      return ['exited']
    case 'hung':
      return ['hung']
    case 'replaced':
      return ['restarted']
    case 'port-closed':
      return process === 'unknown' ? ['killed', 'rejected'] : [process === 'ended' ? 'killed' : 'rejected']
    case 'no-reply':
      // A firewall's ICMP errors may be lost or rate-limited.
      if (deniesStall) return hasCutOffWitnesses ? ['witness', 'dropped', 'rejected'] : ['dropped', 'rejected']
      if (process === 'survived') return ['frozen', 'busy', 'dropped']
      if (process === 'ended') return ['machine-lost', 'killed', 'frozen', 'busy', 'dropped']
      return isVacant ? ['killed', 'rejected', 'frozen', 'busy'] : ['machine-lost', 'frozen', 'busy', 'dropped']
    default:
      return []
  }
}

function stallFits(stalls: readonly Observation[]): readonly Explanation[] {
  const { forMs, cpuMs } = stallTotals(stalls)
  if (cpuMs === undefined) return ['busy', 'frozen']
  return cpuMs >= BUSY_SHARE * forMs ? ['busy'] : ['frozen', 'waiting']
}

export function stallTotals(stalls: readonly Observation[]): {
  readonly forMs: number
  readonly cpuMs: number | undefined
} {
  const isMeasured = stalls.every(({ cpuMs }) => cpuMs !== undefined)
  return {
    forMs: sum(stalls.map(({ forMs = 0 }) => forMs)),
    cpuMs: isMeasured ? sum(stalls.map(({ cpuMs = 0 }) => cpuMs)) : undefined,
  }
}

function ownFinding(observation: Observation): Finding {
  const { name, ageMs, cause } = observation
  const fits: readonly Explanation[] = cause === 'stalled' ? stallFits([observation]) : ['dropped', 'peers-gone']
  return { kind: 'own', name, ageMs, cause, fits, byPeers: [], byItself: [observation] }
}

/** A process that refutes a report of its closed port is behind a firewall that rejects. */
function suspicionFindings(refuted: readonly Observation[], all: readonly Observation[]): readonly Finding[] {
  const byPeers = refuted.toSorted(byAge)
  const [latest] = byPeers
  const wasRejected = all.some(({ cause }) => cause === REFUTED.closed)
  if (latest === undefined || (!wasRejected && byPeers.length < LEAST_ACCUSATIONS)) return []
  const { name, ageMs, cause } = latest
  const fits: readonly Explanation[] = wasRejected ? ['rejected'] : ['dropped', 'slow']
  return [{ kind: 'suspicions', name, ageMs, cause, fits, byPeers, byItself: [] }]
}

/** One finding for each cause and sender. A joiner retries from other ports, so a refused sender is a host. */
function joinFindings(observations: readonly Observation[]): readonly Finding[] {
  const groups = new Map<string, [Observation, ...Observation[]]>()
  for (const each of observations.toSorted(byAge)) {
    const key = `${each.cause} ${isRefusal(each) ? hostOf(each.name) : each.name}`
    if (groups.get(key)?.push(each) === undefined) groups.set(key, [each])
  }
  return [...groups.values()].map((byPeers) => {
    const [{ name, ageMs, cause }] = byPeers
    const refusal = REFUSAL_CAUSES.find((each) => each === cause)
    const kind = refusal === undefined ? 'handshake' : 'refusal'
    const fits: readonly Explanation[] = refusal === undefined ? ['replies-dropped', 'gave-up'] : [refusal]
    return { kind, name, ageMs, cause, fits, byPeers, byItself: [] }
  })
}

/** The matching observations of the member that has the most. The others have mostly seen the same events. */
function mostSeen(
  accounts: readonly Account[],
  matches: (observation: Observation) => boolean,
): readonly Observation[] {
  return accounts
    .map(({ observations }) => observations.filter(matches))
    .reduce((most, each) => (each.length > most.length ? each : most), [])
}

/** Accusations of a single member say nothing of the accuser, because that member may be the sick one. */
function sickAccuser(accounts: readonly Account[]): SickAccuser | undefined {
  const refuted = mostSeen(accounts, ({ cause }) => cause === REFUTED.silent)
  for (const name of new Set(refuted.flatMap(({ accusers }) => accusers.slice(0, 1)))) {
    const raised = refuted.filter(({ accusers }) => accusers[0] === name)
    const accused = new Set(raised.map((each) => each.name))
    if (raised.length >= LEAST_ACCUSATIONS && 2 * raised.length > refuted.length && accused.size > 1) {
      return { name, raised: raised.length, total: refuted.length }
    }
  }
  return undefined
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0)
}
