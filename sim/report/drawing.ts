/**
 * Draws a run: one panel for each group of observers that were parted for long, in it a row for each member, whose fill is the share
 * of those observers that list, suspect or miss it. So rows grow with groups times members, not with the square of the members.
 * What the observers believe is an area, what is true is a line: blue under a line is a belief that is out of date.
 */
import { KINDS, type Said, TRAFFIC_BIN_MS } from './history.ts'
import type { Severity } from './log-line.ts'
import { applicationLanes } from './lanes.ts'
import type { Band, Picture, Samples, Seen } from './picture.ts'
import { momentText } from '../scenario/sentences.ts'
import { axisBreak, cutTo, headingWidth, labelBoxes, rowLabel, short, text, textWidth } from './svg.ts'
import { durationText, hostsText } from './words.ts'

/** A row of the drawing, for whoever points at it. */
export interface Row {
  readonly y: number
  readonly height: number
  readonly panel: number
  /** By number. */
  readonly members: readonly number[]
}

export interface Drawing {
  readonly svg: string
  readonly width: number
  readonly height: number
  /** Where time begins; it ends at the right edge. */
  readonly left: number
  readonly rows: readonly Row[]
  /** Whether it marks a removal that is too short to show as an area. */
  readonly marksRemovals: boolean
}

/** Steps of time in a drawing: about one for each pixel of the wide one. */
export const STEPS = 840
/** The room for rows. Members share it, as far as each is still seen. */
const ROOM = 560
const NAMED_HEIGHT = 12
/** Room for `m100 to m199`. A group with a longer name is counted instead. */
const GROUP_LABEL_WIDTH = 84
const LANE = 22
/** More lanes would push the picture off the screen. */
const MOST_LANES = 10

