/** Finds the peers that members keep off their lists. Only the member that hides one knows of it. */
import { escaped } from '../../input/characters.ts'
import type { HidingOption } from '../../cluster/view/view.ts'
import { HIDDEN } from '../../cluster/history/evidence/codec.ts'
import { namesText } from '../text.ts'
import { type Account, groupedBy, type Observation } from './observation.ts'

export interface Hidden {
  readonly name: string
  /** The member that hides it, and by which of its options. */
  readonly by: string
  readonly option: HidingOption
}

const MOST_GROUPS = 4

const REMEDIES: Readonly<Record<HidingOption, string>> = {
  readMetadata: 'correct the hidden member’s metadata, or let `readMetadata` accept it',
  admit: 'if the hidden member belongs on those lists, correct `admit` or that member',
}

/** Those among the listed names, sorted. */
export function hiddenIn(accounts: readonly Account[], listed: ReadonlySet<string>): readonly Hidden[] {
  const all = accounts
    .flatMap(({ observations }) => observations)
    .flatMap((each) => {
      const option = optionOf(each)
      return option !== undefined && listed.has(each.name) ? { name: each.name, by: each.seenBy, option } : []
    })
  return groupedBy(all, ({ name, by }) => JSON.stringify([name, by]))
    .map(([first]) => first)
    .sort((one, other) => ((one.name === other.name ? one.by < other.by : one.name < other.name) ? -1 : 1))
}

/** A member names only a few of its hidden peers, unless it is asked about one. */
export function hidesMore({ observations }: Account): boolean {
  const named = observations.filter((each) => optionOf(each) !== undefined)
  return named.some(({ count = 0 }) => count > named.length)
}

/** A paragraph, or nothing. */
export function hiddenLines(hidden: readonly Hidden[] = []): readonly string[] {
  if (hidden.length === 0) return []
  const peers = groupedBy(hidden, ({ name, option }) => `${option} ${name}`)
  const groups = groupedBy(peers, (group) => JSON.stringify([group[0].option, ...group.map(({ by }) => by)]))
  const texts = groups.slice(0, MOST_GROUPS).map((group) => {
    const [first] = group
    const hiders = `${namesText(first.map(({ by }) => by))} ${first.length > 1 ? 'hide' : 'hides'}`
    return `  ${hiders} ${namesText(group.map(([{ name }]) => name))}, by the option \`${first[0].option}\``
  })
  const remedies = new Set(hidden.map(({ option }) => REMEDIES[option]))
  return [
    'The lists differ: some running members are hidden from `members()`.',
    ...texts.map(escaped),
    ...(groups.length > MOST_GROUPS ? ['  and others; --json has all that were reported'] : []),
    `Remedy: ${[...remedies].join('; ')}. The warnings of those that hide it have the details.`,
  ]
}

function optionOf({ cause }: Observation): HidingOption | undefined {
  return (Object.keys(HIDDEN) as HidingOption[]).find((option) => HIDDEN[option] === cause)
}
