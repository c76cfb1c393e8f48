/** What members say, and the table that is made of it. */
import { podName } from '../../ordinary.ts'
import { median } from '../bench/figures.ts'

export interface Told {
  readonly what: 'join' | 'leave'
  readonly about: string
}

/** How long it took in one cluster until all others knew; infinite if somebody never did. */
export interface Round {
  readonly joinedMs: number
  readonly killedMs: number
  readonly frozenMs: number
  readonly leftMs: number
  /** How many of the blocked members some peer removed. Only for Node libraries. */
  readonly falseRemovals?: number | undefined
}

/** The members that block their event loop, and for how many milliseconds. */
export const BLOCKS: ReadonlyMap<string, number> = new Map([[podName(2), 200], [podName(3), 2000], [podName(4), 8000]])

export interface Load {
  readonly packets: number
  readonly bytes: number
  readonly cpuMs: number
}

/** Reads `join: m3`, and also the log of serf: `serf: EventMemberFailed: m3 127.0.0.1`. */
export function toldBy(line: string): Told | undefined {
  const [, what = '', about = ''] = /(?:^|EventMember)(join|leave|failed): ([\w-]+)/i.exec(line) ?? []
  if (about === '') return undefined
  return { what: what.toLowerCase() === 'join' ? 'join' : 'leave', about }
}

/** With two significant digits. */
function short(value: number): string {
  return Number(value.toPrecision(2)).toLocaleString('en')
}

export const HEAD = `| Library | Join | Killed | Paused | Leave | False removals | Packets | Bytes | CPU, ms |
| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |`

/** Times are medians in seconds, with the longest in brackets. */
export function rowOf(title: string, load: Load, rounds: readonly Round[], waitMs: number): string {
  const seconds = (ms: number): string => (ms === Infinity ? `> ${waitMs / 1000}` : short(ms / 1000))
  const times = (['joinedMs', 'killedMs', 'frozenMs', 'leftMs'] as const).map((of) => {
    const all = rounds.map((round) => round[of])
    return `${seconds(median(all))} (${seconds(Math.max(...all))})`
  })
  const counts = rounds.flatMap(({ falseRemovals }) => falseRemovals ?? [])
  const removed = counts.length === 0 ? 'n/a' : `${counts.reduce((sum, count) => sum + count)} of ${counts.length * BLOCKS.size}`
  return `| ${[title, ...times, removed, short(load.packets), short(load.bytes), short(load.cpuMs)].join(' | ')} |`
}
