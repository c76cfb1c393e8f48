/** The two sections of a report about tasks: the choice of a key, and every time in which keys ran twice or nowhere. */
import type { Picture } from '../picture.ts'
import { escaped } from '../svg.ts'
import { timeColumn, timeText } from '../words.ts'
import type { Period } from './picture.ts'
import { type Line, periodLine, quoted, summaryText } from './words.ts'

/** The earliest first. */
export function periodLines(picture: Picture): readonly (Period & Line)[] {
  return picture.tasks.names
    .flatMap((tasks) => tasks.periods.map((period) => ({ ...period, ...periodLine(tasks, period, picture) })))
    .toSorted((one, other) => one.fromMs - other.fromMs)
}

/** `page/key-picker.ts` fills its list. */
export function keyPickerHtml({ tasks: { names } }: Picture): string {
  if (names.length === 0) return ''
  const groups = names.map(({ name, keys }, place) => {
    const options = keys.map(({ key }, index) => `<option value="${place} ${index}">${escaped(key)}</option>`)
    return options.length === 0 ? '' : `<optgroup label="${escaped(quoted(name))}">${options.join('')}</optgroup>`
  })
  return `<div id="picker"><p class="filters"><label>Follow a task's key <select id="key"><option value="">none</option>${groups.join('')}</select></label>
<label>Find <input id="key-text" type="search"></label> <output id="key-count" class="soft"></output></p>
<div id="key-runs" hidden tabindex="0" role="region" aria-label="Runs of the key" class="lines"></div></div>`
}

export function tasksHtml(picture: Picture): string {
  const { names, omittedNames, fullMs } = picture.tasks
  if (names.length === 0) return ''
  const notes = [
    ...names.map(summaryText),
    ...(omittedNames === 0 ? [] : [`Left out: ${omittedNames} more names.`]),
    ...(fullMs === undefined ? [] : [`There were too many runs, so this report of tasks ends at ${timeText(fullMs)}.`]),
  ]
  const lines = periodLines(picture).map(
    ({ fromMs, title, text }) => `<p data-ms="${fromMs}">${timeColumn(fromMs)}  ${escaped(`${title}. ${text}`)}</p>`,
  )
  const list = `<div tabindex="0" role="region" aria-label="Times in which keys ran twice or nowhere" class="lines">\n${lines.join('\n')}\n</div>`
  return `<details class="log" id="tasks" open><summary>Tasks</summary>${notes.map((note) => `<p>${escaped(note)}</p>`).join('')}${lines.length === 0 ? '' : list}</details>`
}
