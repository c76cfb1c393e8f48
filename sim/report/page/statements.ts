/** What the page says about the moment that it shows. */
import { countUntil, FLAG_NAMES, FLAGS } from '../events.ts'
import type { Said } from '../history.ts'
import type { Picture } from '../picture.ts'
import type { Row } from '../rows.ts'
import type { PicturedTasks, Span } from '../tasks/picture.ts'
import { quoted } from '../tasks/words.ts'
import { vacanciesOf } from '../vacancies.ts'
import { SEEN } from '../views.ts'
import { timeText } from '../words.ts'
import type { Moment } from './moment.ts'

const MOST_FAULTS = 5
const MOST_LINKS = 4
const MOST_LISTS = 6
const MOST_LEASES = 6
const MOST_TASKS = 6
const MOST_LOADS = 8
const MOST_LINES = 4
const MARKS_OF_A_KIND = 2

export function accuracyText({ picture, views }: Moment): string {
  if (picture.memberCount <= 1) return ''
  const share = views.shareRight
  if (share < 1) return `${Math.floor(100 * share + 1e-9)}% of the views are correct.`
  if (!views.up.includes(1)) return 'No member runs.'
  // Beside a failure, praise for the member lists would read as a verdict on the run.
  if (picture.bands.some(({ kind }) => kind === 'failure')) return ''
  return `The member lists are up to date${views.fact.still.length > 0 ? ', leaving stalled members aside' : ''}.`
}

export function faultsText({ picture, ms }: Moment): string {
  const active = picture.bands.filter(({ fromMs, toMs, isOpen }) => fromMs <= ms && (ms < toMs || isOpen))
  if (active.length === 0) return calmText(picture, ms)
  const labels = active.slice(0, MOST_FAULTS).map(({ label }) => label)
  return `Now: ${labels.join('; ')}${active.length > MOST_FAULTS ? ` and ${active.length - MOST_FAULTS} more` : ''}.`
}

/** Beside a failure, the fault that may have caused it says more than that none is active. */
function calmText({ bands }: Picture, ms: number): string {
  if (!bands.some(({ kind }) => kind === 'failure')) return 'No fault is active.'
  const past = bands.filter(({ cause, toMs }) => cause !== 'remark' && cause !== 'add' && toMs <= ms)
  const last = past.sort((one, other) => one.toMs - other.toMs).at(-1)
  if (last === undefined) return 'There has been no fault so far.'
  const when = last.toMs > last.fromMs ? `from ${timeText(last.fromMs)} to` : 'at'
  return `The last fault was ${when} ${timeText(last.toMs)}: ${last.label}.`
}

/** The matrix in words. Members with the same list are named together. */
export function matrixText(moment: Moment): string {
  const { views, picture, ms } = moment
  const hosts = [...picture.hosts.keys()]
  const seenBy = (observer: number, state: number): readonly number[] =>
    hosts.filter((subject) => (subject === observer ? SEEN.alive : views.stateOf(observer, subject)) === state)
  const groups = Map.groupBy(
    hosts.filter((host) => views.up[host] === 1),
    (observer) => `${seenBy(observer, SEEN.alive).join()} ${seenBy(observer, SEEN.suspect).join()}`,
  )
  const lists = [...groups.values()].slice(0, MOST_LISTS).map((observers) => {
    const [alive, suspect] = [SEEN.alive, SEEN.suspect].map((state) => moment.namesOf(seenBy(observers[0] ?? 0, state)))
    return `Seen by ${moment.namesOf(observers)}: ${alive} alive${suspect === '' ? '' : `; ${suspect} suspected`}.`
  })
  const more = groups.size > lists.length ? ` Other lists: ${groups.size - lists.length}.` : ''
  return `Member lists at ${timeText(ms)}. ${lists.join(' ') || 'No member runs.'}${more}`
}

