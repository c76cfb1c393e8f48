/** Explains a silent failover to the reader of a failure. It leaves no error in any log. */
import { actionOf } from '../scenario/actions.ts'
import { namedIn, type Step } from '../scenario/scenario.ts'
import { enumerated } from '../scenario/sentences.ts'
import { withNote } from './readiness-note.ts'
import type { PlayFailure } from './report.ts'

/** `steps` are those that were carried out. */
export function withFailoverNote(failure: PlayFailure, steps: readonly Step[]): PlayFailure {
  const named = steps.filter((step) => actionOf(step) === 'silent-failover').flatMap(namedIn)
  if (named.length === 0) return failure
  return withNote(
    failure,
    `\nAfter the silent failover of ${enumerated([...new Set(named.map(({ host }) => host))])}, ` +
      'old connections get no reply and no reset, as when a machine is replaced. ' +
      'TCP gives up after about 15 minutes, or never if the connection is idle. ' +
      'A client needs a socket timeout that closes the connection, and keep-alives or pings while it is idle.',
  )
}
