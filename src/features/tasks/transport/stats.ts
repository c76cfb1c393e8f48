import { counter, gauge, type StatRule } from '../../../cluster/client/metrics.ts'

/** The tasks of one name on this member. */
export interface TaskStats {
  /** Keys that run here, including those that are stopping. */
  readonly running: number
  /** Keys that wait for other hosts, for `minHosts` or for a restart, are lent to other hosts, or cannot be stopped. */
  readonly waiting: number
  /** Restarts of tasks that threw or ended early. */
  readonly restarts: number
}

const LABEL = 'tasks'

export const TASK_METRICS: readonly StatRule[] = [
  gauge('tasks.*.running', 'tasks_running', 'tasks that run on this member', LABEL),
  gauge(
    'tasks.*.waiting',
    'tasks_waiting',
    'tasks that wait for other hosts, `minHosts` or a restart, are lent, or cannot be stopped',
    LABEL,
  ),
  counter('tasks.*.restarts', 'task_restarts', 'restarts of tasks that threw or ended early', LABEL),
]
