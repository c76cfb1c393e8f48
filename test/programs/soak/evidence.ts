/** What a soak prints about a removal that should not have happened. */
import type { Incident } from '../../../src/index.ts'

/** A removal as its observer saw it. */
export interface Removal {
  readonly observer: string
  readonly name: string
  readonly instance: string
  /** By the wall clock, which all processes share. */
  readonly atMs: number
  /** From the observer's `history()`. */
  readonly incident: Incident | undefined
}

/** A stall that is further from the removal than this, and than its own length, is not shown. */
const RELATED_MS = 15_000

/** `victimHistory` is the removed member's own, read after the removal. */
export function evidenceText(
  { observer, name, instance, atMs, incident }: Removal,
  victimHistory: readonly Incident[] | undefined,
): string {
  const seen = incident === undefined ? `${observer} keeps no history` : removalText(incident)
  return `instance ${instance}; ${seen}; ${ownText(name, victimHistory, atMs)}`
}

function removalText({ cause, accusers = [], forMs }: Incident): string {
  const silence = forMs === undefined ? '' : ` for ${forMs} ms`
  return `${cause}${silence}, accused by ${accusers.join(', ') || 'nobody known'}`
}

function ownText(name: string, history: readonly Incident[] | undefined, removedAtMs: number): string {
  if (history === undefined) return `the history of ${name} is not available`
  const related = history
    .filter((incident) => incident.name === name)
    .filter(({ atMs, forMs = 0 }) => Math.abs(atMs - removedAtMs) <= RELATED_MS + forMs)
    .map(({ cause, atMs, forMs, cpuMs }) => {
      const cpu = cpuMs === undefined ? '' : ` with ${cpuMs} ms of CPU`
      const offset = `${Math.abs(atMs - removedAtMs)} ms ${atMs < removedAtMs ? 'before' : 'after'}`
      return `${cause} for ${forMs} ms${cpu} (noticed ${offset} the removal)`
    })
  return `${name} itself: ${related.join(', ') || 'no stall around that time'}`
}
