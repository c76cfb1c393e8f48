/** Draws what the hosts logged, lost and requested. */
import type { Said } from './history.ts'
import type { Severity } from './log-line.ts'
import type { Picture } from './picture.ts'
import { cutTo, rowLabel, sectionHeading, short, text, textWidth, timed } from './svg.ts'
import { durationText, hostsText, isFailedRequest } from './words.ts'

/** More would push the rest off the screen.  */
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
export function logRows(
  picture: Picture,
  x: (ms: number) => number,
  width: number,
  top: number,
): { readonly svg: string; readonly height: number } {
  const { said, losses, requests, hosts, scale } = picture
  const all = speakersOf(picture)
  if (all.length === 0) return { svg: '', height: top }
  const speakers = chosen(all)
  const hostCount = (some: readonly Speaker[]): number => some.reduce((sum, one) => sum + one.hosts.length, 0)
  const shown = (lines: readonly Said[]): readonly Said[] => lines.filter(({ atMs }) => scale.shows(atMs))
  const isSaid = said.length + losses.length > 0
  const head = `${isSaid ? 'Logs and warnings' : 'Requests of the services'}${speakers.length === all.length ? '' : ` (${hostCount(speakers)} of ${hostCount(all)} hosts)`}`
  const about = width < 600 && isSaid ? 'below: requests' : `${isSaid ? 'below: requests, ' : ''}orange if they failed`
  const out = [sectionHeading(x(0), top + 21, width, head, requests.length > 0 ? about : '')]
  let y = top + 30
  for (const speaker of speakers) {
    const lines = spoken(
      { said: shown(speaker.said), losses: shown(speaker.losses) },
      x,
      width,
      Math.min(MOST_LINES, Math.floor(SPOKEN_LINES / speakers.length)),
    )
    const names = hostsText(
      speaker.hosts.map((host) => hosts[host]?.name ?? ''),
      Infinity,
    )
    const group = textWidth(names) <= x(0) - 8 ? names : `${speaker.hosts.length} hosts`
    out.push(
      speaker.hosts.length === 1
        ? rowLabel(x(0) - 7, y + 11.5, names)
        : text(x(0) - 7, y + 11.5, group, 'soft', 'end', names),
    )
    // The most important marks are drawn last, on top.
    for (const { line, at, atMs, isLoss, severity, words, whole, isBefore } of lines.toReversed()) {
      const emphasis = severity === 'normal' ? '' : ` ${severity}`
      out.push(
        `<path class="said${isLoss ? ' lost' : emphasis}" d="M${Math.round(at)} ${y + LINE * line + 2}v10"/>`,
        words === ''
          ? ''
          : timed(
              atMs,
              text(
                isBefore ? at - 5 : at + 5,
                y + LINE * line + 11,
                words,
                isLoss ? 'label loss' : `soft${emphasis}`,
                isBefore ? 'end' : undefined,
                whole,
              ),
            ),
      )
    }
    // Requests alone are on the line of the name.
    y += LINE * lines.reduce((most, { line }) => Math.max(most, line + 1), speaker.requests.length > 0 ? 0.5 : 1)
    for (const isFailed of [false, true]) {
      const places = new Set(
        shown(speaker.requests)
          .filter(({ words }) => isFailedRequest(words) === isFailed)
          .map(({ atMs }) => Math.round(x(atMs))),
      )
      if (places.size > 0)
        out.push(
          `<path class="asked${isFailed ? ' failed' : ''}" d="${[...places].map((at) => `M${at} ${y + 1}v5`).join('')}"/>`,
        )
    }
    if (speaker.requests.length > 0) y += 7
    out.push(`<path class="under" d="M${short(x(0))} ${y + 2}H${width}"/>`)
    y += 3
  }
  // In a flood, most marks coincide.
  return { svg: [...new Set(out)].join(''), height: y + 6 }
}

/** One host, or several that logged the same. */
interface Speaker {
  readonly hosts: readonly number[]
  readonly said: readonly Said[]
  readonly losses: readonly Said[]
  readonly requests: readonly Said[]
}

function speakersOf({ said, losses, requests }: Picture): readonly Speaker[] {
  const byHost = (lines: readonly Said[]): ReadonlyMap<number, Said[]> => Map.groupBy(lines, ({ host }) => host)
  const [saidBy, lossesBy, requestsBy] = [byHost(said), byHost(losses), byHost(requests)]
  const hosts = [...new Set(saidBy.keys()).union(lossesBy).union(requestsBy)].sort((one, other) => one - other)
  const groups = Map.groupBy(hosts, (host) => {
    const mayShare = hosts.length > MOST_SPEAKERS && !lossesBy.has(host) && !requestsBy.has(host)
    return mayShare ? (saidBy.get(host) ?? []).map(({ words }) => words).join('\n') : host
  })
  return [...groups.values()].map((group) => {
    const of = (lines: ReadonlyMap<number, Said[]>): readonly Said[] =>
      group.flatMap((host) => lines.get(host) ?? []).sort((one, other) => one.atMs - other.atMs)
    return { hosts: group, said: of(saidBy), losses: of(lossesBy), requests: of(requestsBy) }
  })
}

