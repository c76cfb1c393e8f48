/**
 * Members as people deploy them: a pod's name, a key, and about 100 bytes of metadata that differs between members.
 * This module imports nothing, so a process that measures another build or library can load it.
 */

/** 32 bytes in base64, which serf accepts too. */
export const ORDINARY_KEY: string = Buffer.from('the key of ordinary test members').toString('base64')

export type OrdinaryMetadata = {
  readonly role: string
  readonly zone: string
  readonly version: string
  readonly httpPort: number
  readonly weight: number
  readonly draining: boolean
}

export interface OrdinaryOptions {
  readonly keys: readonly string[]
  readonly metadata: OrdinaryMetadata
}

const ROLES = ['api', 'checkout', 'checkout-worker', 'checkout-reconciliation']
const ZONES = ['us-east-1a', 'eu-central-1b', 'ap-southeast-2c']

const SUFFIXES = 36 ** 5
/** Coprime to {@link SUFFIXES}, so no suffix repeats. */
const STRIDE = 37_370_153

/** 29 characters. As in a Deployment, the order of the names is not the order in which the pods start. */
export function podName(index: number): string {
  return `checkout-api-7d9f8b6c54-${(((index + 1) * STRIDE) % SUFFIXES).toString(36).padStart(5, '0')}`
}

export function podNames(count: number): string[] {
  return Array.from({ length: count }, (_, index) => podName(index))
}

/** Between 80 and 120 bytes when encoded. It depends only on the name, which may be any string. */
export function ordinaryMetadata(name: string): OrdinaryMetadata {
  const hash = fnv1a(name)
  return {
    role: ROLES[hash % ROLES.length] as string,
    zone: ZONES[hash % ZONES.length] as string,
    version: `2.14.${hash % 23}+${hash.toString(16).padStart(8, '0')}`,
    httpPort: 8000 + (hash % 1000),
    weight: 1 + (hash % 7),
    draining: false,
  }
}

/** Fits the option `options` of a `Simulation`. A `Cluster` also needs `name`. */
export function ordinaryOptions(name: string): OrdinaryOptions {
  return { keys: [ORDINARY_KEY], metadata: ordinaryMetadata(name) }
}

function fnv1a(text: string): number {
  return Buffer.from(text).reduce((hash, byte) => Math.imul(hash ^ byte, 0x0100_0193) >>> 0, 0x811c_9dc5)
}
