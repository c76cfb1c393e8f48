/** What follows a run of introductions. The peers that it has missed are left to gossip or to a repair (G8). */
import type { Outcome } from '../gossip/introduction-run.ts'
import type { IntroductionsListener } from '../gossip/introductions.ts'
import type { GossipQueue } from '../gossip/queue.ts'
import type { MemberRules } from '../members/rules.ts'
import type { Outbox } from '../outbox.ts'
import type { Instant } from '../types.ts'
import type { Heal } from './heal.ts'
import type { Newcomers } from './newcomers.ts'

export interface FollowUpParts {
  readonly memberRules: Pick<MemberRules, 'self' | 'raise'>
  readonly heal: Heal
  readonly newcomers: Newcomers
  readonly queue: GossipQueue
  readonly outbox: Outbox
}

export class FollowUp implements IntroductionsListener {
  readonly #parts: FollowUpParts

  constructor(parts: FollowUpParts) {
    this.#parts = parts
  }

  onQuiet(now: Instant): void {
    this.#parts.newcomers.compareWithSource(now)
  }

  onOutcome(outcome: Outcome, now: Instant): void {
    const { heal, newcomers, queue, outbox, memberRules } = this.#parts
    if (heal.phase === 'healing') heal.onOutcome(outcome, now)
    else this.#fallBackOnGossip(outcome, now)
    newcomers.onOutcome(outcome, now)
    // `setMetadata()` may be waiting for this claim. If it is being gossiped, the queue reports it instead.
    const { name, incarnation } = memberRules.self
    if (!queue.has(name)) outbox.tell({ type: 'told', incarnation })
  }

  #fallBackOnGossip({ isUnhelped, isUndelivered }: Outcome, now: Instant): void {
    const { queue, memberRules } = this.#parts
    // Those that have acked hold this incarnation already, and would not gossip it.
    if (isUnhelped) memberRules.raise({}, memberRules.self.incarnation, now)
    if (isUndelivered) queue.gossipAll(now)
  }
}
