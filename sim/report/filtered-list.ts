/** A section of a report whose rows `page/lines.ts` filters. It is plain HTML, so it can be searched without a browser. */
import type { History } from './history.ts'
import { escaped } from './svg.ts'

export interface FilteredList {
  /** Also the prefix of its parts' IDs. */
  readonly id: string
  readonly label: string
  readonly summaryHtml: string
  /** A row without a host concerns them all. */
  readonly rows: readonly { readonly host: number | undefined; readonly html: string }[]
  readonly hasSeverities: boolean
}

export function filteredListHtml(
  { id, label, summaryHtml, rows, hasSeverities }: FilteredList,
  hosts: History['hosts'],
): string {
  const options = [...new Set(rows.flatMap(({ host }) => host ?? []))]
    .sort((one, other) => one - other)
    .map((host) => `<option value="${host}">${escaped(hosts[host]?.name ?? '?')}</option>`)
  const problems = `<label><input id="${id}-problems" type="checkbox"> Only warnings and errors</label> `
  return `<details class="log" id="${id}" open><summary>${summaryHtml}</summary>
<p class="filters"><label>Host <select id="${id}-host"><option value="">all</option>${options.join('')}</select></label>
<label>Text <input id="${id}-text" type="search"></label>
${hasSeverities ? problems : ''}<output id="${id}-count" class="soft"></output>
<button id="${id}-all" hidden>Show earlier lines</button></p>
<div id="${id}-lines" hidden tabindex="0" role="region" aria-label="${label}" class="lines">
${rows.map(({ html }) => html).join('\n')}
</div></details>`
}