export function drawn(picture: Picture, samples: Samples, traffic: readonly number[], width: number): Drawing {
  const { hosts, endMs, bands, scale } = picture
  const isAlone = hosts.length === 1 || picture.memberCount === 0
  const groupLabels = rowsOf(picture, 0).texts.filter(({ kind }) => kind === 'soft')
  const left = Math.ceil(Math.max(52, ...hosts.map(({ name }) => Math.min(110, textWidth(name))), textWidth(`${hosts.length} others`), ...groupLabels.map(({ words }) => textWidth(words) + 2))) + 8
  const across = (part: number): number => left + part * (width - left)
  const x = (ms: number): number => across(scale.at(ms))
  const out: string[] = []
  const { marks, height: top } = lanesOf(bands, x, width)
  const { rows, texts, height: seenTo } = rowsOf(picture, top)
  const application = applicationLanes(picture, x, width, seenTo)
  const words = saidBy(picture, x, width, application.height)
  const bottom = words.height
  // Who is alone has no views, and sends nothing.
  const foot = bottom + (isAlone ? 26 : 134)

  // Areas.
  const areas = { gone: '', alive: '', suspect: '' }
  const flagAreas = { busy: '', indirect: '' }
  let removals = ''
  for (const row of rows) {
    const shown = row.height > 4 ? row.height - 1 : row.height
    const seen = row.members.map((member) => samples.seen[row.panel]?.[member]).filter((one) => one !== undefined)
    const runs = runsOf(seen, Math.max(1, shown))
    for (const step of briefRemovals(seen, runs, shown)) removals += `M${short(Math.min(across(step / STEPS), width - 5))} ${row.y}h3v${shown}h-3z`
    for (const { from, to, alive, suspect, busy, indirect } of runs) {
      const [x0, x1] = [across(from / STEPS), across(to / STEPS)]
      const box = (y: number, high: number, least = 0): string => (high <= 0 ? '' : `M${short(x0)} ${short(y)}H${short(Math.max(x1, x0 + least))}v${short(high)}H${short(x0)}z`)
      areas.gone += box(row.y, shown - alive - suspect)
      areas.suspect += box(row.y + shown - alive - suspect, suspect, 2)
      areas.alive += box(row.y + shown - alive, alive)
      flagAreas.busy += box(row.y + shown - alive, busy)
      flagAreas.indirect += box(row.y + shown - indirect, indirect, 2)
    }
  }
  for (const [name, path] of Object.entries(areas)) out.push(`<path class="${name}" d="${path}"/>`)
  for (const [name, path] of Object.entries(flagAreas)) if (path !== '') out.push(`<path class="${name}" d="${path}"/>`)
  const marksRemovals = removals !== ''
  if (marksRemovals) out.push(`<path class="removed" d="${removals}"/>`)

  // What was done, and when: its words above its band, and a thin line through everything where it begins and ends.
  for (const { band, y, textX, hidden } of marks) {
    const [x0, x1] = [x(band.fromMs), x(band.toMs)]
    const guides = band.kind === 'failure' ? [x1 - 1] : [...new Set([x0, ...(band.toMs < endMs ? [x1] : [])])]
    out.push(`<path class="guide ${band.kind}" d="${guides.map((at) => `M${short(at)} ${y + LANE - 4}V${foot}`).join('')}"/>`)
    if (hidden) continue
    out.push(text(textX, y + 12, band.label, band.kind === 'failure' ? 'label alarm' : 'label', undefined, band.tooltip))
    out.push(band.toMs > band.fromMs ? `<path class="band ${band.kind}" d="M${short(x0)} ${y + LANE - 4}H${short(x1)}"/>`
      : `<circle class="${band.kind}" cx="${short(Math.min(x0, width - 3))}" cy="${y + LANE - 4}" r="3"/>`)
  }
  const more = marks.filter(({ hidden }) => hidden).length
  if (more > 0) out.push(text(left, top - 8, `and ${more} more, of which only the lines are shown`, 'soft'))

  // What was true of a member.
  for (const { kind, fromMs, toMs, hosts: about } of bands) {
    if (kind !== 'down' && kind !== 'still') continue
    for (const { y, height, members } of rows) {
      if (height < 5 || members.length > 1 || !about.includes(members[0] ?? -1)) continue
      out.push(`<path class="truth ${kind}" d="M${short(x(fromMs))} ${short(y + (height - 1) / 2)}H${short(x(toMs))}"/>`)
    }
  }
  out.push(...texts.map(({ y, words, kind }) => (kind === 'head' ? text(left, y, words, 'head') : rowLabel(left - 7, y, words, kind))))
  out.push(...delays(picture, samples, rows, x))
  const lower = [application.svg, words.svg, axis(picture, across, width, bottom + 2)]
  const cuts = scale.stretches.filter(({ isCut }) => isCut)
  const labels = cuts.length === 0 ? [] : labelBoxes([...out, ...lower].join(''))
  for (const { from, to } of cuts) {
    // Not a fill, which would look like a state of the members.
    out.push(axisBreak(across((from + to) / 2), top, bottom, labels))
  }
  out.push(...lower)
  if (isAlone) return { svg: out.join(''), width, height: foot + 4, left, rows, marksRemovals }

  /** A line in steps, from 0 at the bottom to 1 at the top. */
  const curve = (values: readonly number[], y: number, high: number): string => {
    const heights = values.map((value) => short(y + high * (1 - value)))
    const changes = heights.flatMap((height, index) => (height === heights[index - 1] ? [] : [`${short(left + (index / heights.length) * (width - left))}V${height}`]))
    return `M${changes.join('H')}H${width}`.replace('V', ' ')
  }
  const rightY = bottom + 46
  const narrow = width < 600
  out.push(text(left, rightY - 7, 'Accuracy', 'head'), text(left + 90, rightY - 7, narrow ? 'of all views' : 'the share of views, of one member by another, that are correct', 'soft'))
  out.push(`<path class="under" d="M${left} ${rightY + 28}H${width}"/><path class="curve" d="${curve([...samples.right], rightY, 28)}"/>`)
  out.push(text(left - 7, rightY + 4, '100%', 'soft', 'end'), text(left - 7, rightY + 32, '0', 'soft', 'end'))

  const rates = ratesOf(traffic, picture, Math.floor((width - left) / 3))
  const most = Math.max(0.1, ...rates)
  const trafficY = rightY + 58
  out.push(text(left, trafficY - 7, 'Traffic', 'head'), text(left + 58, trafficY - 7, 'sent by a member, in kB/s', 'soft'))
  out.push(`<path class="traffic" d="${curve(rates.map((rate) => rate / most), trafficY, 26)}V${trafficY + 26}H${left}z"/><path class="under" d="M${left} ${trafficY + 26}H${width}"/>`)
  out.push(text(left - 7, trafficY + 4, most.toFixed(1), 'soft', 'end'))
  return { svg: out.join(''), width, height: foot + 4, left, rows, marksRemovals }
}

