/**
 * Notices a seed that keeps replying, but never at the address that it advertises, so that it is not listed. Containers on
 * several machines do that without `advertise`. Those of one machine reach each other, so all count as joined (H9).
 */
import { BoundedMap } from '../../protocol/tools/bounded-map.ts'
import type { Instance } from '../../protocol/types.ts'
import type { Endpoint } from '../endpoint.ts'
import type { RuntimeOptions } from '../port.ts'
import type { Warnings } from '../warnings.ts'
import { unlistedSeedWarning } from './seed-report.ts'

/** A seed that replies again after so long has had the time for several address validations. */
const LEAST_UNLISTED_MS = 20_000

/** Per round. One is enough for the warning, and more must not evict each other. */
const WATCHED_LIMIT = 16
const REMEMBERED_LIMIT = 4 * WATCHED_LIMIT

interface UnlistedSeedsParts {
  readonly options: Pick<RuntimeOptions, 'observe'>
  readonly warnings: Warnings
}

export class UnlistedSeeds {
  readonly #parts: UnlistedSeedsParts
  /** The first reply of each since it was last listed. A load balancer may lead to another member in each round. */
  readonly #firstReplies = new BoundedMap<Instance, { readonly name: string; readonly at: number }>(REMEMBERED_LIMIT)

  constructor(parts: UnlistedSeedsParts) {
    this.#parts = parts
  }

  /** Judges the seed round that has just ended. */
  review({ engine, allow }: Endpoint): void {
    const { options, warnings } = this.#parts
    // An observer may run outside the members' network.
    if (options.observe) return
    for (const [instance, { name }] of this.#firstReplies)
      if (engine.isListed(name)) this.#firstReplies.delete(instance)
    for (const { seed, claim, repliedAt } of engine.unlistedSeeds.slice(0, WATCHED_LIMIT)) {
      const first = this.#firstReplies.get(claim.instance)
      if (first === undefined) this.#firstReplies.set(claim.instance, { name: claim.name, at: repliedAt })
      else if (repliedAt - first.at >= LEAST_UNLISTED_MS) {
        const isAllowed = allow?.holds(claim.address.host) !== false
        warnings.warn({ kind: 'unlisted-seed', once: true }, () => unlistedSeedWarning(seed, claim, isAllowed))
      }
    }
  }
}
