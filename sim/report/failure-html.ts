/** What a report says about the failure of its run. */
import type { History } from './history.ts'
import { thrownLines, withRelativePaths } from './stacks.ts'
import { escaped } from './svg.ts'
import { timeColumn, timeText } from './words.ts'

const HEAD_LINES = 4
const LOSSES = 'Unsynced changes that '
/** The line break before each part that the journal appends to a message. */
const PART_START = new RegExp(
  `\\n(?=${LOSSES}|The requests around |The last requests:|The (?:last )?commands and queries|The last events:)`,
)
const TIMED_LINE = /^ *([\d.]+) ms {2}(.*)/s
const HEADING_TIME = /(?<= at )[\d.]+ ms(?=(?:, and the last ones)?$)/
/** At the end of a line that stands for several events. */
const REPEAT_TIME = /(?<=, until )\d+ ms(?=\)$)/

/** The head is short, so that the timeline begins on the first screen. */
export function failureHtml({ failure }: History): { readonly head: string; readonly details: string } {
  if (failure === undefined) return { head: '', details: '' }
  // What is wrong, and then what the journal knows about it.
  const [what = '', ...known] = withRelativePaths(failure.message).split(PART_START)
  const [headline = '', ...more] = what.split('\n')
  // A final condition judges what the requests have left behind, long after the fault.
  const parts = known.map((part) => partHtml(part, failure.code === 'SIMULATION_FINALLY'))
  const lines = more.filter((line) => line !== '' && !/^Seed -?\d+, at [\d.]+ ms\.$/.test(line))
  const rest = [
    textHtml('The rest of the message', lines.slice(HEAD_LINES)),
    textHtml('Where it was thrown', thrownLines(failure.cause)),
    ...parts,
  ].join('')
  const first = lines.length === 0 ? '' : `<pre>${escaped(lines.slice(0, HEAD_LINES).join('\n'))}</pre>`
  return {
    head: `<div class="failure"><b>${escaped(headline)}</b>${first}${rest === '' ? '' : ' <a href="#failure">Details</a>'}</div>`,
    details: rest === '' ? '' : `<div class="failure" id="failure">${rest}</div>`,
  }
}

function textHtml(summary: string, lines: readonly string[]): string {
  if (lines.length === 0) return ''
  return `<details open><summary>${summary}</summary><pre>${escaped(lines.join('\n'))}</pre></details>`
}

function partHtml(part: string, isFinal: boolean): string {
  // A line without a time, such as `12 more`, belongs to the one before it.
  const [head = '', ...lines] = part.split(/\n(?= *[\d.]+ ms {2})/)
  const summary = escaped(head.replace(/:$/, '').replace(HEADING_TIME, inSeconds))
  const isLoss = head.startsWith(LOSSES)
  const isOpen = isLoss || (isFinal && /^The (?:last )?(?:requests|commands)/.test(head))
  const rows = lines.map((line) => `<p data-ms="${TIMED_LINE.exec(line)?.[1]}">${escaped(timedInSeconds(line))}</p>`)
  const list = `<div class="lines${isLoss ? ' error' : ''}" tabindex="0" role="region" aria-label="${summary}">${rows.join('\n')}</div>`
  const link = /^The (?:last )?commands/.test(head) ? '<p><a href="#queries">More commands and queries</a></p>' : ''
  return `<details${isOpen ? ' open' : ''}><summary>${summary}</summary>${list}</details>${link}`
}

/** A line of a failure's message, with its time as the rest of the page has it. */
export function timedInSeconds(line: string): string {
  return line.replace(
    TIMED_LINE,
    (_, ms: string, words: string) =>
      `${timeColumn(Number(ms))}  ${words.replace(REPEAT_TIME, inSeconds).replaceAll(/\n +/g, '\n')}`,
  )
}

function inSeconds(milliseconds: string): string {
  return timeText(Number.parseFloat(milliseconds))
}

/** Stays in view beside the member lists, which may well be correct in a run that failed. */
export function verdictHtml({ failure }: History): string {
  if (failure === undefined) return ''
  const { message, code, checker } = failure
  const [headline = ''] = message.split('\n', 1)
  // A condition is named for what should hold, so without quotation marks it reads as what happened.
  const kind = code === 'SIMULATION_FINALLY' ? 'final check' : code === 'SIMULATION_ALWAYS' ? 'invariant' : undefined
  const nameAt = headline.indexOf(`: ${checker}`)
  const text =
    kind === undefined || nameAt === -1
      ? headline
      : `the ${kind} "${checker}" did not hold${headline.slice(nameAt + `: ${checker}`.length)}`
  return `<p id="verdict">Failed: ${escaped(text.length > 200 ? `${text.slice(0, 200)}…` : text)}</p>`
}