interface Mark {
  readonly band: Band
  readonly y: number
  readonly textX: number
  readonly hidden: boolean
}

/** Packs what was done into lanes, so that no label meets another. */
function lanesOf(bands: readonly Band[], x: (ms: number) => number, width: number): { readonly marks: readonly Mark[]; readonly height: number } {
  /** By lane: where it is free. */
  const lanes: number[] = []
  const marks = bands.map((band) => {
    // The failure's label is bold, and must end before its line at the right edge.
    const wide = band.kind === 'failure' ? headingWidth(band.label) : textWidth(band.label)
    const textX = Math.max(0, Math.min(x(band.fromMs), width - wide))
    const free = lanes.findIndex((end) => end <= textX)
    const lane = free === -1 ? lanes.length : free
    const hidden = lane >= MOST_LANES && band.kind !== 'quiet' && band.kind !== 'failure'
    if (!hidden) lanes[lane] = Math.max(x(band.toMs), textX + wide) + 10
    return { band, y: (hidden ? MOST_LANES : lane) * LANE, textX, hidden }
  })
  return { marks, height: lanes.length * LANE + (marks.some(({ hidden }) => hidden) ? 18 : 0) + 10 }
}

interface Label {
  readonly y: number
  readonly words: string
  readonly kind: 'head' | 'name' | 'soft'
}

/**
 * In each panel a block for each group of members. Members that something was done to have high rows of their own; those that no observer
 * ever doubted or marked as indirect share one. If the others are too many to be named, they are sorted by when they were first doubted: then noise becomes a curve.
 */
function rowsOf({ hosts, bands, events, indirect, panels, headings, memberless, memberCount, backends }: Picture, top: number): { readonly rows: readonly Row[]; readonly texts: readonly Label[]; readonly height: number } {
  if (memberCount === 0) return { rows: [], texts: [], height: top }
  const special = new Set(bands.flatMap((band) => band.hosts))
  if (special.size * panels.length > 24) special.clear()
  const doubtedMs = panels.map((panel) => {
    const observers = new Set(panel)
    const first = new Map<number, number>()
    for (const { atMs, kind, observer, subject } of events) {
      if (kind !== KINDS.indexOf('join') && kind < KINDS.indexOf('start') && observers.has(observer) && !first.has(subject)) first.set(subject, atMs)
    }
    for (const { fromMs, observer, subject } of indirect) {
      if (observers.has(observer)) first.set(subject, Math.min(fromMs, first.get(subject) ?? Infinity))
    }
    return first
  })
  const blocks = panels.flatMap((_, panel) => panels.map((all, index) => {
    const side = all.filter((host) => !memberless.includes(host))
    const others = side.filter((member) => !special.has(member))
    const calm = others.filter((member) => doubtedMs[panel]?.has(member) !== true)
    const own = side.filter((member) => special.has(member))
    return calm.length > 3 ? { panel, index, side, own, calm, rest: others.filter((member) => !calm.includes(member)) } : { panel, index, side, own, calm: [], rest: others }
  }))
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
  const nameOf = (host: number | undefined): string => hosts[host ?? 0]?.name ?? ''
  for (const { panel, index, side, own, calm, rest } of blocks) {
    if (index === 0) {
      texts.push({ y: y + 13, words: headings[panel] ?? '', kind: 'head' })
      y += 20
    }
    const groupText = (members: readonly number[]): string => {
      const names = hostsText(members.map(nameOf), 2)
      return textWidth(names) <= GROUP_LABEL_WIDTH ? names : `${members.length} ${members.length === side.length ? 'members' : 'others'}`
    }
    // A single observer has no view of itself.
    const isSelf = panel === index && side.length === 1 && hosts.length > 1
    const isNamed = high >= NAMED_HEIGHT || rest.length <= 3
    for (const member of isSelf ? [] : isNamed ? side.filter((one) => !calm.includes(one)) : own) add(panel, [member], high >= NAMED_HEIGHT ? high : special.has(member) ? 17 : NAMED_HEIGHT + 1, nameOf(member))
    if (calm.length > 0) add(panel, calm, 17, groupText(calm))
    if (!isNamed) {
      const order = rest.toSorted((one, other) => (doubtedMs[panel]?.get(one) ?? Infinity) - (doubtedMs[panel]?.get(other) ?? Infinity) || one - other)
      if (order.length * high >= 10) texts.push({ y: y + (order.length * high) / 2 + 3.5, words: groupText(rest), kind: 'soft' })
      for (const member of order) add(panel, [member], high)
    }
    y += index === panels.length - 1 ? 16 : isSelf ? 0 : 5
  }
  const unexpected = memberless.filter((host) => !backends.includes(host))
  if (unexpected.length > 0) {
    texts.push({ y: y + 8, words: `No member on ${hostsText(unexpected.map(nameOf), 4)}`, kind: 'head' })
    y += 20
  }
  return { rows, texts, height: y - 6 }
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
}

