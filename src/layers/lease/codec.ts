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
  readonly targetInstance: Instance
  readonly lease: string
}

export interface LeaseRequest extends LeaseAddress {
  readonly kind: 'lease-request'
  /** Rises with each ballot of a candidate. A release covers all rounds up to its own. */
  readonly round: number
  readonly action: LeaseAction
  readonly token: number
  readonly fingerprint: string
}

export interface LeaseReply extends LeaseAddress {
  readonly kind: 'lease-reply'
  readonly round: number
  readonly verdict: LeaseVerdict
  /** The highest token that the voter knows. */
  readonly token: number
  /** When to ask again after a refusal; 0 for not in this round. */
  readonly waitMs: number
}

/** Tells a refused candidate that the vote has been returned early. */
export interface LeaseVacancy extends LeaseAddress {
  readonly kind: 'lease-vacancy'
}

export type LeaseMessage = LeaseRequest | LeaseReply | LeaseVacancy

/** A round, an action or verdict, and a token. */
const BALLOT_WIDTH = 9 + BYTE_WIDTH + 9

export const LEASE_BODIES: Bodies<LeaseMessage['kind']> = {
  'lease-request': {
    number: 19,
    width: (sender, message) => addressWidth(sender, message) + BALLOT_WIDTH + ID_WIDTH,
    fields: (sender, { round, action, token, fingerprint, ...address }) => [
      ...addressFields(sender, address),
      round,
      ACTIONS.indexOf(action),
      token,
      idBytes(fingerprint),
    ],
    read: ([, instance, lease, round, index, token, hash]) => {
      const address = readAddress(instance, lease)
      const action = isUint32(index) ? ACTIONS[index] : undefined
      const fingerprint = idOf(hash)
      if (action === undefined || fingerprint === undefined || !isSafeUint(round) || !isSafeUint(token))
        return undefined
      return address && { kind: 'lease-request', ...address, round, action, token, fingerprint }
    },
  },
  'lease-reply': {
    number: 20,
    width: (sender, message) => addressWidth(sender, message) + BALLOT_WIDTH + UINT32_WIDTH,
    fields: (sender, { round, verdict, token, waitMs, ...address }) => [
      ...addressFields(sender, address),
      round,
      VERDICTS.indexOf(verdict),
      token,
      waitMs,
    ],
    read: ([, instance, lease, round, index, token, waitMs]) => {
      const address = readAddress(instance, lease)
      const verdict = isUint32(index) ? VERDICTS[index] : undefined
      if (verdict === undefined || !isUint32(waitMs) || !isSafeUint(round) || !isSafeUint(token)) return undefined
      return address && { kind: 'lease-reply', ...address, round, verdict, token, waitMs }
    },
  },
  'lease-vacancy': {
    number: 21,
    width: addressWidth,
    fields: addressFields,
    read: ([, instance, lease]) => {
      const address = readAddress(instance, lease)
      return address && { kind: 'lease-vacancy', ...address }
    },
  },
}

function addressWidth(sender: string, { lease }: LeaseAddress): number {
  return ARRAY_WIDTH + textWidth(sender) + ID_WIDTH + textWidth(lease)
}

function addressFields(sender: string, { targetInstance, lease }: LeaseAddress): Fields {
  return [sender, idBytes(targetInstance), lease]
}

function readAddress(instance: unknown, lease: unknown): LeaseAddress | undefined {
  const targetInstance = idOf(instance) as Instance | undefined
  return targetInstance !== undefined && isName(lease) ? { targetInstance, lease } : undefined
}
