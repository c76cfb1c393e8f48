/** The datagrams with which a command reads a member's incidents. */
import { isBytes } from '../../../input/realm.ts'
import type { Instance, Sequence } from '../../../protocol/types.ts'
import {
  ARRAY_WIDTH,
  type Bodies,
  BYTE_WIDTH,
  bytesWidth,
  ID_WIDTH,
  LONG_ARRAY_WIDTH,
  textWidth,
  UINT32_WIDTH,
} from '../../../wire/body.ts'
import { type Fields, idBytes, idOf, isCursor, isSafeUint, isUint32 } from '../../../wire/fields.ts'
import { isName } from '../../../wire/text.ts'
import type { IncidentCause } from '../incident.ts'

/** A suspicion that was refuted, by what had raised it: silence, or a closed port. */
export const REFUTED = { silent: 'refuted', closed: 'refuted-closed' } as const

/** A handshake under the name of a listed member at another address. */
export const NAME_TAKEN = 'name-taken'

/** When it was removed, that peer and the sender had keys with which they could not exchange packets. */
export const KEYS_DIFFER = 'keys-differ'

/** The sender's stall of the same time and length was a suspend of its machine. */
export const SUSPENDED = 'suspended'

/** A period in which the sender was short of CPU. */
export const STARVED = 'starved'

/** Since that time, and still, the sender reaches that peer only through others. */
export const INDIRECT = 'indirect'

/** Since that time, and still, that option of the sender hides that peer. `count` is the number of all its hidden peers. */
export const HIDDEN = { admit: 'hidden-admit', readMetadata: 'hidden-metadata' } as const

/** Since that time, and still, the sender loses packets. `count` is the percentage of its round trips that fail. */
export const LOSSY = 'lossy'

/** The causes that describe the present. Their items precede all others in a reply. */
export const STATES: readonly string[] = [INDIRECT, LOSSY, ...Object.values(HIDDEN)]

/** The time since which the sender has every removal. */
export const HORIZON = 'horizon'

/** An incident, one of the causes above, or a `handshake` that has not led to a join. */
export interface Evidence {
  /** By the monotonic clock of the member that reports it. For a stall or an isolation, its end so far. */
  readonly atMs: number
  readonly name: string
  readonly cause: IncidentCause
  /** As `host:port`. */
  readonly address?: string | undefined
  readonly instance?: Instance | undefined
  readonly accusers: readonly string[]
  readonly forMs?: number | undefined
  readonly cpuMs?: number | undefined
  readonly count?: number | undefined
  /** When its name or its address was listed again, and whether it was still the same process. */
  readonly returned?: { readonly afterMs: number; readonly isSameProcess: boolean } | undefined
}

export interface EvidenceRequest {
  readonly kind: 'evidence-request'
  readonly sequence: Sequence
  readonly targetInstance: Instance
  /** Selects evidence about that name or that host. If both are empty, it selects all. */
  readonly name: string
  readonly host: string
  /** How many items to skip. */
  readonly offset: number
  readonly paddingBytes: number
}

export interface EvidenceReply {
  readonly kind: 'evidence-reply'
  readonly sequence: Sequence
  /** The sender's monotonic clock, which turns each `atMs` into an age. */
  readonly nowMs: number
  readonly hasMore: boolean
  readonly items: readonly Evidence[]
}

export type EvidenceMessage = EvidenceRequest | EvidenceReply

declare module '../../../protocol/types.ts' {
  interface LayerMessages {
    readonly evidence: EvidenceMessage
  }
}

/** With this many, the largest item still fits into a reply. */
export const MOST_ACCUSERS = 5

const CAUSE = /^[a-z][a-z-]{0,31}$/
const NUMBER_WIDTH = 9

