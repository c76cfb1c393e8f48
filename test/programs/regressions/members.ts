/** The name, key and metadata of each member in a scenario. */
import { Dice } from '../../../sim/scenario/dice.ts'
import { firstHosts } from '../../../sim/scenario/scenario.ts'
import type { Conditions } from './conditions.ts'

const KEY = new Uint8Array(32).fill(1)

/** The range of each member's length. Encoding adds up to 3 bytes, so 509 reaches the limit of 512. */
const METADATA_LENGTHS = { ordinary: [80, 120], mixed: [0, 509], largest: [509, 509] } as const

export function votersOf({ lease, members }: Conditions): readonly string[] {
  return lease ? firstHosts({ members }).slice(-3) : []
}

/** Undefined for the default name. A voter needs a stable name, so it gets a pod's instead. */
export function nameOf(host: string, conditions: Conditions): string | undefined {
  if (conditions.names === 'short') return host
  if (conditions.names === 'default' && !votersOf(conditions).includes(host)) return undefined
  return `checkout-api-7d9f8b6c54-${host.padStart(5, 'x')}`
}

/** Depends only on the conditions, so that both versions and all replays of a scenario have the same members. */
export function memberOptions(host: string, conditions: Conditions) {
  const { keys, metadata, members } = conditions
  const options = { name: nameOf(host, conditions), ...(keys ? { keys: [KEY] } : {}) }
  if (metadata === 'none') return options
  const dice = new Dice(members, 'metadata', host)
  const [least, most] = METADATA_LENGTHS[metadata]
  const letters = Array.from({ length: dice.whole(least, most) }, () => dice.whole(0, 35).toString(36))
  return { ...options, metadata: letters.join('') }
}
