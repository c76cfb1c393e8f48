/** Chooses the period and the moment that a report shows first. */
import { isAboutProcess } from './events.ts'
import type { History } from './history.ts'
import type { Picture } from './picture.ts'
import type { Samples } from './samples.ts'
import { isFailedRequest } from './words.ts'

export interface Opening {
  readonly fromMs: number
  readonly toMs: number
  readonly atMs: number
}

/** Trouble counts as an effect of the faults for this long after the last, or for as long as they took. */
const AFTERMATH_MS = 15_000
const LEAST_MARGIN_MS = 250
/** A period that takes more of the width is not worth a zoom. */
const MOST_SHARE = 0.8
/** These failures are noticed at a deadline, which may be long after their cause. */
const LATE_FAILURES: ReadonlySet<string | undefined> = new Set([
  'SIMULATION_FINALLY',
  'SIMULATION_NOT_REACHED',
  'SIMULATION_IDLE',
])

export function openingOf({ failure }: History, picture: Picture, samples: Samples): Opening {
  const { endMs, scale } = picture
  const whole = { fromMs: 0, toMs: endMs }
  if (failure === undefined) return { ...whole, atMs: mostTroubledMs(picture, samples) }
  const faults = picture.bands.filter(({ kind }) => kind !== 'quiet' && kind !== 'failure')
  const firstMs = faults[0]?.fromMs
  if (firstMs === undefined) return { ...whole, atMs: endMs }
  const lastMs = latest(faults.map(({ fromMs, toMs, isOpen }) => (isOpen ? fromMs : toMs)))
  const lastStartMs = latest(faults.map(({ fromMs }) => fromMs))
  const limitMs = lastMs + Math.max(AFTERMATH_MS, lastMs - firstMs)
  const isLate = LATE_FAILURES.has(failure.code)
  const troubleEndMs = isLate ? latest([lastMs, ...troubleOf(picture).filter((ms) => ms <= limitMs)]) : endMs
  const atMs = isLate
    ? afterFailingRequest(picture, firstErrorMs(picture, firstMs, troubleEndMs) ?? lastStartMs)
    : endMs
  const untilMs = Math.max(troubleEndMs, atMs)
  const marginMs = Math.max(LEAST_MARGIN_MS, (untilMs - firstMs) / 5)
  // Labels need room after their marks.
  const [fromMs, toMs] = [Math.max(0, firstMs - marginMs), Math.min(endMs, untilMs + 2 * marginMs)]
  return scale.at(toMs) - scale.at(fromMs) > MOST_SHARE ? { ...whole, atMs } : { fromMs, toMs, atMs }
}

function troubleOf({ events, said, losses, marks, terms, requests, tasks }: Picture): readonly number[] {
  return [
    ...events.filter(({ kind }) => !isAboutProcess(kind)).map(({ atMs }) => atMs),
    ...[...said.filter(({ severity }) => severity !== 'normal'), ...losses].map(({ atMs }) => atMs),
    ...marks
      .filter(({ kind }) => kind !== 'call' && kind !== 'served' && kind !== 'presence')
      .map(({ atMs, toMs = atMs }) => toMs),
    ...requests.filter(({ words }) => isFailedRequest(words)).map(({ atMs, toMs = atMs }) => toMs),
    ...tasks.names.flatMap(({ periods }) => periods).map(({ toMs }) => toMs),
    ...terms.map(({ fromMs, end }) => end?.atMs ?? fromMs),
  ]
}

/** When a request or a call first failed in this period, or a service logged an error. */
function firstErrorMs({ said, marks, requests }: Picture, fromMs: number, untilMs: number): number | undefined {
  const failed = [
    ...marks.filter(({ kind }) => kind === 'failed-call' || kind === 'request'),
    ...requests.filter(({ words }) => isFailedRequest(words)),
  ]
  return [
    ...failed.map(({ atMs, toMs = atMs }) => toMs),
    ...said.filter(({ severity }) => severity === 'error').map(({ atMs }) => atMs),
  ]
    .sort((one, other) => one - other)
    .find((ms) => ms >= fromMs && ms <= untilMs)
}

/** A server logs its error before the client has the reply, and until then the page shows the request without its outcome. */
function afterFailingRequest({ requests }: Picture, ms: number): number {
  const ends = requests.flatMap(({ atMs, toMs, words }) =>
    toMs !== undefined && atMs <= ms && ms <= toMs && isFailedRequest(words) ? [toMs] : [],
  )
  return ends.length === 0 ? ms : ends.reduce((first, toMs) => Math.min(first, toMs))
}

function latest(times: readonly number[]): number {
  return times.reduce((last, ms) => Math.max(last, ms), 0)
}

/** When most members are suspected or indirect; the end if none ever is. */
function mostTroubledMs({ scale }: Picture, { seen, right: { length } }: Samples): number {
  let [worst, most] = [length - 1, 0]
  const rows = seen.flat()
  for (let step = 0; step < length; step++) {
    const troubled = rows.reduce((sum, { suspect, indirect }) => sum + (suspect[step] || 0) + (indirect[step] || 0), 0)
    if (troubled > most) [worst, most] = [step, troubled]
  }
  return scale.ms((worst + 1) / length)
}
