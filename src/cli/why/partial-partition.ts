/** The subject's part in a partial partition. It is a present state, so it is no incident, and ends with the repair. */
import { LINK_CAUSE, LINK_REMEDY } from '../survey/links.ts'
import type { Survey } from '../survey/survey.ts'
import { duration, namesText } from '../text.ts'
import { isAbout, type Subject } from './subject.ts'

export interface PartialPartition {
  /** By their own reports. */
  readonly unreachableFrom: readonly string[]
  /** By the subject's report, which also covers peers that could not be asked, or are too old to know. */
  readonly cannotReach: readonly string[]
  /** Of the oldest of these reports. */
  readonly ageMs: number
  readonly cause: string
  readonly remedy: string
}

/** Undefined unless the subject is at an end of a broken link. */
export function partialPartitionOf(
  subject: Subject,
  { listed, brokenLinks = [] }: Survey,
): PartialPartition | undefined {
  const names = new Set(listed.filter((member) => isAbout(subject, member)).map(({ name }) => name))
  const inbound = brokenLinks.filter(({ to }) => names.has(to))
  const outbound = brokenLinks.filter(({ from }) => names.has(from))
  if (inbound.length + outbound.length === 0) return undefined
  return {
    unreachableFrom: [...new Set(inbound.map(({ from }) => from))],
    cannotReach: [...new Set(outbound.map(({ to }) => to))],
    ageMs: [...inbound, ...outbound].reduce((oldest, { ageMs }) => Math.max(oldest, ageMs), 0),
    cause: LINK_CAUSE,
    remedy: LINK_REMEDY,
  }
}

export function partialPartitionLines({ name }: Subject, partition: PartialPartition): readonly string[] {
  const { unreachableFrom, cannotReach, ageMs, cause, remedy } = partition
  return [
    `${name} is listed, but in a partial partition, first noticed ${duration(ageMs)} ago.`,
    ...(unreachableFrom.length > 0 ? [`${namesText(unreachableFrom)} cannot reach it directly.`] : []),
    ...(cannotReach.length > 0 ? [`It cannot reach ${namesText(cannotReach)} directly.`] : []),
    `Cause: ${cause}. Your service’s own connections may fail too.`,
    `Remedy: ${remedy}.`,
  ]
}
