/** A list of lines, such as the log: its filters, and going to a line's time by click or arrow key. */
import { pageTime } from '../time-scale.ts'
import { browser, clamped, type Element, find, root } from './dom.ts'
import type { Moment } from './moment.ts'

/** Laying out all rows of a full log takes seconds. */
const FIRST_SHOWN = 1000
/** Shown before a selected row. */
const CONTEXT_LINES = 100

export function startLines(moment: Moment, id: string): void {
  const list = root.querySelector(`#${id}-lines`)
  if (list === null) return
  startFilters(list, id)
  startSelection(list, moment)
}

/** The lists without filters: the excerpts in a failure's details, the application's events, and those of tasks. */
export function startPlainLists(moment: Moment): void {
  for (const list of root.querySelectorAll('#failure .lines, #events .lines, #tasks .lines, #key-runs'))
    startSelection(list, moment)
}

function startFilters(list: Element, id: string): void {
  const [host, text, count, all] = [find(`#${id}-host`), find(`#${id}-text`), find(`#${id}-count`), find(`#${id}-all`)]
  const problems = root.querySelector(`#${id}-problems`)
  // A row without a host, such as a fault between two queries, is no entry of the list.
  const rows = [...list.children].map((row) => ({
    row,
    content: row.textContent.toLowerCase(),
    isEntry: row.dataset.host !== undefined,
  }))
  const entries = rows.filter(({ isEntry }) => isEntry).length
  /** Shows the latest matches, and more if the selected row is an earlier one. */
  const apply = (latest: number, selected?: Element | null): void => {
    const wanted = text.value.toLowerCase()
    let [matches, most] = [0, latest]
    const judged = rows.toReversed().map(({ row, content, isEntry }) => {
      const isOtherHost = host.value !== '' && host.value !== (row.dataset.host ?? host.value)
      const isMatch = !isOtherHost && !(problems?.checked && row.className === '') && content.includes(wanted)
      if (isMatch && isEntry) matches++
      if (isMatch && row === selected) most = Math.max(most, matches + CONTEXT_LINES)
      return { row, isMatch, rank: matches }
    })
    for (const { row, isMatch, rank } of judged) row.hidden = !isMatch || rank > most
    count.textContent = `${Math.min(matches, most)} of ${entries} shown`
    all.hidden = matches <= most
    list.hidden = false
  }
  const refilter = (): void => {
    const selected = list.querySelector('[aria-current=time]')
    const place = selected?.getBoundingClientRect().top ?? 0
    const wasShown = selected?.hidden === false
    apply(FIRST_SHOWN, selected)
    // A failure is at the end.
    if (selected?.hidden !== false) return void (list.scrollTop = list.scrollHeight)
    const { top, height } = selected.getBoundingClientRect()
    const frame = list.getBoundingClientRect()
    const offset = wasShown ? clamped(place - frame.top, 0, Math.max(0, list.clientHeight - height)) : 0
    list.scrollTop += top - frame.top - offset
  }
  const showEarlier = (): void => {
    const { scrollTop, scrollHeight, clientHeight } = list
    const { top } = list.getBoundingClientRect()
    apply(Infinity)
    // A reader who has scrolled keeps that place. For one at the end, the list would seem unchanged.
    const isAtEnd = scrollTop + clientHeight >= scrollHeight - 1
    list.scrollTop = list.scrollHeight - scrollHeight + (isAtEnd ? -clientHeight / 2 : scrollTop)
    // The button is gone now, and in a narrow window its row too.
    browser.scrollBy(0, list.getBoundingClientRect().top - top)
    list.focus({ preventScroll: true })
  }
  text.addEventListener('input', refilter)
  for (const control of [host, problems]) control?.addEventListener('change', refilter)
  all.addEventListener('click', showEarlier)
  refilter()
}

function startSelection(list: Element, moment: Moment): void {
  let current: Element | undefined
  const timeOf = (line: Element): number => pageTime(Number(line.dataset.ms))
  const select = (line: Element): void => {
    const { top } = line.getBoundingClientRect()
    moment.hold(timeOf(line))
    // What is above the list has another height now, which must not move the line.
    browser.scrollBy(0, line.getBoundingClientRect().top - top)
    line.setAttribute('aria-current', 'time')
    current = line
  }
  moment.onChange(() => {
    current?.setAttribute('aria-current', 'false')
    current = undefined
  })
  list.addEventListener('click', ({ target }) => {
    const line = target.closest('.lines > *')
    if (line !== null) select(line)
  })
  list.addEventListener('keydown', (event) => {
    const { key } = event
    if (event.altKey || event.ctrlKey || event.metaKey || !['ArrowDown', 'ArrowUp', 'Home', 'End'].includes(key)) return
    event.preventDefault()
    const shown = [...list.children].filter(({ hidden }) => !hidden)
    const lines = key === 'ArrowDown' || key === 'Home' ? shown : shown.reverse()
    const at = current === undefined ? -1 : lines.indexOf(current)
    // Without a current line, an arrow starts from the moment shown.
    const isAhead = (line: Element): boolean =>
      key === 'ArrowDown' ? timeOf(line) >= moment.ms : timeOf(line) <= moment.ms
    const line =
      key === 'Home' || key === 'End' ? lines[0] : ((at === -1 ? lines.find(isAhead) : lines[at + 1]) ?? lines.at(-1))
    if (line === undefined) return
    select(line)
    // Enter then opens a line that has details.
    ;(line.querySelector('summary') ?? list).focus({ preventScroll: true })
    line.scrollIntoView({ block: 'nearest' })
  })
}
