/** The section of a report that lists the backends' commands and queries, apart from the services' own output. */
import { queryLines } from '../kernel/query-excerpt.ts'
import { timedInSeconds } from './failure-html.ts'
import { filteredListHtml } from './filtered-list.ts'
import type { History } from './history.ts'
import { escapedContent } from './svg.ts'

const LABEL = 'Commands and queries'

export function queriesHtml({ queries, hosts }: History): string {
  if (queries === undefined || queries.count === 0) return ''
  const { kept, count, faults } = queries
  const extent = kept.length === count ? count : `${kept.length} of ${count}, around the last faults and at the end`
  const numbers = new Map<string | undefined, number>(hosts.map(({ name }, host) => [name, host]))
  const rows = queryLines(kept, faults).map(({ atMs, client, text }) => {
    const host = numbers.get(client)
    const attribute = client === undefined ? 'class="warning"' : `data-host="${host ?? ''}"`
    return { host, html: `<p data-ms="${atMs}" ${attribute}>${escapedContent(timedInSeconds(text))}</p>` }
  })
  return filteredListHtml(
    { id: 'queries', label: LABEL, summaryHtml: `${LABEL}: ${extent}`, rows, hasSeverities: false },
    hosts,
  )
}
