/** An `update` as a failure's last events show it. */
import { changesText } from '../../src/cli/changes.ts'
import type { Member } from '../../src/cluster/view/member.ts'
import type { JournalEvent } from '../kernel/excerpt.ts'

const FLAGS = ['indirect', 'busy'] as const

export class UpdateEvent implements JournalEvent {
  readonly kind = 'gossip'
  readonly what = 'update'
  readonly atMs: number
  readonly who: string
  readonly subject: string
  readonly variant: string
  readonly #previous: Member
  readonly #member: Member

  constructor(atMs: number, observer: string, previous: Member, member: Member) {
    this.atMs = atMs
    this.who = observer
    this.subject = member.name
    this.variant = `${member.incarnation} ${member.indirect === true}`
    this.#previous = previous
    this.#member = member
  }

  /** Few updates are ever shown, so the metadata is compared only then. */
  get detail(): string {
    const [previous, member] = [this.#previous, this.#member]
    const flags = FLAGS.filter((flag) => (member[flag] === true) !== (previous[flag] === true))
    const changes = [
      ...flags.map((flag) => (member[flag] === true ? flag : `no longer ${flag}`)),
      ...(member.instance === previous.instance ? [] : ['new instance']),
      otherChanges(previous, member),
    ].filter((text) => text !== '')
    return changes.length === 0 ? member.name : `${member.name} (${changes.join(', ')})`
  }
}

function otherChanges(previous: Member, member: Member): string {
  try {
    return changesText(previous, member)
  } catch {
    // `readMetadata` may return anything, such as an object that refers to itself.
    return 'metadata'
  }
}
