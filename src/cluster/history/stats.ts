import { counter, type StatRule } from '../client/metrics.ts'
import { OWN_CAUSES, REFUSAL_CAUSES, REMOVAL_CAUSES } from './incident.ts'

/** The counts behind `cluster.history()`, since the start. */
export interface HistoryStats {
  /** By cause. Each attempt of a refused address counts. */
  readonly incidents: Readonly<Record<string, number>>
}

/** Every series exists from the start, so that a rate over it sees the first incident. */
export function noIncidents(): Record<string, number> {
  return Object.fromEntries([...REMOVAL_CAUSES, ...OWN_CAUSES, ...REFUSAL_CAUSES].map((cause) => [cause, 0]))
}

export const HISTORY_METRICS: readonly StatRule[] = [
  counter(
    'history.incidents.*',
    'incidents',
    'removals of peers (`left`, `exited`, `port-closed`, `no-reply`, `hung`, `replaced`), trouble of this member (`stalled`, `cut-off`), and refused attempts to join (`wrong-key`, `wrong-cluster`, `not-allowed`)',
    'cause',
  ),
]
