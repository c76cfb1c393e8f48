/** Lays out the rows of a drawing: which members each has, and where it is. */
import { isAboutProcess, KIND } from './events.ts'
import type { Picture } from './picture.ts'
import { textWidth, wrapped } from './svg.ts'
import { hostsText, shortHostsText } from './words.ts'

/** A row of the drawing, for whoever points at it. */
export interface Row {
  readonly y: number
  readonly height: number
  readonly panel: number
  /** By number. */
  readonly members: readonly number[]
}

/** The room for rows. Members share it, as far as each is still seen. */
const ROOM = 560
const NAMED_HEIGHT = 12
const HEADING_LINE = 15
const MOST_HEADING_LINES = 3
/** Room for `m100 to m199`. A group with a longer name is counted instead. */
const GROUP_LABEL_WIDTH = 84

interface Label {
  readonly y: number
  readonly words: string
  readonly kind: 'head' | 'name' | 'soft'
  /** All of a heading that has several lines. */
  readonly whole?: string
}

/**
 * In each panel a block for each group of members. Members that something was done to have high rows of their own; those that no observer
 * ever doubted or marked as indirect share one. If the others are too many to be named, they are sorted by when they were first doubted: then noise becomes a curve.
 */
export function rowsOf(
  { hosts, bands, events, panels, headings, memberless, memberCount, backends }: Picture,
  top: number,
  headingRoom: number = Infinity,
): { readonly rows: readonly Row[]; readonly texts: readonly Label[]; readonly height: number } {
  if (memberCount === 0) return { rows: [], texts: [], height: top }
  const special = new Set(bands.flatMap((band) => band.hosts))
  if (special.size * panels.length > 24) special.clear()
  const doubtedMs = panels.map((panel) => {
    const observers = new Set(panel)
    const first = new Map<number, number>()
    for (const { atMs, kind, observer, subject } of events) {
      const isDoubt = kind !== KIND.join && kind !== KIND.busy && kind !== KIND.responsive && !isAboutProcess(kind)
      if (isDoubt && observers.has(observer) && !first.has(subject)) first.set(subject, atMs)
    }
    return first
  })
  const blocks = panels.flatMap((_, panel) =>
    panels.map((all, index) => {
      const side = all.filter((host) => !memberless.includes(host))
      const others = side.filter((member) => !special.has(member))
      const calm = others.filter((member) => doubtedMs[panel]?.has(member) !== true)
      const own = side.filter((member) => special.has(member))
      return calm.length > 3
        ? { panel, index, side, own, calm, rest: others.filter((member) => !calm.includes(member)) }
        : { panel, index, side, own, calm: [], rest: others }
    }),
  )
  const count = blocks.reduce((sum, { rest }) => sum + rest.length, 0)
  const fixed = blocks.reduce((sum, { own, calm }) => sum + own.length + Math.min(1, calm.length), 0) * 17
  const fitting = Math.floor((ROOM - fixed) / Math.max(1, count))
  const high = fitting >= NAMED_HEIGHT ? Math.min(17, fitting) : Math.max(1, Math.min(4, fitting))
  const rows: Row[] = []
  const texts: Label[] = []
  let y = top
  const add = (panel: number, members: readonly number[], height: number, words?: string): void => {
    rows.push({ y, height, panel, members })
    if (words !== undefined) texts.push({ y: y + height / 2 + 3.5, words, kind: members.length > 1 ? 'soft' : 'name' })
    y += height
  }
  const addHeading = (whole: string, baseline: number): void => {
    const lines = wrapped(whole, headingRoom, MOST_HEADING_LINES)
    texts.push(
      ...lines.map((words, line) => ({ y: y + baseline + line * HEADING_LINE, words, whole, kind: 'head' as const })),
    )
    y += 20 + (lines.length - 1) * HEADING_LINE
  }
  const nameOf = (host: number | undefined): string => hosts[host ?? 0]?.name ?? ''
  for (const { panel, index, side, own, calm, rest } of blocks) {
    if (index === 0) addHeading(headings[panel] ?? '', 13)
    const groupText = (members: readonly number[]): string => {
      const names = shortHostsText(members.map(nameOf))
      return textWidth(names) <= GROUP_LABEL_WIDTH
        ? names
        : `${members.length} ${members.length === side.length ? 'members' : 'others'}`
    }
    // A single observer has no view of itself.
    const isSelf = panel === index && side.length === 1 && hosts.length > 1
    const isNamed = high >= NAMED_HEIGHT || rest.length <= 3
    for (const member of isSelf ? [] : isNamed ? side.filter((one) => !calm.includes(one)) : own)
      add(panel, [member], high >= NAMED_HEIGHT ? high : special.has(member) ? 17 : NAMED_HEIGHT + 1, nameOf(member))
    if (calm.length > 0) add(panel, calm, 17, groupText(calm))
    if (!isNamed) {
      const order = rest.toSorted(
        (one, other) =>
          (doubtedMs[panel]?.get(one) ?? Infinity) - (doubtedMs[panel]?.get(other) ?? Infinity) || one - other,
      )
      if (order.length * high >= 10)
        texts.push({ y: y + (order.length * high) / 2 + 3.5, words: groupText(rest), kind: 'soft' })
      for (const member of order) add(panel, [member], high)
    }
    y += index === panels.length - 1 ? 16 : isSelf ? 0 : 5
  }
  const unexpected = memberless.filter((host) => !backends.includes(host))
  if (unexpected.length > 0) addHeading(`No member on ${hostsText(unexpected.map(nameOf), 4)}`, 8)
  return { rows, texts, height: y - 6 }
}
