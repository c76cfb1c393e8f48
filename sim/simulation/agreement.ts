/**
 * Whether every running host sees exactly the running hosts, all alive, each in its present life and with its present address
 * and metadata; and if not, who lacks whom. A host that only observes must see the others so too, and is on nobody's list. Of two
 * that run under one name, only the one that started first must be seen, and the other sees itself.
 *
 * This is tested after every event, so a difference must be found fast. The pair of hosts that differed last is compared first;
 * only if it agrees does the search go on, from the same observer and the same subject. It skips an observer that was right, until its
 * list or one of the subjects changes.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Member } from '../../src/cluster/view/member.ts'

/** What is needed of a simulated host to compare views. */
export interface HostView {
  readonly name: string
  /** Its process is up, and neither leaving nor closed. */
  readonly running: boolean
  /** It only observes: it sees the others without being a member. */
  readonly observes: boolean
  /** In a word, its state when it is not running. */
  readonly condition: string
  readonly cluster: {
    readonly self: Member
    readonly size: number
    member(name: string): Member | undefined
    members(): readonly Member[]
  }
}

/** Whether an observer may hold this of the subject, although the subject has other metadata by now. */
export type MetadataTest = (subject: HostView, held: Member) => boolean

/** Whether all views agree, and if not, why. */
export type Views = Pick<Agreement, 'holds' | 'why'>

const LINES_AT_MOST = 10
const NAMES_AT_MOST = 5

export class Agreement {
  readonly #hosts: readonly HostView[]
  readonly #isRecent: MetadataTest
  /** The indices of the observer and the subject of the last difference. */
  #observer = 0
  #subject = 0
  /** The hosts as they were at the last search, and how many names their members had. */
  #subjects: readonly { readonly host: HostView; readonly running: boolean; readonly self: Member }[] = []
  #memberCount = 0
  /** By index of the observer: its list when it was right about all those subjects. */
  #verified: (readonly Member[] | undefined)[] = []
  /** A wait ends at the first agreement, so only later tests are worth the time and memory of those lists. */
  #hasHeld = false

  /** `hosts` is kept, not copied: its owner changes it. Without `isRecent`, only the present metadata will do. */
  constructor(hosts: readonly HostView[], isRecent: MetadataTest = () => false) {
    this.#hosts = hosts
    this.#isRecent = isRecent
  }

