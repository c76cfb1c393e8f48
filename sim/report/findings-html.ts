/** The section of a report that states how the members reacted to each fault and each leave. */
import type { Band } from './bands.ts'
import { MEASURES, type RecoveryKind } from './causes.ts'
import type { Detection, Verdict } from './detections.ts'
import { KIND } from './events.ts'
import { leaseLines } from './lease-findings.ts'
import type { Picture } from './picture.ts'
import type { Recovery } from './recoveries.ts'
import { escaped } from './svg.ts'
import { periodLines } from './tasks/html.ts'
import { HANDOVER_MS } from './tasks/lapses.ts'
import { durationText, hostsText, timeText } from './words.ts'

/** A longer list starts closed. */
const MOST_OPEN = 12
/** Of the times in which keys ran twice, and of those in which they ran nowhere, the longest. The section of tasks has the rest. */
const MOST_LAPSES = 4
/** Names or ranges in one enumeration. */
const MOST_NAMES = 8

const ENDINGS: Readonly<Record<RecoveryKind, string>> = {
  heal: 'Healed',
  restart: 'Restarted',
  resume: 'Resumed',
  add: 'Added',
}

const REMOVALS: Readonly<Record<Verdict['reason'], readonly [verb: string, state: string]>> = {
  left: ['marked', 'as left'],
  failed: ['declared', 'failed'],
  replaced: ['marked', 'as replaced'],
}

interface Line {
  readonly title: string
  readonly text: string
}

/** From `fullMs` on, the history lacks events. */
export function findingsHtml(picture: Picture, fullMs: number): string {
  const reactions = [
    ...picture.detections.map((one) => ({ ...one, ...new Finding(one, picture).line })),
    ...(picture.memberCount === 0 ? [] : picture.recoveries).map((one) => ({
      ...one,
      title: `${ENDINGS[one.kind]} (${one.labels.join('; ')})`,
      text: recoveryText(one),
    })),
  ].map((one) => (one.toMs < fullMs ? one : { ...one, text: 'The changes of this time are missing from the report.' }))
  const lapses = Map.groupBy(periodLines(picture), ({ kind }) => kind)
    .values()
    .flatMap((own) =>
      own
        .filter(({ kind, longestMs }) => kind === 'twice' || longestMs >= HANDOVER_MS)
        .toSorted((one, other) => other.longestMs - one.longestMs)
        .slice(0, MOST_LAPSES),
    )
  const entries = [...reactions, ...leaseLines(picture), ...lapses].sort((one, other) => one.fromMs - other.fromMs)
  if (entries.length === 0) return ''
  const rows = entries.map(({ fromMs, toMs, title, text }) => {
    return `<button data-from="${fromMs}" data-to="${toMs}"><time>${timeText(fromMs)}</time> <span><b>${escaped(title)}.</b> ${escaped(text)}</span></button>`
  })
  const open = entries.length <= MOST_OPEN ? ' open' : ''
  return `<details id="findings"${open}><summary>Detection and recovery: click a line to zoom in</summary>${rows.join('\n')}</details>`
}

/** The words for one detection. A sentence that does not apply is empty. */
class Finding {
  readonly #detection: Detection
  readonly #picture: Picture
  readonly #bands: readonly Band[]
  readonly #band: Band

  constructor(detection: Detection, picture: Picture) {
    this.#detection = detection
    this.#picture = picture
    this.#bands = detection.bands.map((index) => picture.bands[index] as Band)
    this.#band = this.#bands[0] as Band
  }

