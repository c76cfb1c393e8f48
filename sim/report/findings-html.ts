/** The section of a report that states how the members reacted to each fault. */
import { KIND } from './events.ts'
import type { Detection, Recovery } from './findings.ts'
import type { Picture } from './picture.ts'
import { escaped } from './svg.ts'
import { durationText, timeText } from './words.ts'

/** A longer list starts closed. */
const MOST_OPEN = 12

const ENDINGS: Readonly<Record<Recovery['kind'], string>> = {
  heal: 'Healed',
  restart: 'Restarted',
  resume: 'Resumed',
}

export function findingsHtml(picture: Picture): string {
  const entries = [
    ...picture.detections.map((one) => ({
      fromMs: one.fromMs,
      toMs: one.goneMs ?? one.toMs,
      title: one.label,
      text: detectionText(one, picture),
    })),
    ...picture.recoveries.map((one) => ({
      fromMs: one.fromMs,
      toMs: one.toMs,
      title: `${ENDINGS[one.kind]} (${one.labels.join('; ')})`,
      text: recoveryText(one),
    })),
  ].sort((one, other) => one.fromMs - other.fromMs)
  if (entries.length === 0) return ''
  const rows = entries.map(
    ({ fromMs, toMs, title, text }) =>
      `<button data-from="${fromMs}" data-to="${toMs}"><time>${timeText(fromMs)}</time> <span><b>${escaped(title)}.</b> ${escaped(text)}</span></button>`,
  )
  const open = entries.length <= MOST_OPEN ? ' open' : ''
  return `<details id="findings"${open}><summary>Detection and recovery: click a line to zoom in</summary>${rows.join('\n')}</details>`
}

function detectionText({ kind, fromMs, toMs, first, goneMs }: Detection, { hosts }: Picture): string {
  const lost = kind === 'down' ? 'lists' : 'lists across the split'
  const end =
    goneMs === undefined
      ? `Some ${lost} were still out of date after ${durationText(toMs - fromMs)}.`
      : `All removals ${kind === 'down' ? '' : 'across the split '}were done after ${durationText(goneMs - fromMs)}.`
  if (first === undefined) return end
  const [observer, subject] = [hosts[first.observer]?.name, hosts[first.subject]?.name]
  const verb = first.kind === KIND.suspect ? 'suspected' : 'removed'
  return `First detected by ${observer}, which ${verb} ${subject} after ${durationText(first.atMs - fromMs)}. ${end}`
}

function recoveryText({ fromMs, toMs, outcome }: Recovery): string {
  const took = durationText(toMs - fromMs)
  switch (outcome) {
    case 'agreed':
      return `All lists agreed after ${took}.`
    case 'correct':
      return `After ${took}, the lists were as correct as the remaining faults allow.`
    case 'interrupted':
      return `Some lists were still wrong when the next fault began, ${took} later.`
    case 'unfinished':
      return `Some lists were still wrong when the run ended, ${took} later.`
  }
}
