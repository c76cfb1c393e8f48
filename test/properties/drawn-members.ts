import { ANY_METADATA, drawMetadata } from '../../sim/scenario/ordinary.ts'
import { ORDINARY_KEY } from '../ordinary.ts'

interface DrawnOptions {
  readonly keys: readonly string[]
  readonly metadata: string | undefined
}

/** A key, and 0 to 512 bytes of metadata that depend on the seed and the name. */
export function drawnOptions(seed: number, name: string): DrawnOptions {
  return { keys: [ORDINARY_KEY], metadata: drawMetadata(seed, name, ANY_METADATA) }
}