/** A narrower gap in a row is easily overlooked. */
const VISIBLE_STEPS = 6

/** The steps with a removal that leaves no visible gap in the row, because it is soon undone or few observers share it. */
function briefRemovals(seen: readonly Seen[], runs: readonly Run[], height: number): readonly number[] {
  const gaps = new Uint8Array(STEPS)
  for (const { from, to, alive, suspect } of runs) if (alive + suspect < height) gaps.fill(1, from, to)
  return [...gaps.keys()].filter((step) => gaps[step + VISIBLE_STEPS] !== 1 && seen.some(({ removed }) => removed[step] === 1))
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
    const doubted = watched.some((one) => one.doubted[step] === 1)
    const least = suspected > 0 || doubted ? Math.ceil(height / 4) : 0
    const suspect = Math.max(least, Math.round((suspected / count) * height))
    const alive = Math.min(height - suspect, Math.round((living / count) * height))
    const busy = Math.min(alive, Math.round((watched.reduce((sum, one) => sum + (one.busy[step] as number), 0) / count) * height))
    const marked = watched.reduce((sum, one) => sum + (one.indirect[step] as number), 0)
    // One broken link among many members must show, and must not hide that a member is busy.
    const room = Math.max(alive - busy, Math.ceil(alive / 2))
    const indirect = marked === 0 ? 0 : Math.min(room, Math.max(Math.ceil(height / 4), Math.round((marked / count) * height)))
    const last = runs.at(-1)
    if (last?.to === step && last.alive === alive && last.suspect === suspect && last.busy === busy && last.indirect === indirect) runs[runs.length - 1] = { ...last, to: step + 1 }
    else runs.push({ from: step, to: step + 1, alive, suspect, busy, indirect })
  }
  return runs
}

/**
 * How long it took until all observers of a panel had given up a member that ended, or all that a partition took from them: said where
 * they are missing. Observers that stood still meanwhile do not count.
 */
