/** The text beside the timeline: the state at the moment shown, the latest changes, and the explanation of one. */
import type { Event } from '../events.ts'
import type { Said } from '../history.ts'
import { timeText } from '../words.ts'
import { Changes, verbOf } from './changes.ts'
import { browser, create, type Element, find, root } from './dom.ts'
import { explain } from './explanation.ts'
import type { Moment } from './moment.ts'
import {
  accuracyText,
  brokenLinksText,
  faultsText,
  latestLines,
  latestMarks,
  latestRequests,
  leaseTexts,
  leavingText,
  taskTexts,
} from './statements.ts'

const MOST_CHANGES = 5
/** Between a click and an explanation that floats. */
const CLEARANCE = 30

export function startSidePanel(moment: Moment): void {
  const changes = new Changes(moment.picture.events)
  const line = ({ atMs, host, words, severity }: Said): Element =>
    create('p', `${timeText(atMs)} ${moment.nameOf(host)}: ${words}`, severity)
  moment.onChange(() => {
    const restoreFocus = savedFocus()
    const heading = moment.picture.memberCount <= 1 ? 'What happened until' : 'Who sees whom at'
    find('aside h2').textContent = `${heading} ${timeText(moment.ms)}`
    const sentences = [accuracyText, faultsText, brokenLinksText, leavingText].map((textOf) => textOf(moment))
    find('#now').textContent = sentences.filter((sentence) => sentence !== '').join(' ')
    find('#changes').replaceChildren(
      ...changes.latest(moment.views.next, MOST_CHANGES).map((indexes) => changeButton(moment, indexes)),
    )
    find('#application').replaceChildren(
      ...[...leaseTexts(moment), ...taskTexts(moment)].map((text) => create('p', text)),
      ...latestMarks(moment).map(line),
    )
    find('#said').replaceChildren(...latestLines(moment).map(line))
    find('#asked').replaceChildren(...latestRequests(moment).map(line))
    drawExplanation(moment)
    restoreFocus()
  })
}

/** The panel's buttons are replaced at each change. The focus then goes to the same change if that is still listed, or else to the timeline. */
function savedFocus(): () => void {
  const active = browser.document.activeElement
  if (active === null || active.closest('#changes, #why') === null) return () => {}
  const index = active.dataset.index ?? root.querySelector('#changes [aria-pressed=true]')?.dataset.index
  return () => (root.querySelector(`#changes [data-index="${index}"]`) ?? find('.plot')).focus({ preventScroll: true })
}

/** A click explains why the last of its observers followed. */
function changeButton(moment: Moment, indexes: readonly number[]): Element {
  const events = indexes.map((index) => moment.picture.events[index] as Event)
  const [index, last] = [indexes[0] as number, events[0] as Event]
  const [from, to] = [timeText((events.at(-1) as Event).atMs), timeText(last.atMs)]
  const observers = moment.namesOf(events.map(({ observer }) => observer))
  const button = create(
    'button',
    `${from === to ? '' : `${from.slice(0, -2)}–`}${to} ${moment.nameOf(last.subject)} ${verbOf(last.kind)} by ${observers}`,
  )
  const isChosen = indexes.includes(moment.choice?.index ?? -1)
  button.setAttribute('aria-pressed', String(isChosen))
  button.setAttribute('data-index', String(index))
  button.addEventListener('click', () =>
    moment.hold(moment.ms, isChosen ? undefined : { index, y: button.getBoundingClientRect().top }),
  )
  return button
}

function drawExplanation(moment: Moment): void {
  const box = find('#why')
  if (moment.choice === undefined) return box.replaceChildren()
  const { title, steps, detection, truth } = explain(moment, moment.choice.index)
  const [close, list] = [create('button'), create('ol')]
  close.setAttribute('aria-label', 'Close')
  close.addEventListener('click', () => moment.release())
  list.replaceChildren(...steps.map((step) => create('li', step)))
  box.replaceChildren(
    close,
    create('h3', title),
    list,
    ...[detection, truth].filter((text) => text !== '').map((text) => create('p', text)),
  )
  // If its place is out of view, it floats above or below the click, wherever there is more room.
  box.classList.toggle('floating', false)
  const { top, height } = box.getBoundingClientRect()
  const panel = find('aside').getBoundingClientRect()
  box.classList.toggle(
    'floating',
    top < Math.max(0, panel.top) || top + height > Math.min(browser.innerHeight, panel.top + panel.height + 1),
  )
  const y = Math.min(moment.choice.y, browser.innerHeight)
  box.style.setProperty('--room', `${Math.max(y, browser.innerHeight - y) - CLEARANCE - 6}px`)
  box.style.top = `${y > browser.innerHeight / 2 ? y - CLEARANCE - box.offsetHeight : y + CLEARANCE}px`
}
