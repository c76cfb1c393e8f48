/** Measures the outages of a run from the steps that were carried out. */
import { applyBarrierChange, changesBarriers } from '../checks/barrier-changes.ts'
import { Barriers } from '../network/barriers.ts'
import { endsProcess, type Step } from '../scenario/scenario.ts'
import type { Run } from './run.ts'

/** The longest time for which a link was blocked, or a host was stalled, disconnected, or down before a restart. */
export function longestOutageMs<S, M>({ sim, report }: Run<S, M>): number {
  const endMs = sim.record.quietMs ?? report.endedAtMs
  const steps = sim.record.steps.filter(({ atMs }) => atMs <= endMs)
  return Math.round(Math.max(longestBarrierMs(steps, sim.hosts, endMs), ...otherOutagesMs(steps, endMs)))
}

/** By link, since one may stay blocked through several partitions and partial heals. */
function longestBarrierMs(steps: readonly Step[], hosts: readonly string[], endMs: number): number {
  const barriers = new Barriers()
  hosts.forEach(() => barriers.add())
  const numbered = (names: readonly string[]): readonly number[] => names.map((name) => hosts.indexOf(name))
  const links = hosts.flatMap((_from, from) => hosts.map((_to, to) => ({ from, to, blockedMs: 0 })))
  const changes = steps.filter(changesBarriers)
  let longestMs = 0
  for (const [index, step] of changes.entries()) {
    applyBarrierChange(barriers, step, numbered)
    const forMs = (changes[index + 1]?.atMs ?? endMs) - step.atMs
    for (const link of links) {
      link.blockedMs = barriers.blocked(link.from, link.to) ? link.blockedMs + forMs : 0
      longestMs = Math.max(longestMs, link.blockedMs)
    }
  }
  return longestMs
}

function* otherOutagesMs(steps: readonly Step[], endMs: number): Generator<number> {
  const downSinceMs = new Map<string, number>()
  for (const [index, step] of steps.entries()) {
    if (step.do === 'hold' || step.do === 'disconnect') {
      yield Math.min(step.forMs, endMs - step.atMs)
    } else if (step.do === 'restart') {
      yield step.atMs - (downSinceMs.get(step.host) ?? step.atMs)
      downSinceMs.delete(step.host)
    } else if (endsProcess(step)) {
      if (!downSinceMs.has(step.host)) downSinceMs.set(step.host, step.atMs)
    } else if (isStall(step) && !downSinceMs.has(step.host)) {
      const ends = (later: Step): boolean => (endsProcess(later) || later.do === 'restart') && later.host === step.host
      yield Math.min(step.forMs, (steps.slice(index).find(ends)?.atMs ?? endMs) - step.atMs)
    }
  }
}

function isStall(step: Step): step is Extract<Step, { readonly do: 'pause' | 'block' | 'block-service' }> {
  return step.do === 'pause' || step.do === 'block' || (step.do === 'block-service' && step.sliceMs === undefined)
}