function delays({ bands, events, panels, facts, hosts, scale }: Picture, { seen }: Samples, rows: readonly Row[], x: (ms: number) => number): readonly string[] {
  const stills = bands.filter(({ kind }) => kind === 'still')
  return bands.flatMap((band) => panels.flatMap((panel, index) => {
    const { kind, fromMs, toMs } = band
    const sides = facts.findLast((fact) => fact.fromMs <= fromMs)?.sides ?? []
    const given = kind === 'down' ? band.hosts : kind === 'split' ? [...hosts.keys()].filter((host) => sides[host] !== sides[panel[0] ?? 0]) : []
    const awake = new Set(panel.filter((host) => !stills.some((still) => still.hosts.includes(host) && still.fromMs < toMs && still.toMs > fromMs)))
    const about = events.filter((event) => event.atMs > fromMs && event.atMs <= toMs && given.includes(event.subject) && awake.has(event.observer))
    const atMs = about.findLast((event) => event.kind === KINDS.indexOf('failed'))?.atMs
    const noticedMs = about.find((event) => event.kind === KINDS.indexOf('suspect'))?.atMs
    const last = Math.min(STEPS - 1, Math.ceil(scale.at(toMs) * STEPS) - 2)
    const isGone = given.every((host) => seen[index]?.[host]?.alive[last] === 0 && seen[index]?.[host]?.suspect[last] === 0)
    if (atMs === undefined || !isGone) return []
    const since = (ms: number): string => `${((ms - fromMs) / 1000).toFixed(1)} s`
    const isSplit = kind === 'split' && given.length > 1
    const words = [
      ...(isSplit && noticedMs !== undefined ? [`noticed at +${since(noticedMs)}, gone at +${since(atMs)}`] : []),
      `${isSplit ? 'all ' : ''}removed after ${since(atMs)}`, `gone at +${since(atMs)}`,
    ].find((one) => textWidth(one) <= x(toMs) - x(atMs) - 10)
    const places = rows.filter((row) => row.panel === index && row.members.every((member) => given.includes(member)))
    const told = kind === 'split' ? places.slice(Math.floor(places.length / 2)).slice(0, 1) : places.filter(({ height, members }) => height >= NAMED_HEIGHT && members.length === 1)
    if (words === undefined) return []
    const [wide, end] = [textWidth(words), x(toMs) - 6]
    return told.map(({ y, height }) => {
      const middle = y + (height - 1) / 2
      return `<path class="gone" d="M${short(end - wide)} ${short(middle - 7)}h${wide}v14h-${wide}z"/>${text(end - wide / 2, middle + 4, words, 'delay', 'middle')}`
    })
  }))
}

/** More would push the rest off the screen. Those that said most have them. */
const MOST_SPEAKERS = 8
/** How many lines one speaker may have, and all of them share, so that words which come at about the same time have room. */
const MOST_LINES = 10
const SPOKEN_LINES = 24
const LINE = 14
/** The room in which the beginning of a log line still says something. */
const SHORT_LABEL_WIDTH = 140

/**
 * A row for each service that said something, lost something or asked another: a mark for each time, with its words where there is room. Of
 * requests there may be thousands, so they only have small marks below.
 */