/** Those that miss the same peers are named together. */
export function brokenLinksText(moment: Moment): string {
  const hosts = [...moment.picture.hosts.keys()]
  const groups = new Map<string, { readonly observers: number[]; readonly peers: readonly number[] }>()
  for (const observer of hosts) {
    const peers = hosts.filter((subject) => moment.views.hasFlag(observer, subject, FLAGS.indirect))
    if (peers.length === 0) continue
    const group = groups.get(peers.join()) ?? { observers: [], peers }
    group.observers.push(observer)
    groups.set(peers.join(), group)
  }
  const links = [...groups.values()]
    .slice(0, MOST_LINKS)
    .map(({ observers, peers }) => `from ${moment.namesOf(observers)} to ${moment.namesOf(peers)}`)
  return links.length === 0
    ? ''
    : `No direct link ${links.join('; ')}${groups.size > links.length ? '; and more' : ''}.`
}

export function leavingText(moment: Moment): string {
  const hosts = [...moment.picture.hosts.keys()]
  const leaving = hosts.filter((subject) =>
    hosts.some((observer) => moment.views.hasFlag(observer, subject, FLAGS.leaving)),
  )
  return leaving.length === 0 ? '' : `Listed as leaving: ${moment.namesOf(leaving)}.`
}

/** How the observers of a row's panel see its members. */
export function rowText(moment: Moment, { panel, members }: Row): string {
  const { views, picture, ms } = moment
  const heading = `${moment.namesOf(members)} at ${timeText(ms)}`
  if (picture.hosts.length === 1) return `${heading}: ${views.up[0] === 1 ? 'runs' : 'does not run'}`
  const observers = (picture.panels[panel] ?? []).filter((host) => views.up[host] === 1)
  const count = (holds: (observer: number, subject: number) => boolean): number =>
    observers.reduce(
      (sum, observer) => sum + members.filter((subject) => subject !== observer && holds(observer, subject)).length,
      0,
    )
  const listed = count((observer, subject) => views.stateOf(observer, subject) !== SEEN.absent)
  const parts = [
    ['suspected', count((observer, subject) => views.stateOf(observer, subject) === SEEN.suspect)] as const,
    ...FLAG_NAMES.map(
      (name) => [name, count((observer, subject) => views.hasFlag(observer, subject, FLAGS[name]))] as const,
    ),
  ]
  const details = parts.flatMap(([name, number]) => (number === 0 ? [] : [`, ${number} as ${name}`])).join('')
  return `${heading}: ${listed} of ${count(() => true)} ${members.length > 1 ? 'views list them' : 'list it'}${details}`
}

/** How one member sees another. */
export function cellText(moment: Moment, observer: number, subject: number): string {
  const { views } = moment
  const [who, whom] = [moment.nameOf(observer), moment.nameOf(subject)]
  if (views.up[observer] === 0) return `${who} does not run`
  if (observer === subject) return `${who} itself`
  const verb = ['does not list', 'lists', 'suspects'][views.stateOf(observer, subject)]
  const flags = FLAG_NAMES.filter((name) => views.hasFlag(observer, subject, FLAGS[name]))
  const verdict = views.isRight(observer, subject) === false ? ', which is wrong' : ''
  return `${who} ${verb} ${whom}${flags.length === 0 ? '' : ` as ${flags.join(' and ')}`}${verdict}`
}

/** Who holds each lease. */
export function leaseTexts(moment: Moment): readonly string[] {
  const { picture, ms } = moment
  const held = picture.terms.filter(({ fromMs, end }) => fromMs <= ms && ms < (end?.atMs ?? Infinity))
  const holders = held.slice(-MOST_LEASES).map(({ lease, host, token, supersededMs = Infinity }) => {
    const verb = supersededMs <= ms ? 'has not noticed that it lost' : 'holds'
    return `${moment.nameOf(host)} ${verb} lease "${lease}", token ${token}`
  })
  const vacant = vacanciesOf(picture.terms, Infinity).filter(({ fromMs, toMs }) => fromMs <= ms && ms < toMs)
  const texts = vacant.map(({ lease, fromMs }) => `Lease "${lease}" has had no holder since ${timeText(fromMs)}`)
  const unheld = picture.terms.filter(({ isFirst, fromMs }) => isFirst && ms < fromMs)
  texts.unshift(...unheld.map(({ lease }) => `Lease "${lease}" has had no holder yet`))
  return [...holders, ...texts.slice(-MOST_LEASES)]
}

