/** The bar that stays in view: the time, an overview of the whole run, and the controls of the zoom. */
import { pageTime } from '../time-scale.ts'
import { timeText } from '../words.ts'
import { create, type Element, find, percent, root, type UiEvent } from './dom.ts'
import type { Moment } from './moment.ts'
import type { Zoom } from './zoom.ts'

/** The room on each side of a finding that is zoomed in on, as a share of its length. */
const MARGIN = 0.15

export function startToolbar(moment: Moment, zoom: Zoom): void {
  const { scale, bands } = moment.picture
  const span = (element: Element, from: number, to: number): Element => {
    element.style.left = percent(from)
    element.style.width = percent(to - from)
    return element
  }
  find('#toolbar').hidden = false
  const faults = bands.filter(({ kind }) => kind !== 'quiet')
  find('#faults').replaceChildren(
    ...faults.map(({ kind, fromMs, toMs }) => span(create('i', '', `is-${kind}`), scale.at(fromMs), scale.at(toMs))),
  )

  moment.onChange(() => {
    find('#time').textContent = timeText(moment.ms)
    find('#moment').style.left = percent(scale.at(moment.ms))
  })
  const drawZoom = (): void => {
    const { fromMs, toMs } = zoom.scale
    span(find('#window'), zoom.left, zoom.right).hidden = zoom.isWhole
    find('#range').textContent = `${timeText(fromMs)} to ${timeText(toMs)}`
    for (const id of ['#zoom-out', '#zoom-reset']) find(id).setAttribute('aria-disabled', String(zoom.isWhole))
  }
  zoom.onChange(drawZoom)
  drawZoom()

  find('#zoom-in').addEventListener('click', () => zoom.by(2, moment.ms))
  find('#zoom-out').addEventListener('click', () => zoom.by(1 / 2, moment.ms))
  find('#zoom-reset').addEventListener('click', () => zoom.reset())
  const overview = find('#overview')
  const follow = ({ buttons, clientX }: UiEvent): void => {
    if (buttons !== 1) return
    const { left, width } = overview.getBoundingClientRect()
    const ms = pageTime(scale.ms((clientX - left) / width))
    if (!zoom.isWhole) zoom.centre(ms)
    moment.hold(ms)
  }
  overview.addEventListener('pointerdown', (event) => {
    overview.setPointerCapture(event.pointerId)
    follow(event)
  })
  overview.addEventListener('pointermove', follow)

  root.querySelector('#findings')?.addEventListener('click', ({ target }) => {
    const finding = target.closest('button')?.dataset
    if (finding === undefined) return
    const [fromMs, toMs] = [pageTime(Number(finding.from)), pageTime(Number(finding.to))]
    zoom.show(fromMs - MARGIN * (toMs - fromMs), toMs + MARGIN * (toMs - fromMs))
    moment.hold(toMs)
    find('.plot').focus({ preventScroll: true })
    find('.legend').scrollIntoView({ block: 'nearest' })
  })
}