/** The gravest first. Among equals, one with a message that no chosen row has comes before one that only repeats. */
function chosen(all: readonly Speaker[]): readonly Speaker[] {
  const ranked = all.map((speaker) => ({
    speaker,
    worst: speaker.said.reduce((most, line) => Math.max(most, rankOf(line)), 0),
    messages: [...new Set(speaker.said.map(({ words }) => words.replaceAll(/[\d.]+/g, '')))],
  }))
  const known = new Set<string>()
  const isNew = ({ messages }: (typeof ranked)[number]): number =>
    Number(messages.some((message) => !known.has(message)))
  const speakers = new Set<Speaker>()
  while (speakers.size < MOST_SPEAKERS) {
    const next = ranked
      .sort(
        (one, other) =>
          other.speaker.losses.length - one.speaker.losses.length ||
          other.worst - one.worst ||
          isNew(other) - isNew(one) ||
          other.speaker.said.length - one.speaker.said.length ||
          other.speaker.requests.length - one.speaker.requests.length,
      )
      .shift()
    if (next === undefined) break
    speakers.add(next.speaker)
    for (const message of next.messages) known.add(message)
  }
  return all.filter((speaker) => speakers.has(speaker))
}

interface Spoken {
  readonly line: number
  /** Where its mark is. */
  readonly at: number
  readonly atMs: number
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
function spoken(
  { said, losses }: { readonly said: readonly Said[]; readonly losses: readonly Said[] },
  x: (ms: number) => number,
  width: number,
  most: number,
): readonly Spoken[] {
  /** By line: what is taken, from and to. */
  const taken: (readonly [from: number, to: number])[][] = []
  const place = (from: number, to: number): number | undefined => {
    if (from < x(0) - 2 || to > width) return undefined
    const free = Array.from({ length: most }, (_, line) => line).find((line) =>
      (taken[line] ?? []).every(([start, end]) => to < start || from > end),
    )
    if (free !== undefined) (taken[free] ??= []).push([from, to])
    return free
  }
  // Hosts that share a row have the same lines, and one label serves those that are close.
  const labelled = new Map<string, Said>()
  const isRepeat = (line: Said): boolean => {
    const last = labelled.get(line.words)
    if (last !== undefined && last.host !== line.host && x(line.atMs) - x(last.atMs) < textWidth(line.words))
      return true
    labelled.set(line.words, line)
    return false
  }
  // One pixel has no room for more than its latest lines.
  const counts = new Map<string, number>()
  const repeats = new Set(said.filter(isRepeat))
  const visible = said
    .filter((line) => !repeats.has(line))
    .toReversed()
    .filter(({ atMs, severity }) => {
      const key = `${Math.round(x(atMs))} ${severity}`
      const count = (counts.get(key) ?? 0) + 1
      counts.set(key, count)
      return count <= most
    })
    .reverse()
  const placed = [...losses, ...visible.sort((one, other) => rankOf(other) - rankOf(one))].map((one, index): Spoken => {
    const { severity = 'normal', atMs } = one
    const [at, isLoss, whole] = [x(one.atMs), index < losses.length, one.words]
    const after = [cutTo(whole, width - at - 8), false] as const
    // A long label before its mark seems to belong to an earlier time. So it states its own, and only the gravest may be very long.
    const dated = textWidth(whole) <= SHORT_LABEL_WIDTH ? whole : `at ${durationText(one.atMs)}: ${whole}`
    const isGrave = isLoss || severity === 'error'
    const before = [cutTo(dated, Math.min(at - x(0) - 8, isGrave ? Infinity : 3 * SHORT_LABEL_WIDTH)), true] as const
    const prefersAfter =
      after[0] === whole || (before[0] !== dated && width - at >= (isGrave ? at - x(0) : SHORT_LABEL_WIDTH))
    for (const [words, isBefore] of prefersAfter ? [after, before] : [before, after]) {
      if (isBefore && words !== dated && textWidth(words) < SHORT_LABEL_WIDTH) continue
      const from = isBefore ? at - 5 - textWidth(words) : at + 5
      const line =
        words === ''
          ? undefined
          : place(Math.min(at - 2, from), isBefore ? Math.min(width, at + 2) : from + textWidth(words) + 4)
      if (line !== undefined) return { line, at, atMs, isLoss, severity, words, whole, isBefore }
    }
    // In a flood, the marks without room get a line of their own and do not strike through words.
    return {
      line: place(at - 2, Math.min(width, at + 2)) ?? most,
      at,
      atMs,
      isLoss,
      severity,
      words: '',
      whole,
      isBefore: false,
    }
  })
  const marks = [...repeats].flatMap(({ atMs, words, severity = 'normal' }): readonly Spoken[] => {
    const at = x(atMs)
    if (placed.some((one) => one.whole === words && Math.abs(one.at - at) <= 3)) return []
    return [{ line: taken.length, at, atMs, isLoss: false, severity, words: '', whole: words, isBefore: false }]
  })
  return [...placed, ...marks]
}
