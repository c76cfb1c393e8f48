/**
 * Draws a run: one panel for each group of observers that were parted for long, in it a row for each member, whose fill is the share
 * of those observers that list, suspect or miss it. So rows grow with groups times members, not with the square of the members.
 * What the observers believe is an area, what is true is a line: blue under a line is a belief that is out of date.
 */
import { axis } from './axis.ts'
import type { Band } from './bands.ts'
import { delayLabels } from './delay-labels.ts'
import { applicationLanes } from './lanes.ts'
import { logRows } from './log-rows.ts'
import type { Picture } from './picture.ts'
import { type Row, rowsOf } from './rows.ts'
import { BRIEFLY, type Samples, type Seen } from './samples.ts'
import { axisBreak, headingWidth, labelBoxes, rowLabel, short, text, textWidth, timed, wrapped } from './svg.ts'
import { taskLanes } from './tasks/lanes.ts'
import { ratesOf } from './traffic.ts'
import { durationText } from './words.ts'

export interface Drawing {
  readonly svg: string
  readonly width: number
  readonly height: number
  /** Where time begins; it ends at the right edge. */
  readonly left: number
  /** Where the faults end and the rows begin. */
  readonly top: number
  readonly rows: readonly Row[]
  /** Whether it marks a removal that is too short to show as an area. */
  readonly marksRemovals: boolean
}

/** Steps of time in a drawing: about one for each pixel of the wide one. */
export const STEPS = 840
/** Rows that take more room than this push the axis off a laptop's screen, so they get a second one above. */
const TALL = 400
const LANE = 22
const LABEL_LINE = 14
/** More lanes would push the picture off the screen. */
const MOST_LANES = 10

