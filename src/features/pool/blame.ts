/** What a failed try or check says about its peer. Anything can be thrown or be the reason of an abort, so nothing here throws. */
import { errorChain, fieldOf } from '../../input/thrown.ts'
import type { Failure } from './attempt.ts'

/** One timeout can be enough to set a peer aside, and one error is not. */
export type Blame = 'error' | 'timeout'

export interface Circumstances {
  /** Whether only other peers have answered for a long time. */
  readonly isOverdue: () => boolean
  readonly hasWaitingCalls: boolean
  /** Asking uses up the excuse. */
  readonly excusesStall: () => boolean
}

/** Undefined if the failure says nothing about the peer. */
export function blameFor({ ending, error, wasStalled }: Failure, circumstances: Circumstances): Blame | undefined {
  const unlessExcused = (blame: Blame) => (wasStalled && circumstances.excusesStall() ? undefined : blame)
  switch (ending) {
    case 'timed-out':
      return 'timeout'
    case 'threw':
      return unlessExcused('error')
    case 'aborted':
      // Unless more calls are waiting, its silence may only mean that it was not called.
      if (circumstances.isOverdue()) return unlessExcused(circumstances.hasWaitingCalls ? 'timeout' : 'error')
      return isTimeoutError(error) ? unlessExcused('error') : undefined
    case 'withdrawn':
      return undefined
    default:
      return ending satisfies never
  }
}

/** The codes that Node and its fetch give if a firewall drops or rejects the packets, and that of a hung `open`. */
const NO_REPLY: ReadonlySet<unknown> = new Set([
  'ECONNREFUSED',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'ETIMEDOUT',
  'ROLLCALL_TIMEOUT',
  'UND_ERR_CONNECT_TIMEOUT',
  'UND_ERR_HEADERS_TIMEOUT',
])

/** Whether the peer's service is known not to have replied. An error's text does not count, since it may quote a reply. */
export function isUnanswered({ ending, error }: Failure): boolean {
  if (ending !== 'threw') return true
  return errorChain(error).some((each) => isTimeoutError(each) || NO_REPLY.has(fieldOf(each, 'code')))
}

/** Whether nothing listens at the peer's port. A process that is only busy refuses no connection. */
export function isRefused({ error }: Failure): boolean {
  return errorChain(error).some((each) => fieldOf(each, 'code') === 'ECONNREFUSED')
}

function isTimeoutError(error: unknown): boolean {
  return fieldOf(error, 'name') === 'TimeoutError'
}