function saidBy({ said, losses, requests, hosts }: Picture, x: (ms: number) => number, width: number, top: number): { readonly svg: string; readonly height: number } {
  const of = (all: readonly Said[], speaker: number): readonly Said[] => all.filter(({ host }) => host === speaker)
  const all = [...new Set([...said, ...losses, ...requests].map(({ host }) => host))].map((host) => ({ host, said: of(said, host), losses: of(losses, host), requests: of(requests, host) }))
  if (all.length === 0) return { svg: '', height: top }
  const worst = (lines: readonly Said[]): number => lines.reduce((most, line) => Math.max(most, rankOf(line)), 0)
  const speakers = all.sort((one, other) => other.losses.length - one.losses.length || worst(other.said) - worst(one.said) || other.said.length - one.said.length || other.requests.length - one.requests.length)
    .slice(0, MOST_SPEAKERS).sort((one, other) => one.host - other.host)
  const rest = all.length - speakers.length
  const isSaid = said.length + losses.length > 0
  const head = `${isSaid ? 'Logs and warnings' : 'Requests of the services'}${rest === 0 ? '' : ` (${speakers.length} of ${all.length} hosts)`}`
  const about = width < 600 && isSaid ? 'below: requests' : `${isSaid ? 'below: requests, ' : ''}orange if they failed`
  const out = [text(x(0), top + 21, head, 'head'), requests.length > 0 ? text(x(0) + headingWidth(head), top + 21, about, 'soft') : '']
  let y = top + 30
  for (const speaker of speakers) {
    const lines = spoken(speaker, x, width, Math.min(MOST_LINES, Math.floor(SPOKEN_LINES / speakers.length)))
    out.push(rowLabel(x(0) - 7, y + 11.5, hosts[speaker.host]?.name ?? ''))
    // The most important marks are drawn last, on top.
    for (const { line, at, isLoss, severity, words, whole, isBefore } of lines.toReversed()) {
      const emphasis = severity === 'normal' ? '' : ` ${severity}`
      out.push(`<path class="said${isLoss ? ' lost' : emphasis}" d="M${Math.round(at)} ${y + LINE * line + 2}v10"/>`, words === '' ? '' : text(isBefore ? at - 5 : at + 5, y + LINE * line + 11, words, isLoss ? 'label loss' : `soft${emphasis}`, isBefore ? 'end' : undefined, whole))
    }
    // Requests alone are on the line of the name.
    y += LINE * Math.max(0.5, ...lines.map(({ line }) => line + 1))
    for (const isFailed of [false, true]) {
      const places = new Set(speaker.requests.filter(({ words }) => FINE.test(words) !== isFailed).map(({ atMs }) => Math.round(x(atMs))))
      if (places.size > 0) out.push(`<path class="asked${isFailed ? ' failed' : ''}" d="${[...places].map((at) => `M${at} ${y + 1}v5`).join('')}"/>`)
    }
    if (speaker.requests.length > 0) y += 7
    out.push(`<path class="under" d="M${short(x(0))} ${y + 2}H${width}"/>`)
    y += 3
  }
  // In a flood, most marks coincide.
  return { svg: [...new Set(out)].join(''), height: y + 6 }
}

/** How a request ends that did not fail. */
const FINE = /: (?:[1-3]\d\d after \d+ ms(?:, body unfinished)?|no answer yet)$/

interface Spoken {
  readonly line: number
  /** Where its mark is. */
  readonly at: number
  readonly isLoss: boolean
  readonly severity: Severity
  /** Empty if there is no room for them. */
  readonly words: string
  readonly whole: string
  /** Whether the words end at the mark. */
  readonly isBefore: boolean
}

function rankOf({ severity = 'normal' }: Said): number {
  return ['normal', 'warning', 'error'].indexOf(severity)
}

/** Finds a place for all that one service said: what was lost first, as it explains most, then errors and warnings. */
function spoken({ said, losses }: { readonly said: readonly Said[]; readonly losses: readonly Said[] }, x: (ms: number) => number, width: number, most: number): readonly Spoken[] {
  /** By line: what is taken, from and to. */
  const taken: (readonly [from: number, to: number])[][] = []
  const place = (from: number, to: number): number | undefined => {
    if (from < x(0) - 2 || to > width) return undefined
    const free = Array.from({ length: most }, (_, line) => line).find((line) => (taken[line] ?? []).every(([start, end]) => to < start || from > end))
    if (free !== undefined) (taken[free] ??= []).push([from, to])
    return free
  }
  // One pixel has no room for more than its latest lines.
  const counts = new Map<string, number>()
  const visible = said.toReversed().filter(({ atMs, severity }) => {
    const key = `${Math.round(x(atMs))} ${severity}`
    const count = (counts.get(key) ?? 0) + 1
    counts.set(key, count)
    return count <= most
  }).reverse()
  return [...losses, ...visible.sort((one, other) => rankOf(other) - rankOf(one))].map((one, index): Spoken => {
    const { severity = 'normal' } = one
    const [at, isLoss, whole] = [x(one.atMs), index < losses.length, one.words]
    const after = [cutTo(whole, width - at - 8), false] as const
    // A long label before its mark seems to belong to an earlier time. So it states its own, and only the gravest may be very long.
    const dated = textWidth(whole) <= SHORT_LABEL_WIDTH ? whole : `at ${durationText(one.atMs)}: ${whole}`
    const isGrave = isLoss || severity === 'error'
    const before = [cutTo(dated, Math.min(at - x(0) - 8, isGrave ? Infinity : 3 * SHORT_LABEL_WIDTH)), true] as const
    const prefersAfter = after[0] === whole || (before[0] !== dated && width - at >= (isGrave ? at - x(0) : SHORT_LABEL_WIDTH))
    for (const [words, isBefore] of prefersAfter ? [after, before] : [before, after]) {
      if (isBefore && words !== dated && textWidth(words) < SHORT_LABEL_WIDTH) continue
      const from = isBefore ? at - 5 - textWidth(words) : at + 5
      const line = words === '' ? undefined : place(Math.min(at - 2, from), isBefore ? Math.min(width, at + 2) : from + textWidth(words) + 4)
      if (line !== undefined) return { line, at, isLoss, severity, words, whole, isBefore }
    }
    // In a flood, the marks without room get a line of their own and do not strike through words.
    return { line: place(at - 2, Math.min(width, at + 2)) ?? most, at, isLoss, severity, words: '', whole, isBefore: false }
  })
}

