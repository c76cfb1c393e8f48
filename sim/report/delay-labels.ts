/** Writes into a member's row how long its observers took to notice that it was lost, and to remove it. */
import type { Picture } from './picture.ts'
import type { RowReaction } from './removals.ts'
import type { Row } from './rows.ts'
import { short, text, textWidth, timed } from './svg.ts'
import { durationText } from './words.ts'

const LABEL_HEIGHT = 14
const MARGIN = 6
/** A label covers the lines of its row, and keeps this far from where one begins or ends. */
const LINE_SHOWN = 12

interface Label {
  readonly middle: number
  readonly goneMs: number
  readonly untilMs: number
  /** The first that fits is drawn. */
  readonly choices: readonly string[]
}

export function delayLabels(picture: Picture, rows: readonly Row[], x: (ms: number) => number): readonly string[] {
  const drawn: { readonly middle: number; readonly from: number; readonly to: number }[] = []
  return labelsOf(picture, rows).flatMap(({ middle, goneMs, untilMs, choices }) => {
    const ends = lineEndsAt(picture, rows, middle).map(x)
    const places = [
      x(goneMs) + MARGIN,
      ...ends.map((end) => end + LINE_SHOWN).filter((after) => after > x(goneMs) + MARGIN),
    ]
    const fits = ({ from, words }: { readonly from: number; readonly words: string }): boolean => {
      const to = from + textWidth(words)
      return to <= x(untilMs) - 2 && !ends.some((end) => from < end + LINE_SHOWN && end < to + LINE_SHOWN)
    }
    const chosen = choices.flatMap((words) => places.map((from) => ({ from, words }))).find(fits)
    if (chosen === undefined) return []
    const { from, words } = chosen
    const wide = Math.ceil(textWidth(words)) + 3
    const to = from + wide
    if (drawn.some((one) => Math.abs(one.middle - middle) < LABEL_HEIGHT && one.from < to && from < one.to)) return []
    drawn.push({ middle, from, to })
    const ground = `<path class="gone" d="M${short(from)} ${short(middle - 5)}h${wide}v10h-${wide}z"/>`
    return [timed(goneMs, ground + text(from + 3, middle + 4, words, 'delay'))]
  })
}

/** When the lines of what was true begin and end, in the rows that a label at this height covers. The earliest first. */
function lineEndsAt({ bands, scale }: Picture, rows: readonly Row[], middle: number): readonly number[] {
  const covered = rows.filter(({ y, height }) => Math.abs(y + (height - 1) / 2 - middle) <= LABEL_HEIGHT / 2)
  const members = new Set(covered.flatMap((row) => row.members))
  return bands
    .filter(({ kind, hosts }) => (kind === 'down' || kind === 'still') && hosts.some((host) => members.has(host)))
    .flatMap(({ fromMs, toMs, isOpen }) => (isOpen === true ? [fromMs] : [fromMs, toMs]))
    .filter((ms) => scale.shows(ms))
    .toSorted((one, other) => one - other)
}

function labelsOf({ detections, hosts, scale }: Picture, rows: readonly Row[]): readonly Label[] {
  const rowOf = new Map(rows.map((row) => [`${row.panel} ${row.members.join()}`, row]))
  const middleOf = ({ y, height }: Row): number => y + (height - 1) / 2
  // The delays count from the fault's start, and would seem to belong to another if that were out of view.
  const inView = detections.filter(({ fromMs }) => scale.shows(fromMs))
  return inView.flatMap(({ fromMs, rows: reactions }) => {
    const since = (ms: number): string => durationText(ms - fromMs)
    const own = (reaction: RowReaction, row: Row): readonly Label[] => {
      const { first, goneMs, untilMs } = reaction
      if (goneMs === undefined) return []
      const gone = `gone at +${since(goneMs)}`
      const noticed =
        first === undefined ? [] : [`${hosts[first.observer]?.name} noticed at +${since(first.atMs)}, ${gone}`]
      return [{ middle: middleOf(row), goneMs, untilMs, choices: [...noticed, gone] }]
    }
    /** Rows that are too low for their own labels get one, which says that it is about all of them. */
    const shared = (low: readonly { readonly reaction: RowReaction; readonly row: Row }[]): readonly Label[] => {
      const goneMs = Math.max(...low.map(({ reaction }) => reaction.goneMs ?? Infinity))
      const central = low.toSorted((one, other) => one.row.y - other.row.y)[low.length >> 1]
      if (central === undefined || goneMs === Infinity) return []
      const untilMs = Math.min(...low.map(({ reaction }) => reaction.untilMs))
      const choices = [`all ${low.length} removed after ${since(goneMs)}`, `all gone at +${since(goneMs)}`]
      return [{ middle: middleOf(central.row), goneMs, untilMs, choices }]
    }
    return [...new Set(reactions.map(({ panel }) => panel))].flatMap((panel) => {
      const placed = reactions.flatMap((reaction) => {
        const row = reaction.panel === panel ? rowOf.get(`${panel} ${reaction.subject}`) : undefined
        return row === undefined ? [] : [{ reaction, row }]
      })
      if (placed.length > 1 && placed.some(({ row }) => row.height < LABEL_HEIGHT)) return shared(placed)
      return placed.flatMap(({ reaction, row }) => (row.height < LABEL_HEIGHT - 2 ? [] : own(reaction, row)))
    })
  })
}
