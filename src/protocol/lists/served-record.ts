/** What a member gives out for an entry of its list, in a page or in a comparison. */
import type { Entry } from '../members/table.ts'
import type { Claim, Codec } from '../types.ts'

export interface ServedRecordParts {
  readonly codec: Codec
  readonly detector: { readonly conflict: { readonly predecessor: Claim | undefined } }
}

/** A successor that waits for its name gives out its predecessor. The asker would spread its own claim, and so replace that one (N4). */
export function servedRecord({ codec, detector }: ServedRecordParts, entry: Entry): Uint8Array {
  const claim = detector.conflict.predecessor
  return codec.encodeUpdate(claim?.name === entry.name ? { claim, accuser: undefined, refused: false } : entry)
}