  get line(): Line {
    const { hasLoss, doubts, verdicts } = this.#detection
    const sentencesOf = (wanted: Verdict['reason']): readonly string[] =>
      verdicts.filter(({ reason }) => reason === wanted).map((verdict) => `${this.#verdict(verdict)}.`)
    const sentences = [
      this.#course(),
      this.#earlier(),
      hasLoss ? this.#detector() : this.#firstDoubts(),
      ...sentencesOf('left'),
      ...sentencesOf('failed'),
      this.#firstFailure(),
      ...sentencesOf('replaced'),
      this.#noFailure(),
      doubts?.isAmbiguous === true ? 'Other faults were active too.' : '',
      hasLoss ? this.#completion() : '',
    ]
    return { title: this.#title(), text: sentences.filter((sentence) => sentence !== '').join(' ') }
  }

  #title(): string {
    const { leave, hosts, isOpen } = this.#band
    if (leave === undefined) return this.#bands.map(({ label }) => label).join('; ')
    const { isAnnounced, isInterrupted, ending } = leave
    const isDone = isOpen !== true && !isInterrupted && ending !== 'ended by SIGKILL'
    if (isAnnounced) return `${this.#names(hosts)} ${isDone ? 'left' : 'began to leave'}`
    return `${this.#names(hosts)} ${hosts.length === 1 ? 'was' : 'were'} told to leave`
  }

  /** How long it took. */
  #course(): string {
    const { kind, leave, hosts, isOpen, toMs } = this.#band
    const length = this.#since(toMs)
    if (leave !== undefined) {
      const processes = hosts.length === 1 ? 'Its process' : 'Their processes'
      if (isOpen === true) return `${processes} still ran when the run ended, ${length} later.`
      if (leave.ending === undefined) return `That took ${length}. ${processes} went on.`
      return `${processes} ${leave.ending === 'left' ? 'ended' : leave.ending} after ${length}.`
    }
    if (kind === 'down' || kind === 'point' || this.#bands.some((band) => band.toMs !== toMs)) return ''
    return isOpen === true ? `It lasted until the run ended, ${length} later.` : `It lasted ${length}.`
  }