/** Draws what `picture.scale` shows. `leastTop` keeps the rows in place while a reader zooms. */
export function drawn(picture: Picture, samples: Samples, width: number, leastTop = 0): Drawing {
  const { hosts, scale } = picture
  const bands = picture.bands.filter(({ fromMs, toMs }) => scale.shows(fromMs, toMs))
  const isAlone = hosts.length === 1 || picture.memberCount === 0
  const layout = rowsOf(picture, 0)
  const groupLabels = layout.texts.filter(({ kind }) => kind === 'soft')
  const left = Math.ceil(Math.max(52, ...hosts.map(({ name }) => Math.min(110, textWidth(name))), textWidth(`${hosts.length} others`), ...groupLabels.map(({ words }) => textWidth(words) + 2))) + 8
  const across = (part: number): number => left + part * (width - left)
  const x = (ms: number): number => across(scale.at(ms))
  const out: string[] = []
  const { marks, height: lanesHeight } = lanesOf([...bands, ...healsOf(picture)].sort((one, other) => one.fromMs - other.fromMs), x, width)
  const top = Math.max(leastTop, lanesHeight)
  const hasUpperAxis = layout.height > TALL
  const { rows, texts, height: seenTo } = rowsOf(picture, top + (hasUpperAxis ? 20 : 0), (width - left) / 1.15)
  const application = applicationLanes(picture, x, width, seenTo)
  const tasks = taskLanes(picture, x, width, application.height)
  const words = logRows(picture, x, width, tasks.height)
  const bottom = words.height
  // Who is alone has no views, and sends nothing.
  const foot = bottom + (isAlone ? 26 : 134)

  // Areas.
  const areas = { gone: '', alive: '', suspect: '' }
  const flagAreas = { busy: '', indirect: '', leaving: '' }
  let removals = ''
  for (const row of rows) {
    const shown = row.height > 4 ? row.height - 1 : row.height
    const seen = row.members.map((member) => samples.seen[row.panel]?.[member]).filter((one) => one !== undefined)
    const runs = runsOf(seen, Math.max(1, shown))
    for (const step of briefRemovals(seen, runs, shown)) removals += `M${short(Math.min(across(step / STEPS), width - 5))} ${row.y}h3v${shown}h-3z`
    for (const { from, to, alive, suspect, busy, indirect, leaving } of runs) {
      const [x0, x1] = [across(from / STEPS), across(to / STEPS)]
      const box = (y: number, high: number, least = 0): string => (high <= 0 ? '' : `M${short(x0)} ${short(y)}H${short(Math.max(x1, x0 + least))}v${short(high)}H${short(x0)}z`)
      areas.gone += box(row.y, shown - alive - suspect)
      areas.suspect += box(row.y + shown - alive - suspect, suspect, 2)
      areas.alive += box(row.y + shown - alive, alive)
      flagAreas.busy += box(row.y + shown - alive, busy)
      flagAreas.leaving += box(row.y + shown - Math.max(alive, leaving), leaving, 2)
      flagAreas.indirect += box(row.y + shown - indirect, indirect, 2)
    }
  }
  for (const [name, path] of Object.entries(areas)) out.push(`<path class="${name}" d="${path}"/>`)
  for (const [name, path] of Object.entries(flagAreas)) if (path !== '') out.push(`<path class="${name}" d="${path}"/>`)
  const marksRemovals = removals !== ''
  if (marksRemovals) out.push(`<path class="removed" d="${removals}"/>`)

  // What was done, and when: its words above its band, and a thin line through everything where it begins and ends.
  for (const { band, y, textX, lines, hidden } of marks) {
    const [x0, x1] = [x(band.fromMs), x(band.toMs)]
    const edges = [band.fromMs, ...(band.isOpen ? [] : [band.toMs])].filter((ms) => scale.shows(ms))
    const guides = band.kind === 'failure' ? [x1 - 1] : band.kind === 'heal' ? [] : [...new Set(edges.map(x))]
    if (guides.length > 0) out.push(`<path class="guide ${band.kind}" d="${guides.map((at) => `M${short(at)} ${y + LANE - 4}V${foot}`).join('')}"/>`)
    if (hidden) continue
    const label = lines.map((line, index) => text(textX, y + 12 - LABEL_LINE * (lines.length - 1 - index), line, band.kind === 'failure' ? 'label alarm' : 'label', undefined, band.tooltip ?? band.label)).join('')
    out.push(timed(band.kind === 'heal' ? band.toMs : band.fromMs, label))
    out.push(band.toMs > band.fromMs ? `<path class="band ${band.kind}" d="M${short(x0)} ${y + LANE - 4}H${short(Math.max(x1, x0 + 4))}"/>`
      : `<circle class="${band.kind}" cx="${short(Math.min(x0, width - 3))}" cy="${y + LANE - 4}" r="3"/>`)
  }
  const more = marks.filter(({ hidden }) => hidden).length
  if (more > 0) out.push(text(left, lanesHeight - 8, `and ${more} more, of which only the lines are shown`, 'soft'))

  // What was true of a member.
  for (const { kind, fromMs, toMs, hosts: about } of bands) {
    if (kind !== 'down' && kind !== 'still') continue
    for (const { y, height, members } of rows) {
      if (height < 5 || members.length > 1 || !about.includes(members[0] ?? -1)) continue
      out.push(`<path class="truth ${kind}" d="M${short(x(fromMs))} ${short(y + (height - 1) / 2)}H${short(x(toMs))}"/>`)
    }
  }
  out.push(...texts.map(({ y, words, kind, whole }) => (kind === 'head' ? text(left, y, words, 'head', undefined, whole) : rowLabel(left - 7, y, words, kind))))
  out.push(...delayLabels(picture, rows, x))
  const lower = [hasUpperAxis ? axis(scale, across, width, top - 6) : '', application.svg, tasks.svg, words.svg, axis(scale, across, width, bottom + 2)]
  const cuts = scale.stretches.filter(({ isCut }) => isCut)
  const labels = cuts.length === 0 ? [] : labelBoxes([...out, ...lower].join(''))
  for (const { from, to } of cuts) {
    // Not a fill, which would look like a state of the members.
    out.push(axisBreak(across((from + to) / 2), top, bottom, labels))
  }
  out.push(...lower)
  if (isAlone) return { svg: out.join(''), width, height: foot + 4, left, top, rows, marksRemovals }

  /** A line in steps, from 0 at the bottom to 1 at the top. */
  const curve = (values: readonly number[], y: number, high: number): string => {
    const heights = values.map((value) => short(y + high * (1 - value)))
    const changes = heights.flatMap((height, index) => (height === heights[index - 1] ? [] : [`${short(left + (index / heights.length) * (width - left))}V${height}`]))
    return `M${changes.join('H')}H${width}`.replace('V', ' ')
  }
  const rightY = bottom + 46
  const narrow = width < 640
  out.push(text(left, rightY - 7, 'Accuracy', 'head'), text(left + 90, rightY - 7, narrow ? 'of all views' : 'the share of views, of one member by another, that are correct', 'soft'))
  out.push(`<path class="under" d="M${left} ${rightY + 28}H${width}"/><path class="curve" d="${curve([...samples.right], rightY, 28)}"/>`)
  out.push(text(left - 7, rightY + 4, '100%', 'soft', 'end'), text(left - 7, rightY + 32, '0', 'soft', 'end'))

  const rates = ratesOf(picture, Math.floor(width - left))
  const most = Math.max(0.1, ...rates)
  const trafficY = rightY + 58
  out.push(text(left, trafficY - 7, 'Traffic', 'head'), text(left + 58, trafficY - 7, 'kB/s sent per member', 'soft'))
  out.push(`<path class="traffic" d="${curve(rates.map((rate) => rate / most), trafficY, 26)}V${trafficY + 26}H${left}z"/><path class="under" d="M${left} ${trafficY + 26}H${width}"/>`)
  out.push(text(left - 7, trafficY + 4, most.toFixed(1), 'soft', 'end'))
  return { svg: out.join(''), width, height: foot + 4, left, top, rows, marksRemovals }
}

type Bar = Pick<Band, 'fromMs' | 'toMs' | 'isOpen' | 'label' | 'tooltip'> & { readonly kind: Band['kind'] | 'heal' }

