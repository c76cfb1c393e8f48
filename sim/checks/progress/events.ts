/** What the user of a cluster sees of warnings, presence and leases. */
import type { RollcallError } from '../../../src/errors.ts'
import type { LeaseVoting } from '../../scenario/scenario.ts'
import type { WatchedLife } from '../checker.ts'

export type StateEvent =
  | { readonly type: 'warning'; readonly warning: Pick<RollcallError, 'code' | 'message'> }
  /** Versions rise with each write in the run. */
  | { readonly type: 'presence-set'; readonly version: number; readonly bytes: number }
  /** `owner` is an instance. The version is 0 once the entry is gone. */
  | { readonly type: 'presence-seen'; readonly owner: string; readonly version: number }
  | {
      readonly type: 'lease'
      readonly name: string
      readonly voting: LeaseVoting
      readonly role: 'candidate' | 'holder' | 'none'
    }

/** Whether the event is the warning that nothing reaches that peer. */
export function warnsOfNoPath(event: StateEvent, { name }: WatchedLife): boolean {
  if (event.type !== 'warning') return false
  return event.warning.code === 'ROLLCALL_TIMEOUT' && event.warning.message.includes(JSON.stringify(name))
}
