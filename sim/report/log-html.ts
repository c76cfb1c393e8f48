/** The section of a report that lists the log lines and the services' requests. */
import { abridged } from '../kernel/long-lines.ts'
import { counted } from '../scenario/sentences.ts'
import { filteredListHtml } from './filtered-list.ts'
import type { History, Request } from './history.ts'
import { otherFields, stackIn } from './log-line.ts'
import { type LogLine, MAX_LOG_BYTES, parseLogLine } from './log.ts'
import { escaped, escapedContent } from './svg.ts'
import { isFailedRequest, timeColumn } from './words.ts'

/** A longer message is shown whole on demand. */
const ROW_CHARACTERS = 600
const FIELD_CHARACTERS = 110

export function logHtml({ log, requests, droppedRequests, hosts, nowMs }: History): string {
  const lines = log.lines(nowMs)
  if (lines.length + requests.length === 0) return ''
  const nameOf = (host: number): string => escaped(hosts[host]?.name ?? '?')
  const dropped = [...log.dropped.values()].reduce((sum, count) => sum + count, 0)
  const byHost = [...log.dropped].map(([host, count]) => `${nameOf(host)}: ${count}`).join(', ')
  const rest =
    dropped === 0
      ? ''
      : `; ${counted(dropped, 'earlier line')} dropped to stay within ${MAX_LOG_BYTES / 1024 / 1024} MiB (${byHost})`
  const title = lines.some(({ warningCode }) => warningCode !== undefined) ? 'Output and warnings' : 'Output'
  const later = droppedRequests === 0 ? '' : `; ${counted(droppedRequests, 'later request')} not kept`
  const summaryHtml = [
    ...(lines.length === 0 ? [] : [`${title}: ${counted(lines.length, 'line')}${rest}`]),
    ...(requests.length === 0 ? [] : [`Requests: ${requests.length}${later}`]),
  ].join('. ')
  const rows = [
    ...requests.map((request) => ({ ...request, html: requestHtml(request, nameOf(request.host)) })),
    ...lines.map((line) => ({ ...line, html: rowHtml(line, nameOf(line.host)) })),
  ].sort((one, other) => one.atMs - other.atMs)
  return filteredListHtml({ id: 'log', label: 'Log lines', summaryHtml, rows, hasSeverities: true }, hosts)
}

/** It stands at the time at which it was sent. */
function requestHtml({ atMs, host, words }: Request, nameHtml: string): string {
  const emphasis = isFailedRequest(words) ? ' class="warning"' : ''
  const row = `${timeColumn(atMs)}  ${nameHtml}: <b>request</b> ${escapedContent(words)}`
  return `<p data-ms="${atMs}"${emphasis} data-host="${host}">${row}</p>`
}

function rowHtml(line: LogLine, nameHtml: string): string {
  const { atMs, host, text, isStderr } = line
  const parsed = parseLogLine(line)
  const { severity, level, message, fields } = parsed
  const label = level === '' && isStderr ? 'stderr' : level
  const others = otherFields(parsed, text)
  const shown = abridged(message || others, ROW_CHARACTERS)
  const beside = message && others && ` <span class="soft">${escapedContent(abridged(others, FIELD_CHARACTERS))}</span>`
  const row = `${timeColumn(atMs)}  ${nameHtml}: ${label === '' ? '' : `<b>${escaped(label)}</b> `}${escapedContent(shown)}${beside}`
  const attributes = ` data-ms="${atMs}"${severity === 'normal' ? '' : ` class="${severity}"`} data-host="${host}"`
  if (fields === undefined && shown === message) return `<p${attributes}>${row}</p>`
  const whole = fields === undefined ? message : [text, stackIn(fields) ?? []].flat().join('\n\n')
  return `<details${attributes}><summary>${row}</summary><pre>${escapedContent(whole)}</pre></details>`
}
