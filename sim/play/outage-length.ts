/** Measures the outages of a run from its record, and those of a scenario from its steps. */
import type { Entry, RecordedStep } from '../record/command.ts'
import { linkStates } from '../record/links.ts'
import { periodsOf } from '../record/periods.ts'
import { traitsOf } from '../scenario/actions.ts'
import { endMs as lastStepMs, hostsOf, isTimed, type Scenario, type Step } from '../scenario/scenario.ts'
import type { Run } from './run.ts'

/** The longest time for which a link was blocked, or a host was stalled, disconnected, failing over, or down before a restart. */
export function longestOutageMs<S, M>({ sim: { record, hosts }, report }: Run<S, M>): number {
  return longestMsOf(record.entries, hosts, record.quietMs ?? report.endedAtMs)
}

/** The same for the timed steps of a scenario. */
export function longestPlannedOutageMs(scenario: Scenario): number {
  const isRecorded = (step: Step): step is RecordedStep => step.do !== 'call' && traitsOf(step).effect !== 'message'
  const hosts = [...hostsOf(scenario), ...(scenario.backends ?? [])]
  return longestMsOf(scenario.steps.filter(isRecorded).filter(isTimed), hosts, lastStepMs(scenario))
}

function longestMsOf(entries: readonly Entry[], hosts: readonly string[], endMs: number): number {
  const { steps, downtimes } = periodsOf(entries, hosts)
  const outages = [
    ...steps.filter(({ step }) => ['silence', 'refusal', 'stall'].includes(traitsOf(step).effect)),
    ...downtimes.filter(({ toMs }) => toMs <= endMs),
  ]
  const longestMs = outages.reduce((most, { fromMs, toMs }) => Math.max(most, Math.min(toMs, endMs) - fromMs), 0)
  return Math.round(Math.max(longestMs, longestBarrierMs(entries, hosts, endMs)))
}

/** By link, since one may stay blocked through several partitions and partial heals. */
function longestBarrierMs(entries: readonly Entry[], hosts: readonly string[], endMs: number): number {
  const blockedMs = new Float64Array(hosts.length * hosts.length)
  let longestMs = 0
  for (const { fromMs, toMs, blocked } of linkStates(entries, hosts)) {
    if (fromMs >= endMs) break
    for (let from = 0; from < blocked.size; from++) {
      for (let to = 0; to < blocked.size; to++) {
        const link = from * hosts.length + to
        const totalMs = blocked.has(from, to) ? (blockedMs[link] ?? 0) + Math.min(toMs, endMs) - fromMs : 0
        blockedMs[link] = totalMs
        longestMs = Math.max(longestMs, totalMs)
      }
    }
  }
  return longestMs
}
