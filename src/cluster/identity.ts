/** This member's own name, instance and metadata. */
import { atOnce } from '../input/checks.ts'
import { RollcallError } from '../errors.ts'
import { hexDigits } from '../protocol/tools/random.ts'
import type { Incarnation, Instance } from '../protocol/types.ts'
import type { Surroundings } from '../runtime/surroundings.ts'
import { decodeMetadata, encodeMetadata, type Metadata } from '../wire/metadata.ts'
import { isName } from '../wire/text.ts'
import { type Member, memberOf } from './view/member.ts'
import type { ResolvedOptions } from './options.ts'

/** This member's own metadata, checked when it is set and shown here as the others will see it. */
export interface OwnMetadata<M> {
  readonly bytes: Uint8Array
  /** A frozen copy as it arrives at others, passed through the user's `readMetadata` if there is one. */
  readonly value: M
}

/** Throws `ROLLCALL_METADATA_SIZE` or `ROLLCALL_METADATA_TYPE`, naming the part that cannot be sent. */
export function ownMetadata<M>(written: unknown, read: ((raw: unknown) => M) | undefined): OwnMetadata<M> {
  const encoded = encodeMetadata(written)
  if (!encoded.ok)
    throw new RollcallError(
      encoded.code === 'size' ? 'ROLLCALL_METADATA_SIZE' : 'ROLLCALL_METADATA_TYPE',
      `${encoded.path} ${encoded.problem}; ${encoded.code === 'size' ? 'publish less, or use presence' : 'use plain data'}`,
    )
  const decoded = decodeMetadata(encoded.bytes)
  const raw: Metadata = decoded.ok ? decoded.value : null
  try {
    return { bytes: encoded.bytes, value: read === undefined ? (raw as M) : atOnce(read(raw), 'readMetadata') }
  } catch (cause) {
    throw new RollcallError('ROLLCALL_METADATA_TYPE', "readMetadata threw on this member's own metadata (see cause)", {
      cause,
    })
  }
}

/** An observer publishes nothing, so it may omit the metadata that `readMetadata` demands of its peers. */
export function initialMetadata<M>({ metadata, readMetadata, observe }: ResolvedOptions<M>): OwnMetadata<M> {
  try {
    return ownMetadata(metadata, readMetadata)
  } catch (error) {
    if (observe && metadata === null) return ownMetadata<M>(null, undefined)
    throw error
  }
}

/** This member before its socket is bound: its identity is fixed, but not what it will announce to others. */
export function initialSelf<M>(options: ResolvedOptions<M>, surroundings: Surroundings, metadata: M): Member<M> {
  const { advertise } = options
  const name = options.name ?? generatedName(surroundings)
  const address = { host: advertise.host ?? options.host, port: advertise.port ?? options.port }
  const instance = hexDigits(surroundings.randomness('instance')) as Instance
  return memberOf({ name, instance, incarnation: 0 as Incarnation, address }, 'alive', metadata)
}

/** A machine may be called what no member can be. */
function generatedName(surroundings: Surroundings): string {
  const suffix = hexDigits(surroundings.randomness('instance')).slice(0, 6)
  const name = `${surroundings.hostName()}-${suffix}`
  return isName(name) ? name : `member-${suffix}`
}
