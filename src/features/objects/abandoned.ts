/** Keeps a write from beginning after its caller has given up, and may have written something newer. */
import type { CallContext } from '../../index.ts'
import { BoundedMap } from '../../protocol/tools/bounded-map.ts'
import { CODES, failure, type Request, UNWANTED } from './request.ts'

/** If one is forgotten, a later write may overtake the refused one, whose caller then fails it. */
const ROUNDS_LIMIT = 10_000

export class AbandonedWrites {
  /** Key: the caller's instance and its round. */
  readonly #refused = new BoundedMap<string, true>(ROUNDS_LIMIT)

  /**
   * The refusal of that write, if it must not begin. `ageMs` counts from its arrival. It is undefined for a local
   * caller, which stalls with this member and waits so much longer.
   */
  refusalOf([, , timeoutMs, , round]: Request, context: CallContext, ageMs: number | undefined): Error | undefined {
    // Nothing shows when in a stall a request has arrived, and its queue can take the other half.
    const isOld = ageMs !== undefined && (ageMs >= timeoutMs || (context.stalledMs ?? 0) >= timeoutMs / 2)
    const isDoubtful = isOld || context.isGivenUp === true
    if (!isDoubtful && this.#refused.size === 0) return undefined
    // A caller that still waits sends it again, so the writes behind it must come back too.
    const id = `${context.from.instance} ${round}`
    if (isDoubtful && Number.isSafeInteger(round)) this.#refused.set(id, true)
    return isDoubtful || this.#refused.has(id) ? failure(CODES.notHost, UNWANTED) : undefined
  }
}
