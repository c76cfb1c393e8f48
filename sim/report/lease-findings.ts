/** The lines of a report about leases: the time before the first holder, and those with none or two. */
import type { Term } from './application.ts'
import type { Picture } from './picture.ts'
import { vacanciesOf, type Vacancy } from './vacancies.ts'
import { durationText, timeText } from './words.ts'

/** Of each kind of line, the longest times. The list of events has every term. */
const MOST_LINES = 8

interface Line {
  readonly fromMs: number
  readonly toMs: number
  readonly title: string
  readonly text: string
}

/** A term that began while another member of its cluster had not noticed the end of its own. */
interface Overlap {
  readonly older: Term
  readonly newer: Term
  readonly toMs: number
}

export function leaseLines(picture: Picture): readonly Line[] {
  const { terms, endMs } = picture
  const overlaps = overlapsOf(picture)
  const firsts = terms.filter(({ isFirst }) => isFirst)
  return [
    firsts.map((term) => firstLine(term, overlaps, picture)),
    vacanciesOf(terms, endMs).map((vacancy) => vacancyLine(vacancy, picture)),
    overlaps.map((overlap) => overlapLine(overlap, picture)),
  ].flatMap((lines) =>
    lines.toSorted((one, other) => other.toMs - other.fromMs - (one.toMs - one.fromMs)).slice(0, MOST_LINES),
  )
}

function overlapsOf({ terms, hosts, endMs }: Picture): readonly Overlap[] {
  const overlaps: Overlap[] = []
  const endOf = ({ end }: Term): number => end?.atMs ?? Infinity
  for (const own of Map.groupBy(terms, ({ lease, host }) => JSON.stringify([lease, hosts[host]?.cluster])).values()) {
    let open: readonly Term[] = []
    for (const newer of own) {
      open = open.filter((term) => endOf(term) > newer.fromMs)
      for (const older of open) overlaps.push({ older, newer, toMs: Math.min(endOf(older), endOf(newer), endMs) })
      open = [...open, newer]
    }
  }
  return overlaps
}

/** The oldest terms are dropped first, so a report that has this one has all of its lease. */
function firstLine({ lease, host, fromMs }: Term, overlaps: readonly Overlap[], { hosts }: Picture): Line {
  const count = overlaps.filter(({ newer }) => newer.lease === lease).length
  const later =
    count === 0
      ? 'No two members ever held it at once.'
      : `Two members held it at once ${count === 1 ? 'on one occasion' : `on ${count} occasions`}.`
  return {
    fromMs: 0,
    toMs: fromMs,
    title: `Lease ${JSON.stringify(lease)} had no holder for the first ${durationText(fromMs)}`,
    text: `Then ${hosts[host]?.name} gained it. ${later}`,
  }
}

function vacancyLine({ lease, fromMs, toMs, previous, next }: Vacancy, { hosts }: Picture): Line {
  const start = `${hosts[previous.host]?.name} lost it (${previous.end?.reason})`
  const end = next === undefined ? 'the run ended' : `${hosts[next.host]?.name} gained it at ${timeText(toMs)}`
  return {
    fromMs,
    toMs,
    title: `Lease ${JSON.stringify(lease)} had no holder for ${durationText(toMs - fromMs)}`,
    text: `That was from when ${start} until ${end}.`,
  }
}

function overlapLine({ older, newer, toMs }: Overlap, { hosts, facts }: Picture): Line {
  const { lease, fromMs } = newer
  const nameOf = ({ host }: Term): string => hosts[host]?.name ?? '?'
  const ended = [older, newer].find(({ end }) => end?.atMs === toMs)
  const end =
    ended === undefined ? 'the run ended' : `${nameOf(ended)} lost it at ${timeText(toMs)} (${ended.end?.reason})`
  const wasStalled = facts.findLast((fact) => fact.fromMs <= fromMs)?.still.includes(older.host) === true
  const excuse = wasStalled ? ` ${nameOf(older)} was stalled, and had not noticed the end of its term.` : ''
  return {
    fromMs,
    toMs,
    title: `Lease ${JSON.stringify(lease)} had two holders for ${durationText(toMs - fromMs)}`,
    text: `That was from when ${nameOf(newer)} gained it while ${nameOf(older)} held it, until ${end}.${excuse}`,
  }
}
