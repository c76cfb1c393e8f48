/** Why an observer had an event: who passed it on, who detected it first, and what was really the case. */
import { BY, type Event, isAboutFlag, isAboutProcess, isRemoval, KIND } from '../events.ts'
import { factAt } from '../views.ts'
import { durationText, timeText } from '../words.ts'
import { verbOf } from './changes.ts'
import type { Moment } from './moment.ts'

export interface Explanation {
  readonly title: string
  /** From the event back to its first cause. */
  readonly steps: readonly string[]
  /** Empty unless the event is a suspicion or a failure. */
  readonly detection: string
  readonly truth: string
}

interface Step {
  readonly text: string
  /** The index of the event that led to this one, or -1. */
  readonly cause: number
}

export function explain(moment: Moment, index: number): Explanation {
  const { events } = moment.picture
  const event = events[index] as Event
  const steps: string[] = []
  let beganMs = event.atMs
  for (let at = index; at !== -1;) {
    const { text, cause } = stepOf(moment, at)
    beganMs = (events[at] as Event).atMs
    steps.push(`${timeText(beganMs)}: ${text}`)
    at = cause
  }
  return {
    title: `Why was ${moment.nameOf(event.subject)} ${verbOf(event.kind)} by ${moment.nameOf(event.observer)}?`,
    steps,
    detection: detectionOf(moment, index),
    truth: truthOf(moment, event, beganMs),
  }
}

function stepOf(moment: Moment, index: number): Step {
  const { events } = moment.picture
  const { atMs, kind, observer, subject, by, sinceMs } = events[index] as Event
  const [who, whom] = [moment.nameOf(observer), moment.nameOf(subject)]
  const found = (text: string, cause = -1): Step => ({ text, cause })
  /** The host's last event about the member by then, if it says the same. */
  const source = (host: number, untilMs: number, same: number): number => {
    const isRelevant = (other: number): boolean => (isAboutFlag(same) ? other === same : !isAboutFlag(other))
    const last = events.findLastIndex(
      (one, place) =>
        place < index &&
        one.observer === host &&
        one.subject === subject &&
        one.atMs <= untilMs &&
        isRelevant(one.kind),
    )
    return last !== -1 && saysTheSame((events[last] as Event).kind, same) ? last : -1
  }
  if (kind === KIND.indirect)
    return found(`${who} got no reply from ${whom} over the direct link, but reached it through another member.`)
  if (kind === KIND.direct)
    return found(`${who} cleared the mark${by === subject ? `, on a packet straight from ${whom}` : ''}.`)
  if (by >= 0) {
    const packet = `packet sent ${(atMs - sinceMs).toFixed(1)} ms before`
    if (by === subject) return found(`${who} learned it from ${whom} itself, in a ${packet}.`)
    const cause = source(by, sinceMs, kind)
    if (cause === -1) return found(`${who} did so on a packet from ${moment.nameOf(by)}.`)
    return found(`${who} learned it from ${moment.nameOf(by)}, in a ${packet}.`, cause)
  }
  const suspicion = kind === KIND.failed ? source(observer, atMs, KIND.suspect) : -1
  if (by === BY.refusal)
    return found(`${who} sent to ${whom}, whose machine replied with ICMP port unreachable.`, suspicion)
  if (by === BY.timer && suspicion !== -1) {
    const length = durationText(atMs - (events[suspicion] as Event).atMs)
    return found(
      `${who} had suspected ${whom} for ${length} and received no refutation, so the suspicion timed out.`,
      suspicion,
    )
  }
  if (by === BY.timer && kind === KIND.suspect)
    return found(`${who} had probed ${whom} itself and got no answer in time.`)
  return found(`${who} did so ${by === BY.timer ? 'by a timer' : 'at a command, or as it started'}.`)
}

function saysTheSame(one: number, other: number): boolean {
  return one === other || (isListing(one) && isListing(other)) || (isRemoval(one) && isRemoval(other))
}

function isListing(kind: number): boolean {
  return kind === KIND.join || kind === KIND.recover
}

