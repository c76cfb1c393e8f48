/** A run as text: a line for each thing that was done and for each member, and a character for each step of time. */
import { SimulationError } from '../kernel/errors.ts'
import { momentText } from '../scenario/sentences.ts'
import { roundStep } from './axis.ts'
import type { Band } from './bands.ts'
import { KIND } from './events.ts'
import type { History } from './history.ts'
import { type Picture, pictureOf } from './picture.ts'
import { BRIEFLY, sampled, type Seen } from './samples.ts'
import type { Stretch } from './time-scale.ts'
import { shortHostsText } from './words.ts'

const [BY_ALL, BY_SOME, BY_NONE, SUSPECTED, INDIRECT, LEAVING, NOBODY] = ['█', '▄', '·', '?', '▒', '░', ' ']
const LEGEND = `${BY_ALL} listed by all others  ${BY_SOME} by some  ${BY_NONE} by none  ${SUSPECTED} suspected by some`
const LEGEND_INDIRECT = `${INDIRECT} indirect: some have no direct link`
const LEGEND_LEAVING = `${LEAVING} leaving: listed while it drains`
const LEGEND_ALONE = `${BY_ALL} runs  ${BY_NONE} does not run`

/** More would push the picture off the screen. */
const MOST_BANDS = 10
const MOST_LINES = 32
/** Up to here, each member has a line of its own. */
const FEW = 24
const MOST_LABEL = 16

/** At most `width` characters a line. Of many members, those whose lines are the same share one. Throws `SIMULATION_STATE` if nothing has run yet. */
export function runChart(history: History, width: number): readonly string[] {
  if (!history.hasBegun) throw new SimulationError('SIMULATION_STATE', 'there is nothing to draw yet: the members start with the first run')
  const picture = pictureOf(history)
  const { hosts } = picture
  const members = new Map<string, { readonly line: string; readonly names: string[] }>()
  const room = width - MOST_LABEL - 1
  const { seen: [all = []] } = sampled(picture, [hosts.map((_, host) => host)], room)
  all.forEach((seen, host) => {
    const line = picture.memberless.includes(host) ? '(no member)' : lineOf(seen)
    const key = hosts.length > FEW ? line : String(host)
    members.getOrInsertComputed(key, () => ({ line, names: [] })).names.push(hosts[host]?.name ?? '')
  })
  const rows = [...members.values()].map(({ line, names }) => `${label(names)} ${line}`.trimEnd())
  const bands = picture.bands.filter(({ kind }, index) => index < MOST_BANDS || kind === 'quiet' || kind === 'failure')
  const omitted = picture.bands.length - bands.length
  const legend = hosts.length === 1 ? LEGEND_ALONE : LEGEND
  const indent = ' '.repeat(MOST_LABEL + 1)
  return [
    indent + axis(picture, room),
    ...bands.map((band) => indent + bandLine(band, picture, room)),
    ...(omitted > 0 ? [`${indent}and ${omitted} more`] : []),
    ...rows.slice(0, MOST_LINES),
    ...(rows.length > MOST_LINES ? [`and ${rows.length - MOST_LINES} more lines: the HTML report shows them all`] : []),
    ...(width >= legend.length ? [legend] : legend.split('  ')),
    ...(picture.events.some(({ kind }) => kind === KIND.indirect) ? [LEGEND_INDIRECT] : []),
    ...(rows.some((row) => row.includes(LEAVING)) ? [LEGEND_LEAVING] : []),
  ]
}

function lineOf({ alive, suspect, indirect, leaving, briefly }: Seen): string {
  const was = (step: number, bit: number): boolean => ((briefly[step] as number) & bit) !== 0
  const signs = [...alive].map((share, step) => {
    if (Number.isNaN(share)) return NOBODY
    if ((suspect[step] as number) > 0 || was(step, BRIEFLY.suspected)) return SUSPECTED
    if ((leaving[step] as number) > 0) return LEAVING
    if (share === 1 && ((indirect[step] as number) > 0 || was(step, BRIEFLY.indirect))) return INDIRECT
    return share === 1 ? BY_ALL : share === 0 ? BY_NONE : BY_SOME
  })
  const showsRemoval = (step: number): boolean => signs.slice(step, step + 2).some((sign) => sign === BY_SOME || sign === BY_NONE)
  return signs.map((sign, step) => (was(step, BRIEFLY.removed) && !showsRemoval(step) ? BY_SOME : sign)).join('')
}

function label(names: readonly string[]): string {
  const text = shortHostsText(names)
  const fitting = text.length <= MOST_LABEL ? text : names.length > 1 ? `${names.length} members` : `${text.slice(0, MOST_LABEL - 1)}…`
  return fitting.padEnd(MOST_LABEL)
}

/** What is drawn shorter is a row of dots. */
function axis({ scale: { stretches } }: Picture, room: number): string {
  const shown = stretches.filter(({ isCut }) => !isCut)
  const sum = (part: (one: Stretch) => number): number => shown.reduce((all, one) => all + part(one), 0)
  const step = roundStep((9 / room) * (sum(({ fromMs, toMs }) => toMs - fromMs) / sum(({ from, to }) => to - from)))
  let line = ''
  for (const { fromMs, toMs, from, to, isCut } of stretches) {
    if (isCut) {
      line = `${line} `.padEnd(Math.floor(from * room)).padEnd(Math.floor(to * room) - 1, '.')
      continue
    }
    for (let ms = step * Math.ceil(fromMs / step); ms <= toMs; ms += step) {
      const words = momentText(ms)
      const at = Math.floor((from + ((ms - fromMs) / (toMs - fromMs)) * (to - from)) * room)
      if (at + words.length <= Math.floor(to * room) && (at === 0 || at > line.length)) line = line.padEnd(at) + words
    }
  }
  return line
}

/** From its beginning to its end, with its words in it, or else behind or before it; without names where there is no room for them. */
function bandLine({ fromMs, toMs, label, what }: Band, { endMs, scale }: Picture, room: number): string {
  const from = Math.min(room - 1, Math.floor(scale.at(fromMs) * room))
  const to = Math.min(room - 1, Math.max(from, Math.ceil(scale.at(toMs) * room) - 1))
  const inner = to - from - 1
  const end = toMs < endMs ? '┤' : '─'
  const bar = to > from ? `├${'─'.repeat(inner)}${end}` : '│'
  for (const words of [label, what]) {
    if (inner >= words.length + 2) return `${' '.repeat(from)}├ ${words} ${'─'.repeat(inner - words.length - 2)}${end}`
    if (words.length <= room - to - 2) return `${' '.repeat(from)}${bar} ${words}`
    if (words.length < from) return `${words.padStart(from - 1)} ${bar}`
  }
  const kept = room - to - 3
  return `${' '.repeat(from)}${bar}${kept > 0 ? ` ${what.slice(0, kept)}…` : ''}`
}