/** Who runs the picked key, and how many keys of each name run on each host. */
export function taskTexts(moment: Moment): readonly string[] {
  const { picture, picked, ms } = moment
  const { names, endMs } = picture.tasks
  if (ms > endMs) return []
  const texts = names
    .filter(({ lane }) => lane !== undefined)
    .slice(0, MOST_TASKS)
    .map((one) => loadsText(moment, one))
  const key = picked && names[picked.name]?.keys[picked.key]
  if (key === undefined || (key.omittedRuns > 0 && ms < (key.runs[0]?.fromMs ?? 0))) return texts
  const hosts = key.runs.filter((run) => covers(run, ms)).map(({ host }) => host)
  return [`The key ${quoted(key.key)} runs ${hosts.length === 0 ? 'nowhere' : `on ${moment.namesOf(hosts)}`}`, ...texts]
}

function loadsText(moment: Moment, { name, lane, periods }: PicturedTasks): string {
  const { ms } = moment
  const loads = (lane?.rows ?? []).flatMap(({ host, counts }) => {
    const keys = counts[countUntil(counts, ms) - 1]?.keys ?? 0
    return keys === 0 ? [] : [`${keys} on ${moment.nameOf(host)}`]
  })
  const hasMore = loads.length > MOST_LOADS || lane?.omittedHosts !== 0
  const shown = [...loads.slice(0, MOST_LOADS), ...(hasMore ? ['…'] : [])].join(', ') || 'none'
  const lapses = periods
    .filter((period) => !period.hasBreaks && covers(period, ms))
    .map(({ kind }) => `; at least one key runs ${kind}`)
  return `Tasks ${quoted(name)} that run${lane?.resolutionMs === 0 ? '' : ', roughly'}: ${shown}${lapses.join('')}`
}

function covers({ fromMs, toMs, isOpen }: Span, ms: number): boolean {
  return fromMs <= ms && (ms < toMs || isOpen)
}

/** Something that takes time, such as a request or a stall. */
interface Lasting extends Said {
  readonly opening: string
  readonly toMs: number | undefined
}

/** Its outcome is known only from its end on, and has that time. */
function knownAt(ms: number, { atMs, toMs = Infinity, host, opening, words }: Lasting): Said {
  return toMs <= ms && words !== opening ? { atMs: toMs, host, words } : { atMs, host, words: opening }
}

function latestOf(all: readonly Lasting[], ms: number, most: number): readonly Said[] {
  const known = all.slice(0, countUntil(all, ms)).map((one) => knownAt(ms, one))
  return known
    .sort((one, other) => one.atMs - other.atMs)
    .slice(-most)
    .reverse()
}

/** These three give the latest first. */
export function latestMarks({ picture: { marks }, ms }: Moment): readonly Said[] {
  const kinds = [...new Set(marks.map(({ kind }) => kind))]
  const latest = kinds.flatMap((kind) =>
    latestOf(
      marks.filter((mark) => mark.kind === kind),
      ms,
      MARKS_OF_A_KIND,
    ),
  )
  return latest.sort((one, other) => other.atMs - one.atMs)
}

export function latestRequests({ picture, ms }: Moment): readonly Said[] {
  return latestOf(picture.requests, ms, MOST_LINES)
}

export function latestLines({ picture: { said, losses }, ms }: Moment): readonly Said[] {
  const latest = [said, losses].flatMap((lines) => lines.slice(0, countUntil(lines, ms)).slice(-MOST_LINES))
  return latest
    .sort((one, other) => one.atMs - other.atMs)
    .slice(-MOST_LINES)
    .reverse()
}
