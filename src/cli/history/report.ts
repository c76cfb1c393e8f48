/** The entries of `rollcall history` as text, and as JSON. */
import { escaped } from '../../input/characters.ts'
import { causeText, summaryOf } from '../removals.ts'
import { hiddenLines } from '../survey/hidden.ts'
import { partialLines } from '../survey/links.ts'
import { lossLines } from '../survey/losses.ts'
import { sidesText, splitLines } from '../survey/sides.ts'
import type { Survey } from '../survey/survey.ts'
import { columns, counted, duration, namesText, paragraphs, wrapped } from '../text.ts'
import { endOf } from '../why/departures.ts'
import { memoryLines, surveyLines } from '../why/report.ts'
import { type Entry, hasSurvived, isFailure } from './entries.ts'
import { refusedIn, refusedLines } from './refusals.ts'

/** With two lines each, they fit on a screen. */
const MOST_ENTRIES = 9

export function historyLines(entries: readonly Entry[], survey: Survey, width: number): readonly string[] {
  const kept = entries.toSorted((one, other) => weightOf(other) - weightOf(one)).slice(0, MOST_ENTRIES)
  const shown = entries.filter((entry) => kept.includes(entry))
  const heads = columns(
    shown.map(({ kind, ageMs }) => [`${duration(ageMs)} ago`, kind.replace('-', ' '), '']),
    3,
  )
  const rows = shown.flatMap((entry, index) => {
    const head = heads[index] ?? ''
    return wrapped(head + escaped(entryText(entry)), width, head.length)
  })
  const notes = [
    ...(entries.length > shown.length ? [`${entries.length - shown.length} more not shown; --json has all.`] : []),
    ...(entries.length > 0 ? ['`rollcall why NAME SEED` has the evidence and a remedy.'] : ['No removal is known.']),
    ...memoryLines(survey),
    ...surveyLines(survey),
  ]
  const states = [
    partialLines(survey.brokenLinks),
    lossLines(survey.lossy),
    hiddenLines(survey.hidden),
    refusedLines(refusedIn(survey)),
  ]
  return paragraphs([
    splitLines(survey.sides ?? []),
    ...states.map((lines) => lines.flatMap((line) => wrapped(line, width, 2))),
    rows,
    notes.flatMap((note) => wrapped(escaped(note), width)),
  ])
}

/** `atMs` is by the clock that `nowMs` was read from. */
export function reportedEntry({ kind, ageMs, removals }: Entry, nowMs: number): object {
  const names = [...new Set(removals.map(({ name }) => name))].sort()
  return {
    kind,
    atMs: nowMs - ageMs,
    ageMs,
    names,
    sides: removals[0].partition?.sides,
    removals: removals.map(summaryOf),
  }
}

/** Neither deploys nor single failures may push a larger failure off the screen. */
function weightOf({ removals }: Entry): number {
  return Math.min(2, removals.filter(isFailure).length)
}

function entryText(entry: Entry): string {
  const { kind, ageMs, removals } = entry
  const [first] = removals
  const last = removals.at(-1) ?? first
  const names = namesText(removals.map(({ name }) => name).sort())
  const causes = [...new Set(removals.map(({ cause }) => causeText(cause)))].join(', ')
  const span = duration(ageMs - last.ageMs)
  switch (kind) {
    case 'partition': {
      const endMs = Math.min(...removals.map(endOf))
      const keys = removals.some(({ fits }) => fits[0] === 'wrong-key') ? '; their keys differed' : ''
      return `${sidesText(first.partition?.sides ?? [])}${keys}; ${endMs > 0 ? `healed after ${duration(ageMs - endMs)}` : 'not healed'}`
    }
    case 'outage':
      return `${names} failed within ${span} (${causes})${outageHint(entry)}; ${returnsText(entry)}`
    case 'deploy':
    case 'shutdown':
      return isFailure(first)
        ? `${names} restarted in turn within ${span}, without leaving (${causes})`
        : `${names} left gracefully within ${span}`
    case 'crash-loop':
    case 'flapping':
      return `${last.name} at ${last.address} failed ${counted(removals.length, 'time')} (${causes}), last ${duration(last.ageMs)} ago`
    case 'removal':
      return `${names} at ${first.address} (${causes})${first.returned === undefined ? '' : `; returned after ${duration(first.returned.afterMs)}`}`
    default:
      return kind satisfies never
  }
}

function outageHint({ removals }: Entry): string {
  if (removals.some(({ seen, stalled }) => seen !== 'no-reply' || stalled === 'yes')) return ''
  return removals.every(hasSurvived) ? ', as in a partition or a pause' : ', as when a zone is lost or unreachable'
}

function returnsText({ removals }: Entry): string {
  const { length } = removals.filter(({ returned, process }) => returned !== undefined || process === 'ended')
  return `${length === removals.length ? 'all' : length || 'none'} returned`
}