/** The least round length of time that is not below this. */
export function roundStep(leastMs: number): number {
  for (let unitMs = 1; ; unitMs *= 10) for (const times of [1, 2, 5]) if (times * unitMs >= leastMs) return times * unitMs
}

function axis({ endMs, scale: { stretches } }: Picture, across: (part: number) => number, width: number, y: number): string {
  const out: string[] = []
  const [widest] = stretches.filter(({ isCut }) => !isCut).toSorted((one, other) => other.to - other.from - (one.to - one.from))
  const { fromMs: beganMs = 0, toMs: endedMs = endMs, from: begin = 0, to: end = 1 } = widest ?? {}
  const step = roundStep((56 * (endedMs - beganMs)) / (across(end) - across(begin)))
  for (const { fromMs, toMs, from, to, isCut } of stretches) {
    if (isCut) out.push(text((across(from) + across(to)) / 2, y + 17, `… ${momentText(Math.round((toMs - fromMs) / 1000) * 1000)} …`, 'soft', 'middle'))
    // A time at the edge of what is cut has no room for its words.
    const [least, most] = [from === 0 ? 0 : across(from) + 15, to === 1 ? width : across(to) - 15]
    for (let ms = step * Math.ceil(fromMs / step); !isCut && ms <= toMs; ms += step) {
      const words = momentText(ms)
      const at = across(from + ((ms - fromMs) / (toMs - fromMs)) * (to - from))
      const fits = at >= least && at + textWidth(words) / 2 < most
      out.push(`<path class="under" d="M${short(at)} ${y}v5"/>`, fits ? text(at, y + 17, words, 'soft', ms === 0 ? undefined : 'middle') : '')
    }
  }
  return out.join('')
}

/** Kilobytes per second and member, in at most `most` steps of the same width. */
function ratesOf(traffic: readonly number[], { endMs, hosts, scale }: Picture, most: number): readonly number[] {
  /** By bin: the bytes until it begins. */
  const until = [0]
  for (const bytes of traffic) until.push((until.at(-1) as number) + bytes)
  const sentBy = (ms: number): number => {
    const [bin, part] = [Math.floor(ms / TRAFFIC_BIN_MS), (ms % TRAFFIC_BIN_MS) / TRAFFIC_BIN_MS]
    return (until[bin] ?? (until.at(-1) as number)) + part * (traffic[bin] ?? 0)
  }
  const bins = Math.ceil(endMs / TRAFFIC_BIN_MS)
  const steps = Math.ceil(bins / Math.max(1, Math.ceil(bins / most)))
  return Array.from({ length: steps }, (_, step) => {
    const [fromMs, toMs] = [scale.ms(step / steps), scale.ms((step + 1) / steps)]
    return (sentBy(toMs) - sentBy(fromMs)) / (toMs - fromMs) / hosts.length
  })
}
