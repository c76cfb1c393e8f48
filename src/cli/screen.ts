/** What `watch` shows on a terminal: a table of the members, those with trouble first, and below it what happened last. */
import { escaped } from '../input/characters.ts'
import { cellsOf, cut } from './cells.ts'
import { EventColumns, type EventRow } from './event-columns.ts'
import { columns, counted, duration } from './text.ts'

/** A member as the table has it. */
export interface Watched {
  readonly name: string
  readonly address: string
  readonly startedAtMs: number
  /** Undefined until it has answered this observer. */
  readonly roundTripMs: number | undefined
  readonly returns: number
  /** Who suspects it, or how it went. */
  readonly trouble?: { readonly what: string; readonly atMs: number } | undefined
  /** Its latest removal, from which it has returned. */
  readonly removal?: { readonly what: string; readonly atMs: number } | undefined
  readonly leaving?: boolean | undefined
  readonly busy?: boolean | undefined
  readonly indirect?: boolean | undefined
  readonly isGone: boolean
}

/** Something that happened, as a line says it. */
export interface Happened extends EventRow {
  readonly atMs: number
  readonly showsAge?: boolean
}

export interface Screen {
  readonly members: readonly Watched[]
  /** The latest comes last. */
  readonly happened: readonly Happened[]
  readonly sinceMs: number
  readonly nowMs: number
}

/** Lines below the table. */
const MOST_HAPPENED = 8

/** A longer name would push the other columns off the screen. */
const NAME_CELLS = 24

/** What matters most comes first: columns that do not fit are left out. */
const HEAD = ['name', 'state', 'returned', 'round trip', 'up', 'address']

function fitting(rows: readonly (readonly string[])[], width: number): readonly string[] {
  const lines = columns(rows, 2)
  return cellsOf(lines[0] ?? '') <= width || (rows[0] ?? []).length <= 2 ? lines : fitting(rows.map((row) => row.slice(0, -1)), width)
}

/** Members with trouble come first, then those that return most often. */
function byTrouble(one: Watched, other: Watched): number {
  return (other.trouble?.atMs ?? 0) - (one.trouble?.atMs ?? 0) || other.returns - one.returns || (other.removal?.atMs ?? 0) - (one.removal?.atMs ?? 0) || (one.name < other.name ? -1 : 1)
}

/** At most `height` lines of at most `width` cells. */
export function screenLines({ members, happened, sinceMs, nowMs }: Screen, width: number, height: number): readonly string[] {
  const living = members.filter(({ isGone }) => !isGone)
  const suspects = living.filter(({ trouble }) => trouble !== undefined).length
  const latest = happened.slice(-Math.min(MOST_HAPPENED, Math.max(1, Math.floor(height / 3)))).map((event) => ({ ...event, name: cut(event.name, NAME_CELLS) }))
  const room = Math.max(1, height - 5 - latest.length)
  const sorted = members.toSorted(byTrouble)
  const shown = sorted.slice(0, sorted.length > room ? room - 1 : room)
  const ago = (atMs: number): string => `${duration(1000 * Math.round((nowMs - atMs) / 1000))} ago`
  const calm = ({ leaving, busy, indirect, removal }: Pick<Watched, 'leaving' | 'busy' | 'indirect' | 'removal'>): string => `${leaving ? `leaving${busy ? ', busy' : ''}` : busy ? 'busy' : 'alive'}${indirect ? ', indirect' : ''}${removal === undefined ? '' : ` (${removal.what}, ${ago(removal.atMs)})`}`
  const rows = fitting([HEAD, ...shown.map(({ name, address, startedAtMs, roundTripMs, returns, trouble, removal, leaving, busy, indirect, isGone }) => [
    cut(escaped(name), NAME_CELLS), trouble === undefined ? calm({ leaving, busy, indirect, removal }) : `${leaving && !isGone ? 'leaving, ' : ''}${trouble.what}, ${ago(trouble.atMs)}`,
    returns === 0 ? '' : `${returns}×`, roundTripMs === undefined ? '' : duration(roundTripMs), isGone ? '' : duration(Math.max(0, nowMs - startedAtMs)), address,
  ])], width)
  const events = new EventColumns(latest)
  const lines = [
    `${counted(living.length, 'member')}${suspects === 0 ? '' : `, ${suspects} suspected`}; watched for ${duration(nowMs - sinceMs)}. Ctrl-C ends.`,
    '', ...rows, ...(sorted.length > shown.length ? [`and ${counted(sorted.length - shown.length, 'other')}`] : []),
    '', ...latest.map((event) => `${clock(event.atMs)}  ${events.line(event)}${event.showsAge ? `  ${ago(event.atMs)}` : ''}`),
  ]
  return lines.map((line) => cut(line.trimEnd(), width)).slice(0, height)
}

export function clock(atMs: number): string {
  return new Date(atMs).toTimeString().slice(0, 8)
}
