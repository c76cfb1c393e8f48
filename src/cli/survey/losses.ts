/** Finds the members whose hosts lose packets, by their own reports. */
import { escaped } from '../../input/characters.ts'
import { LOSSY } from '../../cluster/history/evidence/codec.ts'
import { duration, namesText } from '../text.ts'
import type { Account } from './observation.ts'

export interface Lossy {
  readonly name: string
  /** Of its latest round trips, those that have failed. */
  readonly percent: number
  /** Since it noticed that. */
  readonly ageMs: number
}

/** Sorted by name. */
export function lossyIn(accounts: readonly Account[]): readonly Lossy[] {
  return accounts
    .flatMap(({ observations }) => observations.find(({ cause }) => cause === LOSSY) ?? [])
    .map(({ seenBy, count = 0, ageMs }) => ({ name: seenBy, percent: count, ageMs }))
    .sort((one, other) => (one.name < other.name ? -1 : 1))
}

/** A paragraph, or nothing. */
export function lossLines(lossy: readonly Lossy[] = []): readonly string[] {
  const [first, second] = lossy
  if (first === undefined) return []
  if (second === undefined) {
    return [
      `${first.name} is losing packets: ${first.percent} % of its latest round trips failed. It noticed that ${duration(first.ageMs)} ago.`,
      // A loss that all share may have been noticed by one member so far.
      'Remedy: check the network interface, link and firewall of its host for packet loss, and then the network that it shares with its peers.',
    ].map(escaped)
  }
  const worst = Math.max(...lossy.map(({ percent }) => percent))
  return [
    `${namesText(lossy.map(({ name }) => name))} are losing packets: up to ${worst} % of their latest round trips failed.`,
    'Remedy: check their hosts, and the network that they share, for packet loss.',
  ].map(escaped)
}
