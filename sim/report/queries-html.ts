/** The section of a report that lists the backends' commands and queries, apart from the services' own output. */
import { queryLines } from '../kernel/query-excerpt.ts'
import type { QueryLog } from '../kernel/query-log.ts'
import { escapedContent } from './svg.ts'

export function queriesHtml(log: QueryLog | undefined): string {
  if (log === undefined || log.count === 0) return ''
  const { kept, count, faults } = log
  const extent = kept.length === count ? count : `${kept.length} of ${count}, around the last faults and at the end`
  return `<details class="log" id="queries"><summary>Commands and queries: ${extent}</summary>
<pre>${queryLines(kept, faults).map(escapedContent).join('\n')}</pre></details>`
}
