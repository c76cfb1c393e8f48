/** Groups the observers of a run by the partitions that separated them, and names each group. */
import type { RecordedHost } from './history.ts'
import type { Period, Uptime } from './uptime.ts'
import type { Fact } from './views.ts'
import { hostsText } from './words.ts'

/** More would leave no room for any. */
const MOST_PANELS = 4

export interface Panels {
  /** Observers that were never parted for long: what they see is drawn together. Each host is in one. */
  readonly panels: readonly (readonly number[])[]
  /** By panel. */
  readonly headings: readonly string[]
}

interface Split {
  readonly sides: readonly number[]
  readonly periods: Period[]
  totalMs: number
}

/** The partitions that last longest decide, as long as there are not too many panels. */
export function panelsOf(
  facts: readonly Fact[],
  hosts: readonly RecordedHost[],
  uptime: Uptime,
  endMs: number,
): Panels {
  const all = [...hosts.keys()]
  const shown: Period[] = []
  let keys = all.map(() => '')
  for (const { sides, periods } of splitsOf(facts, endMs)) {
    const observers = all.filter((host) => periods.some((period) => uptime.ranDuring(host, period)))
    if (new Set(observers.map((host) => sides[host])).size < 2) continue
    const finer = refined(keys, sides, observers)
    if (new Set(finer).size > MOST_PANELS) continue
    keys = finer
    shown.push(...periods)
  }
  const panels = [...new Set(keys)].map((key) => all.filter((host) => keys[host] === key))
  if (panels.length === 1)
    return { panels, headings: [hosts.length === 1 ? 'The process' : 'What the members see of one another'] }

  const lastMs = Math.max(...shown.map(({ toMs }) => toMs))
  const named = (observers: readonly number[]): string =>
    hostsText(
      observers.map((host) => hosts[host]?.name ?? ''),
      4,
    )
  const headings = panels.map((panel) => {
    const observers = panel.filter((host) => uptime.hadMember(host))
    if (!observers.some((host) => uptime.ranAt(host, lastMs) || uptime.ranAt(host, endMs)))
      return `What ${named(observers)} saw before ending`
    return `What ${named(observers)} ${observers.length === 1 ? 'sees' : 'see'}`
  })
  return { panels, headings }
}

/** The longest first. */
function splitsOf(facts: readonly Fact[], endMs: number): readonly Split[] {
  const splits = new Map<string, Split>()
  facts.forEach(({ fromMs, sides }, index) => {
    const toMs = facts[index + 1]?.fromMs ?? endMs
    const split = splits.getOrInsertComputed(sides.join(), () => ({ sides, periods: [], totalMs: 0 }))
    split.periods.push({ fromMs, toMs })
    split.totalMs += toMs - fromMs
  })
  return [...splits.values()].sort((one, other) => other.totalMs - one.totalMs)
}

/** Divides each group by side. A part without an observer stays with one that has some, since its own panel would be empty. */
function refined(keys: readonly string[], sides: readonly number[], observers: readonly number[]): string[] {
  return keys.map((key, host) => {
    const peers = observers.filter((observer) => keys[observer] === key)
    const peer = peers.find((observer) => sides[observer] === sides[host]) ?? peers[0]
    return peer === undefined ? key : `${key} ${sides[peer]}`
  })
}
