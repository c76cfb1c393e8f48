/** Recognizes a partial partition in the record of a run, whichever steps led to it. */
import { linkStates } from '../record/links.ts'
import { periodsOf } from '../record/periods.ts'
import type { PartialKind } from '../scenario/constraints.ts'
import type { Run } from './run.ts'

/** Whether, for some time, a link between running members was blocked in this way while another member reached them all. */
export function hadPartialPartition<S, M>({ scenario, sim: { record, hosts } }: Run<S, M>, kind: PartialKind): boolean {
  const members = hosts.filter((host) => scenario.backends?.includes(host) !== true)
  const { downtimes } = periodsOf(record.entries, hosts)
  const changesMs = [...new Set(downtimes.flatMap(({ fromMs, toMs }) => [fromMs, toMs]))]
  const runningAt = (ms: number): readonly string[] => {
    const down = new Set(downtimes.filter(({ fromMs, toMs }) => fromMs <= ms && ms < toMs).map(({ host }) => host))
    return members.filter((host) => !down.has(host))
  }
  for (const { fromMs, toMs, blocked } of linkStates(record.entries, hosts)) {
    if (blocked.isEmpty) continue
    const isOfKind = (from: number, to: number): boolean =>
      kind === 'firewall' ? blocked.hasFirewall(from, to) : blocked.isSevered(from, to)
    for (const atMs of [fromMs, ...changesMs.filter((ms) => fromMs < ms && ms < toMs)]) {
      const running = blocked.numbered(runningAt(atMs))
      const isBridge = (one: number): boolean =>
        running.every((other) => !blocked.has(one, other) && !blocked.has(other, one))
      if (running.some(isBridge) && running.some((from) => running.some((to) => isOfKind(from, to)))) return true
    }
  }
  return false
}