export const EVIDENCE_BODIES: Bodies<EvidenceMessage['kind']> = {
  'evidence-request': {
    number: 24,
    width: (sender, { name, host, paddingBytes }) =>
      ARRAY_WIDTH + textsWidth([sender, name, host]) + 2 * UINT32_WIDTH + ID_WIDTH + bytesWidth(paddingBytes),
    fields: (sender, { sequence, targetInstance, name, host, offset, paddingBytes }) => [
      sender,
      sequence,
      idBytes(targetInstance),
      name,
      host,
      offset,
      new Uint8Array(paddingBytes),
    ],
    read: ([, sequence, instance, name, host, offset, padding]) => {
      const targetInstance = idOf(instance) as Instance | undefined
      if (!isUint32(sequence) || targetInstance === undefined || !isCursor(name) || !isCursor(host)) return undefined
      if (!isUint32(offset) || !isBytes(padding)) return undefined
      const request = { sequence: sequence as Sequence, targetInstance, name, host, offset }
      return { kind: 'evidence-request', ...request, paddingBytes: padding.length }
    },
  },
  'evidence-reply': {
    number: 25,
    width: (sender, { items }) =>
      items.reduce(
        (sum, item) => sum + itemWidth(item),
        ARRAY_WIDTH + textWidth(sender) + UINT32_WIDTH + NUMBER_WIDTH + BYTE_WIDTH + LONG_ARRAY_WIDTH,
      ),
    fields: (sender, { sequence, nowMs, hasMore, items }) => [sender, sequence, nowMs, hasMore, items.map(itemFields)],
    read: ([, sequence, nowMs, hasMore, list]) => {
      if (!isUint32(sequence) || !isSafeUint(nowMs) || typeof hasMore !== 'boolean' || !Array.isArray(list))
        return undefined
      const items = list.map(readItem)
      if (!items.every((item) => item !== undefined)) return undefined
      return { kind: 'evidence-reply', sequence: sequence as Sequence, nowMs, hasMore, items }
    },
  },
}

/** The host of `host:port` or `[host]:port`. */
export function hostOf(address: string): string {
  return address.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1')
}

function textsWidth(texts: readonly string[]): number {
  return texts.reduce((sum, text) => sum + textWidth(text), 0)
}

function itemWidth({ name, cause, address = '', accusers, forMs, cpuMs, count, returned }: Evidence): number {
  const numbers = [forMs, cpuMs, count, returned?.afterMs].map((each) => (each === undefined ? 1 : NUMBER_WIDTH))
  const fixed = 2 * ARRAY_WIDTH + NUMBER_WIDTH + ID_WIDTH + BYTE_WIDTH
  return numbers.reduce((sum, width) => sum + width, fixed + textsWidth([name, cause, address, ...accusers]))
}

function itemFields(item: Evidence): Fields {
  const { atMs, name, cause, address, instance, accusers, forMs, cpuMs, count, returned } = item
  const optional = [address, instance && idBytes(instance), forMs, cpuMs, count, returned?.afterMs]
  return [atMs, name, cause, accusers, ...optional.map((each) => each ?? null), returned?.isSameProcess === true]
}

/** Every text is checked as a name is, so it is safe to print. */
function readItem(fields: unknown): Evidence | undefined {
  if (!Array.isArray(fields)) return undefined
  const [atMs, name, cause, accusers, address, instance, forMs, cpuMs, count, afterMs, isSameProcess]: Fields = fields
  if (!isSafeUint(atMs) || !isName(name) || typeof cause !== 'string' || !CAUSE.test(cause)) return undefined
  if (!Array.isArray(accusers) || accusers.length > MOST_ACCUSERS || !accusers.every(isName)) return undefined
  const digits = idOf(instance)
  return {
    atMs,
    name,
    cause,
    accusers,
    ...(isName(address) && { address }),
    ...(digits !== undefined && { instance: digits as Instance }),
    ...(isSafeUint(forMs) && { forMs }),
    ...(isSafeUint(cpuMs) && { cpuMs }),
    ...(isSafeUint(count) && { count }),
    ...(isSafeUint(afterMs) && { returned: { afterMs, isSameProcess: isSameProcess === true } }),
  }
}
