/** The datagrams of a lease. Actions and verdicts are sent as their index. */
import type { Instance } from '../../protocol/types.ts'
import { ARRAY_WIDTH, type Bodies, BYTE_WIDTH, ID_WIDTH, textWidth, UINT32_WIDTH } from '../../wire/body.ts'
import { type Fields, idBytes, idOf, isSafeUint, isUint32 } from '../../wire/fields.ts'
import { isName } from '../../wire/text.ts'

export const ACTIONS = ['poll', 'acquire', 'renew', 'release'] as const
export const VERDICTS = [
  'granted',
  'taken',
  'stale',
  'starting',
  'storing',
  'store-failed',
  'mismatch',
  'unknown',
] as const

export type LeaseAction = (typeof ACTIONS)[number]
export type LeaseVerdict = (typeof VERDICTS)[number]

interface LeaseAddress {
  /** The instance that it is addressed to. */
  readonly targetInstance: Instance
  /** The name of the lease. */
  readonly lease: string
}

export interface LeaseRequest extends LeaseAddress {
  /** The kind of message. */
  readonly kind: 'lease-request'
  /** Rises with each ballot of a candidate. A release covers all rounds up to its own. */
  readonly round: number
  /** What the sender requests of the voter. */
  readonly action: LeaseAction
  /** The fencing token to acquire, renew or release; 0 if there is none. */
  readonly token: number
  /** A hash of `voters` and `leaseMs`, which must match the voter's. */
  readonly fingerprint: string
  /** Of a poll: the sender only wants to know the holder. */
  readonly isWatching?: boolean | undefined
  /** Of a poll: the sender has a job, and its previous ballot has reached a majority. */
  readonly hasJob?: boolean | undefined
}

/** The latest term that a voter knows of. */
export interface HolderReport {
  /** The name of the holder. */
  readonly name: string
  /** The fencing token of the term. */
  readonly token: number
  /** 0 if it has been released. */
  readonly remainingMs: number
}

export interface LeaseReply extends LeaseAddress {
  /** The kind of message. */
  readonly kind: 'lease-reply'
  /** The round of the request. */
  readonly round: number
  /** `granted`, or the reason for the refusal. */
  readonly verdict: LeaseVerdict
  /** The highest token that the voter knows. */
  readonly token: number
  /** When to retry after a refusal; 0 for not in this round. With `mismatch`: how long a term under the voter's settings lasts. */
  readonly waitMs: number
  /** The latest term that the voter knows of. */
  readonly holder?: HolderReport | undefined
  /** Another member has recently polled with `hasJob`. */
  readonly isWanted?: boolean | undefined
}

/** Notifies a refused candidate that the vote has been returned early, or that a new term has begun. */
export interface LeaseVacancy extends LeaseAddress {
  /** The kind of message. */
  readonly kind: 'lease-vacancy'
  /** The term that has begun or ended, if any. */
  readonly holder?: HolderReport | undefined
}

export type LeaseMessage = LeaseRequest | LeaseReply | LeaseVacancy

/** A round, an action or verdict, and a token. */
const BALLOT_WIDTH = 9 + BYTE_WIDTH + 9

export const LEASE_BODIES: Bodies<LeaseMessage['kind']> = {
  'lease-request': {
    number: 19,
    width: (sender, message) =>
      addressWidth(sender, message) + BALLOT_WIDTH + ID_WIDTH + BYTE_WIDTH * roleFields(message).length,
    fields: (sender, { round, action, token, fingerprint, ...rest }) => [
      ...addressFields(sender, rest),
      round,
      ACTIONS.indexOf(action),
      token,
      idBytes(fingerprint),
      ...roleFields(rest),
    ],
    read: ([, instance, lease, round, index, token, hash, watches, hasJob]) => {
      const address = readAddress(instance, lease)
      const action = isUint32(index) ? ACTIONS[index] : undefined
      const fingerprint = idOf(hash)
      if (action === undefined || fingerprint === undefined || !isSafeUint(round) || !isSafeUint(token))
        return undefined
      return (
        address && {
          kind: 'lease-request',
          ...address,
          round,
          action,
          token,
          fingerprint,
          ...(watches === true && { isWatching: true }),
          ...(hasJob === true && { hasJob }),
        }
      )
    },
  },
  'lease-reply': {
    number: 20,
    width: (sender, message) => addressWidth(sender, message) + BALLOT_WIDTH + UINT32_WIDTH + hintsWidth(message),
    fields: (sender, { round, verdict, token, waitMs, holder, isWanted, ...address }) => [
      ...addressFields(sender, address),
      round,
      VERDICTS.indexOf(verdict),
      token,
      waitMs,
      ...(isWanted === true ? [holderFields(holder)[0] ?? null, true] : holderFields(holder)),
    ],
    read: ([, instance, lease, round, index, token, waitMs, holder, isWanted]) => {
      const address = readAddress(instance, lease)
      const verdict = isUint32(index) ? VERDICTS[index] : undefined
      if (verdict === undefined || !isUint32(waitMs) || !isSafeUint(round) || !isSafeUint(token)) return undefined
      const hints = { ...readHolder(holder), ...(isWanted === true && { isWanted }) }
      return address && { kind: 'lease-reply', ...address, round, verdict, token, waitMs, ...hints }
    },
  },
  'lease-vacancy': {
    number: 21,
    width: (sender, message) => addressWidth(sender, message) + holderWidth(message),
    fields: (sender, message) => [...addressFields(sender, message), ...holderFields(message.holder)],
    read: ([, instance, lease, holder]) => {
      const address = readAddress(instance, lease)
      return address && { kind: 'lease-vacancy', ...address, ...readHolder(holder) }
    },
  },
}

function addressWidth(sender: string, { lease }: LeaseAddress): number {
  return ARRAY_WIDTH + textWidth(sender) + ID_WIDTH + textWidth(lease)
}

function addressFields(sender: string, { targetInstance, lease }: LeaseAddress): Fields {
  return [sender, idBytes(targetInstance), lease]
}

function roleFields({ isWatching = false, hasJob }: Pick<LeaseRequest, 'isWatching' | 'hasJob'>): Fields {
  if (hasJob === true) return [isWatching, true]
  return isWatching ? [true] : []
}

function hintsWidth(reply: LeaseReply): number {
  return reply.isWanted === true ? Math.max(holderWidth(reply), BYTE_WIDTH) + BYTE_WIDTH : holderWidth(reply)
}

function holderWidth({ holder }: Pick<LeaseReply, 'holder'>): number {
  return holder === undefined ? 0 : ARRAY_WIDTH + textWidth(holder.name) + 9 + UINT32_WIDTH
}

function holderFields(holder: HolderReport | undefined): Fields {
  return holder === undefined ? [] : [[holder.name, holder.token, holder.remainingMs]]
}

/** A hint that is missing or malformed is no reason to drop a vote. */
function readHolder(fields: unknown): Pick<LeaseReply, 'holder'> {
  const [name, token, remainingMs]: Fields = Array.isArray(fields) ? fields : []
  return isName(name) && isSafeUint(token) && isUint32(remainingMs) ? { holder: { name, token, remainingMs } } : {}
}

function readAddress(instance: unknown, lease: unknown): LeaseAddress | undefined {
  const targetInstance = idOf(instance) as Instance | undefined
  return targetInstance !== undefined && isName(lease) ? { targetInstance, lease } : undefined
}
