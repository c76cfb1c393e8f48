import type { LayerContext, Origin } from '../../protocol/layer.ts'
import { isFormerInstance } from '../../protocol/members/rules.ts'
import { type Instance, type Instant, saysEnded } from '../../protocol/types.ts'
import { UNLISTED_LIMIT, UNLISTED_MS } from '../streams/limits.ts'
import type { TopicsEvent } from './commands.ts'

/**
 * Publishers that have reached this member without being listed. A short-lived one can end before its address is
 * validated, for example during this member's stall, and then no removal reports its messages as a gap.
 */
export class UnlistedPublishers {
  readonly #context: LayerContext<TopicsEvent>
  /** Bound: {@link UNLISTED_LIMIT}. */
  readonly #pending = new Map<Instance, Origin & { readonly since: Instant }>()

  constructor(context: LayerContext<TopicsEvent>) {
    this.#context = context
  }

  get needsCheck(): boolean {
    return this.#pending.size > 0
  }

  add(origin: Origin, now: Instant): void {
    const { name, instance } = origin.sender
    const entry = this.#context.members.get(name)
    const shown = entry?.listings === 0 ? undefined : entry?.shown
    const wasListed = shown !== undefined && (shown.instance === instance || isFormerInstance(origin.sender, shown))
    if (wasListed || this.#pending.has(instance) || this.#pending.size >= UNLISTED_LIMIT) return
    this.#pending.set(instance, { ...origin, since: now })
  }

  onListed(instance: Instance): void {
    this.#pending.delete(instance)
  }

  check(now: Instant): void {
    const { members, emit } = this.#context
    for (const [
      instance,
      {
        sender: { name, incarnation },
        from: address,
        since,
      },
    ] of this.#pending) {
      const last = members.get(name)?.claim
      const hasEnded = last?.instance === instance && last.state === 'left'
      if (!hasEnded && now - since < UNLISTED_MS) continue
      this.#pending.delete(instance)
      const state = hasEnded && !saysEnded(last) ? 'left' : 'failed'
      emit({ type: 'unlisted', from: { name, instance, incarnation, address }, state })
    }
  }
}