/** The time from each heal until the lists agreed. */
function healsOf({ recoveries, scale }: Picture): readonly Bar[] {
  return recoveries.filter(({ kind, outcome, fromMs, toMs }) => kind === 'heal' && outcome === 'agreed' && scale.shows(fromMs, toMs))
    .map(({ fromMs, toMs }) => ({ kind: 'heal', fromMs, toMs, label: `all lists agree ${durationText(toMs - fromMs)} after the heal` }))
}

interface Mark {
  readonly band: Bar
  readonly y: number
  readonly textX: number
  readonly lines: readonly string[]
  readonly hidden: boolean
}

/** Packs what was done into lanes, so that no label meets another. */
function lanesOf(bands: readonly Bar[], x: (ms: number) => number, width: number): { readonly marks: readonly Mark[]; readonly height: number } {
  /** By lane: where it is free. */
  const lanes: number[] = []
  const marks = bands.map((band) => {
    // The failure's label is bold, and must end before its line at the right edge.
    const wide = band.kind === 'failure' ? headingWidth(band.label) : textWidth(band.label)
    const textX = Math.max(0, Math.min(x(band.fromMs), width - wide))
    // A label that is wider than the drawing also takes the lane above its own.
    const lines = wrapped(band.label, width, 2)
    const free = lanes.findIndex((_, first) => lines.every((_line, more) => (lanes[first + more] ?? 0) <= textX))
    const first = free === -1 ? lanes.length : free
    const lane = first + lines.length - 1
    const hidden = lane >= MOST_LANES && band.kind !== 'quiet' && band.kind !== 'failure'
    for (let taken = first; !hidden && taken <= lane; taken++) lanes[taken] = Math.max(x(band.toMs), textX + wide) + 10
    return { band, y: (hidden ? MOST_LANES : lane) * LANE, textX, lines, hidden }
  })
  return { marks, height: lanes.length * LANE + (marks.some(({ hidden }) => hidden) ? 18 : 0) + 10 }
}

interface Run {
  readonly from: number
  readonly to: number
  /** Heights, in whole units of the drawing. */
  readonly alive: number
  readonly suspect: number
  /** Drawn over part of `alive`: from its top, and from its bottom. */
  readonly busy: number
  readonly indirect: number
  /** From the top of `alive`. */
  readonly leaving: number
}

/** A narrower gap in a row is easily overlooked. */
const VISIBLE_STEPS = 6

/** The steps with a removal that leaves no visible gap in the row, because it is soon undone or few observers share it. */
function briefRemovals(seen: readonly Seen[], runs: readonly Run[], height: number): readonly number[] {
  const gaps = new Uint8Array(STEPS)
  for (const { from, to, alive, suspect } of runs) if (alive + suspect < height) gaps.fill(1, from, to)
  return [...gaps.keys()].filter((step) => gaps[step + VISIBLE_STEPS] !== 1 && happened(seen, step, BRIEFLY.removed))
}

function happened(seen: readonly Seen[], step: number, bit: number): boolean {
  return seen.some(({ briefly }) => ((briefly[step] as number) & bit) !== 0)
}

/** Steps that look the same, as one. */
function runsOf(seen: readonly Seen[], height: number): readonly Run[] {
  const runs: Run[] = []
  for (let step = 0; step < STEPS; step++) {
    const watched = seen.filter(({ alive }) => !Number.isNaN(alive[step]))
    const count = watched.length
    if (count === 0) continue
    const living = watched.reduce((sum, { alive }) => sum + (alive[step] as number), 0)
    const suspected = watched.reduce((sum, { suspect }) => sum + (suspect[step] as number), 0)
    const doubted = happened(watched, step, BRIEFLY.suspected)
    const least = suspected > 0 || doubted ? Math.ceil(height / 4) : 0
    const suspect = Math.max(least, Math.round((suspected / count) * height))
    const alive = Math.min(height - suspect, Math.round((living / count) * height))
    const busy = Math.min(alive, Math.round((watched.reduce((sum, one) => sum + (one.busy[step] as number), 0) / count) * height))
    const marked = watched.reduce((sum, one) => sum + (one.indirect[step] as number), 0)
    // One broken link among many members must show, and must not hide that a member is busy.
    const room = Math.max(alive - busy, Math.ceil(alive / 2))
    const indirect = marked === 0 && !happened(watched, step, BRIEFLY.indirect) ? 0 : Math.min(room, Math.max(Math.ceil(height / 4), Math.round((marked / count) * height)))
    const draining = watched.reduce((sum, one) => sum + (one.leaving[step] as number), 0)
    const leaving = draining === 0 && !happened(watched, step, BRIEFLY.leaving) ? 0 : Math.max(Math.ceil(height / 4), Math.min(alive, Math.round((draining / count) * height)))
    const last = runs.at(-1)
    if (last?.to === step && last.alive === alive && last.suspect === suspect && last.busy === busy && last.indirect === indirect && last.leaving === leaving) runs[runs.length - 1] = { ...last, to: step + 1 }
    else runs.push({ from: step, to: step + 1, alive, suspect, busy, indirect, leaving })
  }
  return runs
}