/** The first detector need not be on the path that the update took, since several members may detect a failure by themselves. */
function detectionOf(moment: Moment, index: number): string {
  const { events, facts } = moment.picture
  const { kind, observer, subject, atMs } = events[index] as Event
  if (kind !== KIND.suspect && kind !== KIND.failed) return ''
  const { sides } = factAt(facts, atMs)
  /** By observer: where its doubt began, unless that was refuted. */
  const doubts = new Map<number, Event>()
  const ended = new Set<number>()
  for (const event of events.slice(0, index + 1)) {
    if (isAboutProcess(event.kind) && doubts.has(event.observer)) ended.add(event.observer)
    if (event.subject !== subject || sides[event.observer] !== sides[observer]) continue
    if (event.kind === KIND.suspect || event.kind === KIND.failed) {
      if (!doubts.has(event.observer)) doubts.set(event.observer, event)
    } else if (isListing(event.kind)) {
      if (event.observer === observer) doubts.clear()
      // An observer that has ended cannot take its doubt back.
      for (const host of [event.observer, ...(event.kind === KIND.recover ? ended : [])]) {
        doubts.delete(host)
        ended.delete(host)
      }
    }
  }
  const [first] = doubts.values()
  if (first === undefined) return ''
  const isSplit = sides.some((side, host) => host !== subject && side !== sides[observer])
  const did = first.kind === KIND.suspect ? 'suspected' : 'removed'
  return `First detected${isSplit ? ' on this side' : ''} by ${moment.nameOf(first.observer)}, which ${did} ${moment.nameOf(subject)} at ${timeText(first.atMs)}.`
}

/** What somebody who knows all would say of the subject of an event, whose first cause was at `beganMs`. */
function truthOf(moment: Moment, { observer, subject, kind, atMs }: Event, beganMs: number): string {
  const { bands, events, facts } = moment.picture
  const name = moment.nameOf(subject)
  const own = bands.filter(
    ({ hosts, fromMs, toMs, isOpen }) => hosts.includes(subject) && fromMs <= atMs && (atMs < toMs || isOpen),
  )
  const down = own.find((band) => band.kind === 'down')
  if (down?.leaveMs !== undefined) {
    const { sides } = factAt(facts, down.leaveMs)
    const split = sides[observer] === sides[subject] ? '' : ' The network was split between the two when it began.'
    return `In fact, ${name} had begun to leave at ${timeText(down.leaveMs)}, and had ${down.what === 'left' ? 'ended' : down.what} at ${timeText(down.fromMs)}.${split}`
  }
  if (down !== undefined) return `In fact, ${name} had ${down.what} at ${timeText(down.fromMs)}.`
  const stall = own.find((band) => band.kind === 'still')
  if (stall !== undefined) return `In fact, ${name} ran, but was ${stall.what} since ${timeText(stall.fromMs)}.`
  const state = events.findLast((one) => one.observer === subject && isAboutProcess(one.kind) && one.atMs <= atMs)
  if (state?.kind === KIND.memberless) return `In fact, the program of ${name} ran without a member.`
  const listing = events.findLast(
    (one) => one.kind === KIND.join && one.observer === observer && one.subject === subject && one.atMs < atMs,
  )
  if (kind !== KIND.join && state?.kind === KIND.start && state.atMs > (listing?.atMs ?? atMs))
    return `In fact, ${name} had restarted at ${timeText(state.atMs)}.`
  const leave = own.find((band) => band.kind === 'leave')
  if (leave !== undefined && (kind === KIND.left || kind === KIND.leaving))
    return `In fact, ${name} had begun to leave at ${timeText(leave.fromMs)}.`
  if (kind === KIND.left || kind === KIND.leaving) return `In fact, ${name} had announced its leave.`
  const { sides } = factAt(facts, atMs)
  if (sides[observer] !== sides[subject]) return `In fact, ${name} ran, but the network was split between the two.`
  // The record has no packets, so it cannot say that a member was reachable.
  const faults = bands.filter(
    (band) => ['split', 'link', 'still', 'leave'].includes(band.kind) && band.fromMs <= atMs && band.toMs >= beganMs,
  )
  const more = faults.length > 3 ? ` and ${faults.length - 3} more` : ''
  const labels = faults.slice(0, 3).map(({ label }) => label)
  return `The process of ${name} was running.${faults.length === 0 ? '' : ` Faults meanwhile: ${labels.join('; ')}${more}.`}`
}