  holds(): boolean {
    const count = this.#hosts.length
    const last = this.#hosts[this.#observer]
    if (last?.running === true && (last.cluster.size > count || this.#differs(last, this.#subject))) return false
    this.#refreshSubjects()
    for (let step = 0; step < count; step++) {
      const index = (this.#observer + step) % count
      const observer = this.#hosts[index] as HostView
      // An observer that sees every running member, and only as many members as run, sees nobody else.
      if (!observer.running || (this.#isRight(observer, index) && observer.cluster.size === this.#memberCount)) continue
      this.#observer = index
      return false
    }
    this.#hasHeld = true
    return true
  }

  /** One line for each of the first few observers that differ. */
  why(): string {
    const running = this.#hosts.filter((host) => host.running)
    const lines = running.map((observer) => describe(observer, this.#hosts, this.#isRecent)).filter((line) => line !== undefined)
    if (lines.length === 0) return `all ${running.length} running hosts see exactly one another`
    const shown = lines.slice(0, LINES_AT_MOST - 1)
    if (lines.length > shown.length) shown.push(`and ${lines.length - shown.length} more hosts with other views`)
    return shown.join('\n')
  }

  #refreshSubjects(): void {
    const hosts = this.#hosts
    const isCurrent = hosts.length === this.#subjects.length
      && this.#subjects.every(({ host, running, self }, index) => host === hosts[index] && host.running === running && host.cluster.self === self)
    if (isCurrent) return
    this.#subjects = hosts.map((host) => ({ host, running: host.running, self: host.cluster.self }))
    this.#memberCount = new Set(hosts.filter(isMember).map(({ cluster }) => cluster.self.name)).size
    this.#verified = hosts.map(() => undefined)
    this.#hasHeld = false
  }

  /** `members()` is the same array until something changes. */
  #isRight(observer: HostView, index: number): boolean {
    const verified = this.#verified[index]
    if (verified !== undefined && verified === observer.cluster.members()) return true
    if (this.#findDifference(observer)) return false
    if (this.#hasHeld) this.#verified[index] = observer.cluster.members()
    return true
  }

  /** Finds a subject about which the observer is wrong, and remembers it. */
  #findDifference(observer: HostView): boolean {
    const count = this.#hosts.length
    for (let step = 0; step < count; step++) {
      const index = (this.#subject + step) % count
      if (!this.#differs(observer, index)) continue
      this.#subject = index
      return true
    }
    return false
  }

  #differs(observer: HostView | undefined, index: number): boolean {
    const subject = this.#hosts[index]
    return observer?.running === true && subject !== undefined && difference(observer, subject, this.#hosts, this.#isRecent) !== undefined
  }
}

type Difference =
  | 'lacks'
  | 'suspects'
  | 'holds an older instance of'
  | 'holds an older address of'
  | 'holds older metadata of'
  | 'still holds'

function isMember({ running, observes }: HostView): boolean {
  return running && !observes
}

/** What the observer has wrong about the subject. A namesake of the subject is not the subject. */
function difference(observer: HostView, subject: HostView, hosts: readonly HostView[], isRecent: MetadataTest): Difference | undefined {
  const self = subject.cluster.self
  if (isMember(subject) && observer !== subject && isNamesake(observer, subject)) return undefined
  const held = observer.cluster.member(self.name)
  if (!isMember(subject)) return held?.instance === self.instance ? 'still holds' : undefined
  if (held === undefined) return 'lacks'
  if (held.instance !== self.instance) return hosts.some((host) => isNamesake(host, subject) && isOlder(host, subject)) ? undefined : 'holds an older instance of'
  if (held.state !== 'alive') return 'suspects'
  if (held.address !== self.address) return 'holds an older address of'
  return holdsMetadata(held, subject, isRecent) ? undefined : 'holds older metadata of'
}

/** The incarnation is not compared: a refutation raises it, and an observer that never suspected gets no event that shows it. */
export function holdsMetadata(held: Member, subject: HostView, isRecent: MetadataTest): boolean {
  const { metadata } = subject.cluster.self
  return held.metadata === metadata || isDeepStrictEqual(held.metadata, metadata) || isRecent(subject, held)
}

/** Whether both run as members under one name. */
function isNamesake(one: HostView, other: HostView): boolean {
  return one !== other && isMember(one) && isMember(other) && one.cluster.self.name === other.cluster.self.name
}

function isOlder({ cluster: { self: one } }: HostView, { cluster: { self: other } }: HostView): boolean {
  return one.startedAtMs === other.startedAtMs ? one.instance < other.instance : one.startedAtMs < other.startedAtMs
}

function describe(observer: HostView, hosts: readonly HostView[], isRecent: MetadataTest): string | undefined {
  /** By kind of difference; at most one entry each. */
  const found = new Map<Difference, string[]>()
  for (const subject of hosts) {
    const kind = difference(observer, subject, hosts, isRecent)
    if (kind === undefined) continue
    const name = isMember(subject) ? subject.name : `${subject.name} (${subject.running ? 'observes' : subject.condition})`
    found.set(kind, [...(found.get(kind) ?? []), name])
  }
  const strangers = strangersOf(observer, hosts)
  if (found.size === 0 && strangers.length === 0) return undefined
  const parts = [...found].map(([kind, names]) => `${kind} ${listed(names)}`)
  if (strangers.length > 0) parts.push(`holds instances that ended long ago: ${listed(strangers)}`)
  return `${observer.name} ${parts.join('; ')}`
}

/** Members that it holds and that are neither the present nor the last life of any host. */
function strangersOf(observer: HostView, hosts: readonly HostView[]): string[] {
  const instances = new Set(hosts.map((host) => host.cluster.self.instance))
  const names = new Set(hosts.filter(isMember).map((host) => host.cluster.self.name))
  return observer.cluster
    .members()
    .filter((member) => !instances.has(member.instance) && !names.has(member.name))
    .map((member) => member.name)
}

function listed(names: readonly string[]): string {
  const shown = names.slice(0, NAMES_AT_MOST).join(', ')
  return names.length > NAMES_AT_MOST ? `${shown} and ${names.length - NAMES_AT_MOST} more` : shown
}
