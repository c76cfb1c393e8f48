/** Why a run of a task has ended, in words. */
import type { AbortKind } from '../../../src/runtime/task-activity.ts'
import { abridged } from '../../kernel/long-lines.ts'
import type { TaskRun } from '../../kernel/task-record.ts'
import { durationText, timeText } from '../words.ts'

const LONGEST_ERROR = 160

/** Each begins with the `kind` that the task has seen. */
const ABORTS: Readonly<Record<AbortKind, string>> = {
  moved: 'moved to another host',
  dropped: 'dropped by its host',
  leaving: 'leaving, by a leave or close()',
  lost: 'lost, since it may have run elsewhere',
  failed: 'failed, since it ended by itself',
}

/** Empty if it runs, and nothing is wrong with it. */
export function endingOf({ abort, error, isUnstoppable, end }: TaskRun): string {
  const thrown = abridged(error?.text ?? '', LONGEST_ERROR)
  const reason = abort && (error?.isBeforeAbort === true ? `failed: ${thrown}` : ABORTS[abort.kind])
  const stopMs = abort === undefined || end === undefined ? 0 : end.atMs - abort.atMs
  const clauses = [
    isUnstoppable && 'cannot be stopped',
    reason,
    error?.isBeforeAbort === false && `it threw while it stopped: ${thrown}`,
    abort !== undefined && end === undefined && `it has been stopping since ${timeText(abort.atMs)}`,
    end?.byProcess === undefined && stopMs >= 1 && `it took ${durationText(stopMs)} to stop`,
    end?.byProcess !== undefined &&
      `its process ${end.byProcess}${abort === undefined ? '' : ' before it had stopped'}`,
  ]
  return clauses.filter((clause) => typeof clause === 'string').join('; ')
}
