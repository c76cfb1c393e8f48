/** Draws a lane for each name of tasks, with a row for each host, and one for the key that the reader has picked. */
import { counted } from '../../scenario/sentences.ts'
import type { Picture } from '../picture.ts'
import { box, type Drawn, type Extent, Labels, LaneStack, ROW, type Scale } from '../lane-rows.ts'
import { short, text, textWidth } from '../svg.ts'
import type { LapseKind } from './lapses.ts'
import type { Count, PicturedKey, Span } from './picture.ts'
import { quoted } from './words.ts'

const KINDS: readonly LapseKind[] = ['twice', 'nowhere']

interface Bar extends Span {
  readonly label: string
}

export function taskLanes(picture: Picture, x: Scale, width: number, top: number): Drawn {
  const { hosts, tasks, picked, scale } = picture
  const stack = new LaneStack(x, width, top)
  const bars = (label: string, name: string, all: readonly Bar[]): void => {
    const shown = all.filter(({ fromMs, toMs }) => scale.shows(fromMs, toMs))
    stack.row(label, barsRow(shown, name, x, stack.y, scale.toMs))
  }
  const lapseRows = (lapses: readonly (Bar & { readonly kind: LapseKind })[]): void => {
    for (const kind of KINDS) {
      const own = lapses.filter((lapse) => lapse.kind === kind)
      if (own.length > 0) bars(kind, `lapse ${kind}`, own)
    }
  }

  for (const { name, lane, periods } of tasks.names) {
    if (lane === undefined) continue
    const more = lane.omittedHosts === 0 ? '' : `; ${lane.omittedHosts} more hosts`
    const most = lane.rows.flatMap(({ counts }) => counts).reduce((highest, { keys }) => Math.max(highest, keys), 1)
    stack.heading(`Tasks ${quoted(name)}${more}`, 'running keys by host')
    for (const { host, counts } of lane.rows) {
      const steps = counts.map((count, index) => ({ ...count, toMs: counts[index + 1]?.atMs ?? tasks.endMs }))
      const shown = steps.filter(({ atMs, toMs }) => scale.shows(atMs, toMs))
      stack.row(hosts[host]?.name ?? '', countsRow(shown, most, x, stack.y))
    }
    lapseRows(periods.map((period) => ({ ...period, label: counted(period.keyCount, 'key') })))
  }
  const laneless = tasks.names.filter(({ lane }) => lane === undefined).length + tasks.omittedNames
  if (laneless > 0) stack.heading(`${laneless} more names of tasks`, 'have no lane')

  const owner = picked && tasks.names[picked.name]
  if (picked !== undefined && owner !== undefined) {
    const { key, runs, lapses } = owner.keys[picked.key] as PicturedKey
    stack.heading(`Key ${quoted(key)} of ${quoted(owner.name)}`, 'runs by host, and why they ended')
    for (const [host, own] of [...Map.groupBy(runs, (run) => run.host)].toSorted(([one], [other]) => one - other))
      bars(hosts[host]?.name ?? '', 'term', own)
    lapseRows(lapses.map((lapse) => ({ ...lapse, label: '' })))
  }
  return stack.drawn
}

function barsRow(bars: readonly Bar[], name: string, x: Scale, y: number, endMs: number): Drawn {
  const extentOf = ({ fromMs, toMs }: Span): Extent => [x(fromMs), x(toMs)]
  const labels = new Labels([x(0), x(endMs)], y, bars.map(extentOf))
  const longestFirst = bars.toSorted((one, other) => other.toMs - other.fromMs - (one.toMs - one.fromMs))
  for (const bar of longestFirst) if (bar.label !== '') labels.add(extentOf(bar), bar.label, false, bar.fromMs)
  const boxes = new Set(bars.map((bar) => box(...extentOf(bar), y)))
  return { svg: `<path class="${name}" d="${[...boxes].join('')}"/>${labels.svg}`, height: labels.height }
}

/** An area whose height is the count, with the number wherever it holds long enough. */
function countsRow(steps: readonly (Count & { readonly toMs: number })[], most: number, x: Scale, y: number): Drawn {
  const bottom = y + ROW - 2
  let [outline, labels] = ['', '']
  for (const { atMs, toMs, keys } of steps) {
    const [from, to] = [x(atMs), x(toMs)]
    const high = keys === 0 ? 0 : Math.max(2, ((ROW - 3) * keys) / most)
    outline += `${outline === '' ? `M${short(from)} ${bottom}` : ''}V${short(bottom - high)}H${short(to)}`
    if (to - from >= textWidth(String(keys)) + 10)
      labels += text(from + 7, y + 12, String(keys), keys === 0 ? 'soft' : 'label')
  }
  return { svg: outline === '' ? '' : `<path class="term" d="${outline}V${bottom}z"/>${labels}`, height: ROW }
}
