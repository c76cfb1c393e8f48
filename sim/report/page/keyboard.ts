/** Moves and zooms by keyboard. */
import type { Picture } from '../picture.ts'
import { root } from './dom.ts'
import type { Moment } from './moment.ts'
import type { Timeline } from './timeline.ts'
import type { Zoom } from './zoom.ts'

/** Changes within this many pixels are one step. */
const STEP_PIXELS = 2

export function startKeyboard(moment: Moment, zoom: Zoom, timeline: Timeline): void {
  const { picture } = moment
  const landmarks = landmarksOf(picture)
  const stops = [...new Set([...landmarks, ...changeTimesOf(picture)])].sort((one, other) => one - other)

  /** Goes on through the changes that are drawn at the same place, but never past a landmark. */
  const step = (direction: 1 | -1, isSingle: boolean): void => {
    let at = direction === 1 ? stops.findIndex((ms) => ms > moment.ms) : stops.findLastIndex((ms) => ms < moment.ms)
    const firstMs = stops[at] ?? moment.ms
    const reach = isSingle ? 0 : STEP_PIXELS * timeline.pixel * (zoom.right - zoom.left)
    const isNear = (ms: number | undefined): boolean =>
      ms !== undefined && Math.abs(picture.scale.at(ms) - picture.scale.at(firstMs)) < reach
    while (at !== -1 && !landmarks.has(stops[at] as number) && isNear(stops[at + direction])) at += direction
    moment.hold(stops[at] ?? moment.ms)
  }

  root.addEventListener('keydown', (event) => {
    const { key, target, shiftKey } = event
    if (event.altKey || event.ctrlKey || event.metaKey || target.closest('input, select') !== null) return
    // Elsewhere these two scroll the page.
    if ((key === 'Home' || key === 'End') && target.closest('.plot') === null) return
    const actions: Readonly<Record<string, () => void>> = {
      ArrowRight: () => step(1, shiftKey),
      ArrowLeft: () => step(-1, shiftKey),
      Home: () => moment.hold(0),
      End: () => moment.hold(picture.endMs),
      Escape: () => moment.release(),
      '+': () => zoom.by(2, moment.ms),
      '=': () => zoom.by(2, moment.ms),
      '-': () => zoom.by(1 / 2, moment.ms),
      '0': () => zoom.reset(),
    }
    const action = actions[key]
    if (action === undefined) return
    event.preventDefault()
    action()
  })
}

/** Where a fault begins or ends, is first detected, or is overcome. */
function landmarksOf({ bands, detections, recoveries, endMs }: Picture): ReadonlySet<number> {
  return new Set([
    0,
    endMs,
    ...bands.flatMap(({ fromMs, toMs }) => [fromMs, toMs]),
    ...detections.flatMap(({ fromMs, first, goneMs }) => [first?.atMs ?? fromMs, goneMs ?? fromMs]),
    ...recoveries.map(({ toMs }) => toMs),
  ])
}

function changeTimesOf({ events, facts, said, losses, marks, requests, terms, tasks }: Picture): readonly number[] {
  return [
    ...[...events, ...said, ...losses].map(({ atMs }) => atMs),
    ...facts.map(({ fromMs }) => fromMs),
    ...[...marks, ...requests].flatMap(({ atMs, toMs = atMs }) => [atMs, toMs]),
    ...tasks.names.flatMap(({ periods }) => periods).flatMap(({ fromMs, toMs }) => [fromMs, toMs]),
    ...terms.flatMap(({ fromMs, end }) => [fromMs, end?.atMs ?? fromMs]),
  ]
}
