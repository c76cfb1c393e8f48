/** Lists the TCP connections that a process still has open, although their other end is gone. A hang often waits on one. */
import { timeText } from '../kernel/excerpt.ts'
import type { Machine } from '../machine/machine.ts'
import type { HalfOpen } from '../machine/tcp-watch.ts'
import { durationText } from '../report/words.ts'

const SHOWN_LINES = 4

/** Clients come first, and the equal connections of a pool share a line. */
export function halfOpenLines(machines: readonly Machine[]): readonly string[] {
  const connections = machines.flatMap(({ tcp }) => tcp?.halfOpen() ?? [])
  if (connections.length === 0) return []
  const counts = new Map<string, number>()
  for (const line of connections.toSorted((one, other) => Number(other.isClient) - Number(one.isClient)).map(lineOf))
    counts.set(line, (counts.get(line) ?? 0) + 1)
  const groups = [...counts]
  const omitted = groups.slice(SHOWN_LINES).reduce((sum, [, count]) => sum + count, 0)
  return [
    'Open connections whose other end is gone, and since when:',
    ...groups.slice(0, SHOWN_LINES).map(([line, count]) => (count === 1 ? line : `${line} (${count} connections)`)),
    ...(omitted === 0 ? [] : [`${' '.repeat(16)}and ${omitted} more`]),
  ]
}

function lineOf({ host, peer, port, isClient, sinceMs, isIdle, keepAliveMs }: HalfOpen): string {
  const ends = isClient ? `to ${peer}:${port}` : `from ${peer} (client of port ${port})`
  const keepAlive = keepAliveMs === undefined ? 'no keep-alive' : `keep-alive after ${durationText(keepAliveMs)}`
  const state = isIdle ? `idle, ${keepAlive}` : 'retransmitting data, which suspends any keep-alive'
  return `${timeText(sinceMs).padStart(14)}  ${host}: ${ends}, ${state}`
}
