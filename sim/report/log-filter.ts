/** Filters a list of lines in the page. The page gets this function as source text, so it refers to nothing outside itself. */

/** What it uses of the browser's elements. */
interface Element {
  textContent: string
  hidden: boolean
  scrollTop: number
  readonly scrollHeight: number
  readonly className: string
  readonly value: string
  readonly checked: boolean
  readonly dataset: { readonly host?: string }
  readonly children: Iterable<Element>
  addEventListener(name: string, listener: () => void): void
}

export function filterLog(document: { getElementById(id: string): Element | null }, listId: string): void {
  const [list, host, text, problems, count, all] = ['lines', 'host', 'text', 'problems', 'count', 'all'].map((name) =>
    document.getElementById(`${listId}-${name}`),
  )
  if (!list || !host || !text || !count || !all) return
  // A row without a host, such as a fault between two queries, is no entry of the list.
  const rows = [...list.children].map((row) => ({
    row,
    content: row.textContent.toLowerCase(),
    isEntry: row.dataset.host !== undefined,
  }))
  const entries = rows.filter(({ isEntry }) => isEntry).length
  // Laying out all rows of a full log takes seconds.
  const FIRST_SHOWN = 1000
  const apply = (most: number): void => {
    const wanted = text.value.toLowerCase()
    let matches = 0
    for (const { row, content, isEntry } of rows.toReversed()) {
      const isOtherHost = host.value !== '' && host.value !== (row.dataset.host ?? host.value)
      const isMatch = !isOtherHost && !(problems?.checked && row.className === '') && content.includes(wanted)
      if (isMatch && isEntry) matches++
      row.hidden = !isMatch || matches > most
    }
    count.textContent = `${Math.min(matches, most)} of ${entries} shown`
    all.hidden = matches <= most
    list.hidden = false
    // A failure is at the end.
    list.scrollTop = list.scrollHeight
  }
  text.addEventListener('input', () => apply(FIRST_SHOWN))
  for (const control of [host, problems]) control?.addEventListener('change', () => apply(FIRST_SHOWN))
  all.addEventListener('click', () => apply(Infinity))
  apply(FIRST_SHOWN)
}