  #detector(): string {
    const { first } = this.#detection
    if (first === undefined || (first.kind !== KIND.suspect && first.kind !== KIND.failed)) return ''
    const verb = first.kind === KIND.suspect ? 'suspected' : 'removed'
    return `First detected by ${this.#names([first.observer])}, which ${verb} ${this.#names([first.subject])} after ${this.#since(first.atMs)}.`
  }

  #firstDoubts(): string {
    const { suspicion, indirect } = this.#detection.doubts ?? {}
    return [suspicion, indirect]
      .filter((event) => event !== undefined)
      .sort((one, other) => one.atMs - other.atMs)
      .map(({ kind, observer, subject, atMs }) => {
        const [who, whom] = [this.#names([observer]), this.#names([subject])]
        const what = kind === KIND.suspect ? `suspicion was of ${whom}` : `indirect mark was on ${whom}`
        return `The first ${what}, by ${who} after ${this.#since(atMs)}.`
      })
      .join(' ')
  }

  #verdict({ reason, observers, subjects, isComplete }: Verdict, isEarlier = false): string {
    const [verb, state] = REMOVALS[reason]
    const [who, whom] = [this.#names(observers), this.#names(subjects)]
    if (isComplete) return `${who} ${isEarlier ? 'had already ' : ''}${verb} ${whom} ${state}`
    return `Each of ${whom} ${isEarlier ? 'had already been' : 'was'} ${verb} ${state} by some of ${who}`
  }

  #earlier(): string {
    const { earlier, verdicts } = this.#detection
    if (earlier === undefined) return ''
    const observers = new Set(earlier.verdicts.flatMap((verdict) => verdict.observers))
    const who = observers.size === 1 ? '' : `, first ${this.#names([earlier.first.observer])}`
    const clauses = earlier.verdicts.map((verdict) => this.#verdict(verdict, true))
    const sentence = `${clauses.join(', and ')}${who} at ${timeText(earlier.first.atMs)}.`
    const hasListedAgain = verdicts.some((verdict) => verdict.observers.some((observer) => observers.has(observer)))
    if (this.#band.leave === undefined || hasListedAgain) return sentence
    return `${sentence} So ${observers.size === 1 ? 'it' : 'they'} did not see the leave.`
  }

  #firstFailure(): string {
    const { firstFailure, verdicts } = this.#detection
    if (firstFailure === undefined) return ''
    const { observer, subject, atMs } = firstFailure
    const failures = verdicts.filter(({ reason }) => reason === 'failed')
    if (failures.flatMap(({ observers, subjects }) => [...observers, ...subjects]).length === 2)
      return `That was after ${this.#since(atMs)}.`
    return `Of these, ${this.#names([observer])} was first: it declared ${this.#names([subject])} failed after ${this.#since(atMs)}.`
  }

  /** It denies a failure outright only if the whole run has none. */
  #noFailure(): string {
    const { hasLoss, doubts, firstFailure, earlier, failureHistory, wasEverListed } = this.#detection
    const { memberless, memberCount } = this.#picture
    if (memberCount === 0 || firstFailure !== undefined || earlier !== undefined) return ''
    if (doubts === undefined && !hasLoss)
      return `No member listed ${this.#anyOf(this.#band.hosts)}${wasEverListed ? ' at that time' : ''}.`
    const isOutright = failureHistory === 'never' || (failureHistory === 'only-ended' && doubts !== undefined)
    const omitsEnded = isOutright ? failureHistory === 'only-ended' : doubts?.omitsEnded === true
    if (MEASURES[this.#band.cause].follows === 'all' || this.#bands.length > 1) {
      const member = omitsEnded ? 'running member' : 'member'
      return isOutright ? `No ${member} was declared failed.` : `This led nobody to declare a ${member} failed.`
    }
    const members = this.#band.named.filter((host) => !memberless.includes(host))
    if (members.length === 0) return `No member ran on ${this.#anyOf(this.#band.named)}.`
    const verb = isOutright ? 'Nobody declared' : 'This led nobody to declare'
    return `${verb} ${this.#anyOf(members)} failed${omitsEnded ? ' while it ran' : ''}.`
  }

  #completion(): string {
    const { goneMs, laggards, doubts } = this.#detection
    const isSplit = doubts !== undefined
    if (goneMs !== undefined)
      return `All removals ${isSplit ? 'across the split ' : ''}were done after ${this.#since(goneMs)}.`
    if (laggards.length === 0) return ''
    const untilMs = isSplit ? this.#bands.reduce((ms, { toMs }) => Math.min(ms, toMs), Infinity) : this.#picture.endMs
    if (isSplit) return `Some lists across the split were still out of date after ${this.#since(untilMs)}.`
    const lists =
      laggards.length === 1 ? `list of ${this.#names(laggards)} was` : `lists of ${this.#names(laggards)} were`
    return `The ${lists} still out of date when the run ended, ${this.#since(untilMs)} later.`
  }

  #since(ms: number): string {
    return durationText(ms - this.#detection.fromMs)
  }

  #names(hosts: readonly number[]): string {
    const names = hosts.toSorted((one, other) => one - other).map((host) => this.#picture.hosts[host]?.name ?? '?')
    return hostsText(names, MOST_NAMES)
  }

  #anyOf(hosts: readonly number[]): string {
    return hosts.length > 2 ? `any of ${this.#names(hosts)}` : hosts.map((host) => this.#names([host])).join(' or ')
  }
}

function recoveryText({ fromMs, toMs, outcome }: Recovery): string {
  const took = durationText(toMs - fromMs)
  switch (outcome) {
    case 'unaffected':
      return 'The lists were already correct.'
    case 'agreed':
      return `All lists agreed after ${took}.`
    case 'correct':
      return `After ${took}, the lists were as correct as the remaining faults allow.`
    case 'interrupted':
      return `Some lists were still wrong when the next fault began, ${took} later.`
    case 'unfinished':
      return `Some lists were still wrong when the run ended, ${took} later.`
    case 'memberless':
      return `A process still ran without a member ${took} later.`
  }
}
