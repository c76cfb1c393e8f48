/** The sentences of a report about tasks. */
import { counted, enumerated } from '../../scenario/sentences.ts'
import type { Band } from '../bands.ts'
import type { Picture } from '../picture.ts'
import { durationText, timeText } from '../words.ts'
import type { LapseKind } from './lapses.ts'
import type { Period, PicturedKey, PicturedTasks, Span } from './picture.ts'

export interface Line {
  readonly title: string
  readonly text: string
}

export function quoted(text: string): string {
  return JSON.stringify(text)
}

export function periodLine({ name }: PicturedTasks, period: Period, { hosts, bands }: Picture): Line {
  const { kind, keyCount, keys, longestMs, cause } = period
  const first = quoted(keys[0] ?? '')
  const named = enumerated([...keys.map(quoted), ...(keyCount > keys.length ? [`${keyCount - keys.length} more`] : [])])
  const host = hosts[cause?.host ?? -1]?.name
  const start =
    cause === undefined
      ? `${first} was set`
      : kind === 'twice'
        ? `${host} started ${first}`
        : `the run of ${first} on ${host} ended (${cause.ending})`
  const subject = keyCount === 1 ? `The key ${first}` : `${keyCount} keys`
  const sentences = [
    `That was from when ${start} ${untilText(period)}.`,
    ...(keyCount === 1 ? [] : [`The keys were ${named}.`]),
    faultText(bands, period.fromMs),
  ]
  return {
    title: `${subject} of the tasks ${quoted(name)} ran ${kind} for ${keyCount === 1 && !period.hasBreaks ? '' : 'up to '}${lengthText(longestMs)}`,
    text: sentences.join(' '),
  }
}

/** Rounded up at the low end, since a lapse of 0 ms would be none. */
function lengthText(ms: number): string {
  return durationText(Math.max(1, ms))
}

function untilText({ toMs, isOpen }: Span): string {
  return `until ${isOpen ? 'the end' : timeText(toMs)}`
}

function faultText(bands: readonly Band[], atMs: number): string {
  const last = bands.findLast(({ cause, fromMs }) => cause !== 'remark' && fromMs <= atMs)
  if (last === undefined) return 'No fault came before it.'
  const isOver = last.toMs > last.fromMs && last.toMs <= atMs
  const when = isOver ? `from ${timeText(last.fromMs)} to ${timeText(last.toMs)}` : `at ${timeText(last.fromMs)}`
  return `The last ${last.cause === 'add' ? 'change' : 'fault'} before it was ${when}: ${last.label}.`
}

/** What happened to a name, and what the page leaves out of that. */
export function summaryText({ name, keyCount, runCount, periodCounts, periods, keys, lane }: PicturedTasks): string {
  const ran = (kind: LapseKind): string =>
    periodCounts[kind] === 0 ? `No key ran ${kind}.` : `Keys ran ${kind} in ${counted(periodCounts[kind], 'period')}.`
  const omittedPeriods = periodCounts.twice + periodCounts.nowhere - periods.length
  const omissions = [
    keys.length < keyCount && `the runs of ${counted(keyCount - keys.length, 'key')} with less trouble`,
    omittedPeriods > 0 && counted(omittedPeriods, 'shorter period'),
    lane === undefined && 'its lane',
    lane !== undefined && lane.omittedHosts > 0 && `the rows of ${counted(lane.omittedHosts, 'host')}`,
    lane !== undefined &&
      lane.resolutionMs > 0 &&
      `all but one count of each host in ${durationText(lane.resolutionMs)}`,
  ].filter((clause) => typeof clause === 'string')
  const rest = omissions.length === 0 ? '' : ` Left out: ${omissions.join('; ')}.`
  return `${quoted(name)} had ${counted(keyCount, 'key')} and ${counted(runCount, 'run')}. ${ran('twice')} ${ran('nowhere')}${rest}`
}

/** The runs and lapses of one key, the earliest first. */
export function keyLines(
  { runs, lapses }: PicturedKey,
  { hosts }: Picture,
): readonly { readonly atMs: number; readonly text: string; readonly isLapse: boolean }[] {
  const ofRuns = runs.map((run) => ({
    atMs: run.fromMs,
    text: `${hosts[run.host]?.name} ran it ${untilText(run)}${run.ending === '' ? '' : `: ${run.ending}`}`,
    isLapse: false,
  }))
  const ofLapses = lapses.map((lapse) => ({
    atMs: lapse.fromMs,
    text: `It ran ${lapse.kind} for ${lengthText(lapse.toMs - lapse.fromMs)}${lapse.isOpen ? ', until the end' : ''}`,
    isLapse: true,
  }))
  return [...ofRuns, ...ofLapses].toSorted((one, other) => one.atMs - other.atMs)
}
