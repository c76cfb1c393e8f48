/** The section of a report that states how the members reacted to each fault and each leave. */
import type { Band } from './bands.ts'
import { MEASURES, type RecoveryKind } from './causes.ts'
import type { Detection, Verdict } from './detections.ts'
import { KIND } from './events.ts'
import type { Picture } from './picture.ts'
import type { Recovery } from './recoveries.ts'
import { escaped } from './svg.ts'
import { durationText, hostsText, timeText } from './words.ts'

/** A longer list starts closed. */
const MOST_OPEN = 12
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

/** From `fullMs` on, the history lacks events. */
export function findingsHtml(picture: Picture, fullMs: number): string {
  const entries = [
    ...picture.detections.map((one) => ({ ...one, ...new Finding(one, picture).line })),
    ...(picture.memberCount === 0 ? [] : picture.recoveries).map((one) => ({
      ...one,
      title: `${ENDINGS[one.kind]} (${one.labels.join('; ')})`,
      text: recoveryText(one),
    })),
  ].sort((one, other) => one.fromMs - other.fromMs)
  if (entries.length === 0) return ''
  const rows = entries.map(({ fromMs, toMs, title, text }) => {
    const known = toMs < fullMs ? text : 'The changes of this time are missing from the report.'
    return `<button data-from="${fromMs}" data-to="${toMs}"><time>${timeText(fromMs)}</time> <span><b>${escaped(title)}.</b> ${escaped(known)}</span></button>`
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

  get line(): { readonly title: string; readonly text: string } {
    const { hasLoss, doubts, verdicts } = this.#detection
    const sentences = [
      this.#course(),
      hasLoss ? this.#detector() : this.#firstDoubts(),
      ...verdicts.map((verdict) => this.#verdict(verdict)),
      verdicts.some(({ reason }) => reason === 'failed') ? this.#firstFailure() : this.#noFailure(),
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

  #verdict({ reason, observers, subjects, isComplete }: Verdict): string {
    const [verb, state] = REMOVALS[reason]
    const [who, whom] = [this.#names(observers), this.#names(subjects)]
    return isComplete ? `${who} ${verb} ${whom} ${state}.` : `Each of ${whom} was ${verb} ${state} by some of ${who}.`
  }

  #firstFailure(): string {
    const { hasLoss, doubts } = this.#detection
    if (hasLoss || doubts?.failure === undefined) return ''
    return `The first removal came after ${this.#since(doubts.failure.atMs)}.`
  }

  #noFailure(): string {
    const { hasLoss, doubts } = this.#detection
    const { memberless, memberCount } = this.#picture
    const omitsEnded = doubts?.omitsEnded === true
    if (memberCount === 0) return ''
    if (doubts === undefined && !hasLoss) return `No member listed ${this.#anyOf(this.#band.hosts)}.`
    if (MEASURES[this.#band.cause].follows === 'all' || (doubts !== undefined && hasLoss))
      return `No ${omitsEnded ? 'running ' : ''}member was declared failed.`
    const members = this.#band.named.filter((host) => !memberless.includes(host))
    if (members.length === 0) return `No member ran on ${this.#anyOf(this.#band.named)}.`
    return `Nobody declared ${this.#anyOf(members)} failed${omitsEnded ? ' while it ran' : ''}.`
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
