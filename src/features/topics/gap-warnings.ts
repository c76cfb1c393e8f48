/**
 * Warns of a gap that no handler gets.
 *
 * Most gaps lose nothing: a crash gives one on every topic, and so does a start beside a busy publisher. So only a gap
 * from a member whose messages the subscription has had is worth a warning.
 */
import type { Member } from '../../cluster/view/member.ts'
import type { Warn } from '../../cluster/client/warn.ts'
import { BoundedMap } from '../../protocol/tools/bounded-map.ts'
import type { Surroundings } from '../../runtime/surroundings.ts'

/** The publishers that are remembered. A running one that is forgotten is added again by a later message. */
const PUBLISHERS_LIMIT = 2048

/** One fault can give gaps from many publishers. Within this time, they get one warning. */
const SAME_CAUSE_MS = 10_000

export interface Heard {
  /** The instance that published the subscription's latest message. */
  latestPublisher: string | undefined
}

export class GapWarnings {
  readonly #clock: Pick<Surroundings, 'now'>
  readonly #warn: Warn
  /** The subscriptions that have had a message of each publisher. Key: instance. */
  readonly #heard = new BoundedMap<string, WeakSet<Heard>>(PUBLISHERS_LIMIT)
  #warnedAt = -Infinity

  constructor(clock: Pick<Surroundings, 'now'>, warn: Warn) {
    this.#clock = clock
    this.#warn = warn
  }

  onMessage(subscription: Heard, { instance }: Pick<Member, 'instance'>): void {
    if (subscription.latestPublisher === instance) return
    subscription.latestPublisher = instance
    this.#heard.getOrInsertComputed(instance, () => new WeakSet()).add(subscription)
  }

  /** The gaps that follow now have a warning of their own. */
  onExplained(): void {
    this.#warnedAt = this.#clock.now()
  }

  /** Without `from`, the messages of any publisher may be missing. */
  onUnhandled(subscription: Heard, topic: string, from: Pick<Member, 'name' | 'instance'> | undefined): void {
    const { latestPublisher } = subscription
    const instance = from?.instance ?? latestPublisher
    const hasHeard =
      instance !== undefined && (instance === latestPublisher || this.#heard.get(instance)?.has(subscription) === true)
    if (!hasHeard || this.#clock.now() < this.#warnedAt + SAME_CAUSE_MS) return
    this.onExplained()
    const sender = from === undefined ? '' : ` from ${JSON.stringify(from.name)}`
    const problem = `messages${sender} on the topic ${JSON.stringify(topic)} may be missing, and no handler gets that gap`
    const remedy = "reload in topic.on('gap', handler), or add an empty handler if a loss does no harm"
    this.#warn({ kind: 'topic-gap', about: from?.name ?? '' }, 'ROLLCALL_OVERFLOW', `${problem}; ${remedy}`)
  }
}
