/** The newcomers that have this member's list. They list it before it knows them, so a leave may have to wait for them (D1). */
import type { MemberTable } from '../members/table.ts'
import { BoundedMap } from '../tools/bounded-map.ts'
import type { Instance, Instant, Life } from '../types.ts'

/** The latest few are enough, since they tell the others. */
const JOINERS_LIMIT = 8

export class Joiners {
  readonly #members: MemberTable
  /** Bound: {@link JOINERS_LIMIT}. */
  readonly #joiners = new BoundedMap<Instance, { readonly name: string; servedAt: number }>(JOINERS_LIMIT)

  constructor(members: MemberTable) {
    this.#members = members
  }

  /** When the list last went to one that is still unknown here. */
  get lastServedAt(): number {
    let latest = -Infinity
    for (const [instance, { name, servedAt }] of this.#joiners) {
      if (this.#members.get(name)?.claim.instance !== instance) latest = Math.max(latest, servedAt)
    }
    return latest
  }

  /** Only the `hello` distinguishes a joiner from an observer. One with this member's name never lists it. */
  onHello({ name, instance }: Life): void {
    if (name === this.#members.self || this.#joiners.has(instance)) return
    this.#joiners.set(instance, { name, servedAt: -Infinity })
  }

  onServed({ instance }: Life, now: Instant): void {
    const joiner = this.#joiners.get(instance)
    if (joiner !== undefined) joiner.servedAt = now
  }
}
