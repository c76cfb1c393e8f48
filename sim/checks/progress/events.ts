/** What the user of a cluster sees of warnings, presence and leases. */
import type { RollcallError } from '../../../src/errors.ts'

export interface Voting {
  readonly voters: readonly string[]
  readonly leaseMs: number
}

export type StateEvent =
  | { readonly type: 'warning'; readonly warning: Pick<RollcallError, 'code' | 'message'> }
  /** Versions rise with each write in the run. */
  | { readonly type: 'presence-set'; readonly version: number; readonly bytes: number }
  /** `owner` is an instance. The version is 0 once the entry is gone. */
  | { readonly type: 'presence-seen'; readonly owner: string; readonly version: number }
  | {
      readonly type: 'lease'
      readonly name: string
      readonly voting: Voting
      readonly role: 'candidate' | 'holder' | 'none'
    }

/** Whether the event is the warning that nothing reaches that peer. */
export function warnsOfNoPath(event: StateEvent, { name }: { readonly name: string }): boolean {
  if (event.type !== 'warning') return false
  return event.warning.code === 'ROLLCALL_TIMEOUT' && event.warning.message.includes(JSON.stringify(name))
}
