/** The section of a report that lists the log lines. It is plain HTML, so it can be searched without a browser. */
import { abridged } from '../kernel/long-lines.ts'
import { counted } from '../scenario/sentences.ts'
import type { History } from './history.ts'
import { otherFields, stackIn } from './log-line.ts'
import { type LogLine, MAX_LOG_BYTES, parseLogLine } from './log.ts'
import { escaped, escapedContent } from './svg.ts'

/** A longer message is shown whole on demand. */
const ROW_CHARACTERS = 600

export function logHtml({ log, hosts, nowMs }: History): string {
  const lines = log.lines(nowMs)
  if (lines.length === 0) return ''
  const nameOf = (host: number): string => escaped(hosts[host]?.name ?? '?')
  const options = [...new Set(lines.map(({ host }) => host))]
    .sort((one, other) => one - other)
    .map((host) => `<option value="${host}">${nameOf(host)}</option>`)
  const dropped = [...log.dropped.values()].reduce((sum, count) => sum + count, 0)
  const byHost = [...log.dropped].map(([host, count]) => `${nameOf(host)}: ${count}`).join(', ')
  const rest =
    dropped === 0
      ? ''
      : `; ${counted(dropped, 'earlier line')} dropped to stay within ${MAX_LOG_BYTES / 1024 / 1024} MiB (${byHost})`
  const title = lines.some(({ warningCode }) => warningCode !== undefined) ? 'Output and warnings' : 'Output'
  return `<details class="log" id="log" open><summary>${title}: ${counted(lines.length, 'line')}${rest}</summary>
<p class="filters"><label>Host <select id="log-host"><option value="">all</option>${options.join('')}</select></label>
<label>Text <input id="log-text" type="search"></label>
<label><input id="log-problems" type="checkbox"> Only warnings and errors</label> <output id="log-count" class="soft"></output>
<button id="log-all" hidden>Show earlier lines</button></p>
<div id="log-lines" hidden tabindex="0" role="region" aria-label="Log lines">
${lines.map((line) => rowHtml(line, nameOf(line.host))).join('\n')}
</div></details>`
}

function rowHtml(line: LogLine, nameHtml: string): string {
  const { atMs, host, text, isStderr } = line
  const parsed = parseLogLine(line)
  const { severity, level, message, fields } = parsed
  const label = level === '' && isStderr ? 'stderr' : level
  const shown = abridged(message || otherFields(parsed, text), ROW_CHARACTERS)
  const time = `${(atMs / 1000).toFixed(3).padStart(8)} s`
  const row = `${time}  ${nameHtml}: ${label === '' ? '' : `<b>${escaped(label)}</b> `}${escapedContent(shown)}`
  const attributes = ` data-ms="${atMs}"${severity === 'normal' ? '' : ` class="${severity}"`} data-host="${host}"`
  if (fields === undefined && shown === message) return `<p${attributes}>${row}</p>`
  const whole = fields === undefined ? message : [text, stackIn(fields) ?? []].flat().join('\n\n')
  return `<details${attributes}><summary>${row}</summary><pre>${escapedContent(whole)}</pre></details>`
}
