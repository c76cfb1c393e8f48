/** Lets the reader pick one key of tasks, and lists its runs. */
import { counted } from '../../scenario/sentences.ts'
import { keyLines } from '../tasks/words.ts'
import { timeColumn } from '../words.ts'
import { browser, type Element, find, root } from './dom.ts'
import type { Moment } from './moment.ts'

export function startKeyPicker(moment: Moment): void {
  const select = root.querySelector('#key')
  if (select === null) return
  const [text, count, list] = [find('#key-text'), find('#key-count'), find('#key-runs')]
  const { names } = moment.picture.tasks
  const omitted = names.reduce((sum, { keyCount, keys }) => sum + keyCount - keys.length, 0)
  // Not every browser can hide an option.
  const groups = Array.from(select.querySelectorAll('optgroup'), (group) => ({ group, options: [...group.children] }))

  function showPicked(value: string): void {
    const { top } = text.getBoundingClientRect()
    const [name = -1, key = -1] = value === '' ? [] : value.split(' ').map(Number)
    const picked = names[name]?.keys[key]
    const lines = (picked === undefined ? [] : keyLines(picked, moment.picture)).map(({ atMs, isLapse, text: words }) =>
      lineAt(atMs, words, isLapse ? 'warning' : undefined),
    )
    if (picked !== undefined && picked.omittedRuns > 0)
      lines.unshift(lineAt(0, `Left out: ${counted(picked.omittedRuns, 'earlier run')}`))
    list.replaceChildren(...lines)
    list.hidden = picked === undefined
    moment.pick(picked && { name, key })
    // The drawing above has another height now, which must not move the controls.
    browser.scrollBy(0, text.getBoundingClientRect().top - top)
  }

  /** Returns the options that are left. */
  function filter(wanted: string): readonly Element[] {
    const matches = groups.flatMap(({ group, options }) => {
      const own = options.filter(({ textContent }) => textContent.toLowerCase().includes(wanted.toLowerCase()))
      group.replaceChildren(...own)
      return own
    })
    count.textContent = `${counted(matches.length, 'key')}${omitted === 0 ? '' : `; ${omitted} are left out of this page`}`
    return matches
  }

  select.addEventListener('change', () => showPicked(select.value))
  text.addEventListener('input', () => {
    const before = select.value
    const matches = filter(text.value)
    const exact = matches.find(({ textContent }) => textContent === text.value)
    select.value = text.value === '' ? before : ((exact ?? matches[0])?.value ?? '')
    showPicked(select.value)
  })
  filter('')
}

function lineAt(atMs: number, words: string, emphasis?: string): Element {
  const line = browser.document.createElement('p')
  line.textContent = `${timeColumn(atMs)}  ${words}`
  line.setAttribute('data-ms', String(atMs))
  if (emphasis !== undefined) line.className = emphasis
  return line
}
