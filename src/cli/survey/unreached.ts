/** What the commands say about peers that a member, or this machine, does not reach at their advertised address. */
import { escaped } from '../../input/characters.ts'
import type { Cluster } from '../../api/cluster.ts'
import { namesText } from '../text.ts'
import { type BrokenLink, linkTexts } from './links.ts'
import type { Sides, Unreached } from './sides.ts'

export const REACH_REMEDY =
  'run this again, since such a peer may have stalled or failed just now. If it lasts, check that UDP passes to that address. Behind NAT or published ports, set advertise.host and advertise.port on every member'

/** A partial partition explains its own silent links, in both directions. */
export function withoutBrokenLinks(
  unreached: readonly Unreached[],
  links: readonly BrokenLink[],
): readonly Unreached[] {
  const isBroken = (from: string, to: string): boolean => links.some((link) => link.from === from && link.to === to)
  return unreached.filter(({ from, to }) => !isBroken(from, to) && !isBroken(to, from))
}

/** Those that an observer leaves out, because this machine reaches them only at a seed's address. Other sides are missing anyway. */
export function omittedBy(
  observer: Pick<Cluster, 'member'>,
  { elsewhere, sides = [] }: { readonly elsewhere: readonly string[]; readonly sides?: Sides | undefined },
): readonly string[] {
  return sides.length > 0 ? [] : elsewhere.filter((name) => observer.member(name) === undefined)
}

export function omittedLines(names: readonly string[]): readonly string[] {
  if (names.length === 0) return []
  return [`The list below lacks ${escaped(namesText(names))}, whose advertised address this machine cannot reach.`]
}

/** Such as `a and b cannot reach c (172.17.0.2:7390)`. */
export function unreachedTexts(unreached: readonly Unreached[]): readonly string[] {
  return linkTexts(unreached.map(({ from, to, address }) => ({ from, to: `${to} (${address})` })))
}

/** A paragraph, or nothing. */
export function unreachedLines(unreached: readonly Unreached[] = []): readonly string[] {
  if (unreached.length === 0) return []
  return [
    'Some members get no reply at the address that a peer advertises.',
    ...unreachedTexts(unreached).map((text) => `  ${text}`),
    `Remedy: ${REACH_REMEDY}.`,
  ]
}
