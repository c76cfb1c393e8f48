/** Explains a request's timeout by what the caller knows. */
import type { Member } from '../../../cluster/view/member.ts'
import { RollcallError } from '../../../errors.ts'
import { STALL_ADVICE, type StallCause } from '../../shared/streams/stall-cause.ts'

export type TimeoutCause =
  | StallCause
  /** The member sent the request to itself. */
  | 'local'
  /** The peer has the request, and is alive. */
  | 'unanswered'
  /** The request has got no extra time behind earlier messages (backlogs.ts). */
  | 'shed'
  | 'unknown'

/** What the streams know of a request whose timeout is due. */
export interface Progress {
  readonly isAcknowledged: boolean
  readonly isShed: boolean
}

const ADVICE: Readonly<Record<TimeoutCause, string>> = {
  ...STALL_ADVICE,
  // A request can time out before a crashed peer has been removed.
  silent:
    'nothing is received from it, so its process may have crashed; if it runs, check its event loop, that firewalls let UDP pass both ways, and that it has the same keys',
  local: 'that is this member; its "message" handler is missing, is slow or does not call reply()',
  unanswered:
    'it has received the request and is listed as alive; its "message" handler is missing, is slow or does not call reply(), ' +
    'or its admit or readMetadata hides this member; check its warnings. Otherwise its reply has not got through',
  shed:
    'its queue of messages from this member keeps growing, so requests get no extra time behind them; ' +
    'send less, keep fewer requests open, or pass a longer timeoutMs',
  unknown: 'it may have crashed, it may be slow, or its service does not call reply() when it gets this "message"',
}

/** A method's handler cannot forget to reply, and a missing one is reported. */
const METHOD_ADVICE: Readonly<Record<TimeoutCause, string>> = {
  ...ADVICE,
  local: 'that is this member, and its handler is slow; pass a longer timeoutMs',
  unanswered:
    'it has received the request and is listed as alive; its handler is slow, ' +
    'or its admit or readMetadata hides this member. Otherwise its reply has not got through',
  unknown: 'it may have crashed, or it may be slow',
}

/** `stall` is set if the peer has ignored several retransmissions, which is later evidence than its acknowledgement. */
export function timeoutCause(
  peer: Member | undefined,
  stall: StallCause | undefined,
  { isAcknowledged, isShed }: Progress,
): TimeoutCause {
  if (stall !== undefined) return stall
  if (isShed && peer?.state === 'alive') return 'shed'
  if (!isAcknowledged || peer?.state !== 'alive') return 'unknown'
  return peer.busy === true ? 'blocked' : 'unanswered'
}

export function timeoutError(name: string, timeoutMs: number, cause: TimeoutCause, method?: string): RollcallError {
  const [request, advice] = method === undefined ? ['', ADVICE] : [` to "${method}"`, METHOD_ADVICE]
  const problem = `${JSON.stringify(name)} has not replied${request} within ${timeoutMs} ms`
  return new RollcallError('ROLLCALL_TIMEOUT', `${problem}: ${advice[cause]}`)
}
