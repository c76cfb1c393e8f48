/** Draws the period in view as wide as there is room, and takes the pointer's input. */
import { type Drawing, drawn, STEPS } from '../drawing.ts'
import { countUntil, type Event, isAboutProcess } from '../events.ts'
import type { Row } from '../rows.ts'
import { type Samples, sampled } from '../samples.ts'
import { pageTime, type TimeScale } from '../time-scale.ts'
import { timeText } from '../words.ts'
import { browser, clamped, type Element, find, percent, type Point, showTip, type UiEvent } from './dom.ts'
import type { Moment } from './moment.ts'
import { accuracyText, rowText } from './statements.ts'
import type { Zoom } from './zoom.ts'

const LEAST_WIDTH = 280
/** A click this many pixels beside a change means that change. A longer move with the button down is a drag. */
const NEAR = 6

export class Timeline {
  readonly #moment: Moment
  readonly #zoom: Zoom
  readonly #plot = find('.plot')
  #drawing: Drawing
  #samples: { readonly scale: TimeScale; readonly samples: Samples } | undefined
  #pointer: Point | undefined
  #press: { readonly clientX: number; readonly target: Element; isDrag: boolean } | undefined

  constructor(moment: Moment, zoom: Zoom) {
    this.#moment = moment
    this.#zoom = zoom
    this.#drawing = this.#draw(0)
    const redraw = (leastTop: number): void => {
      this.#drawing = this.#draw(leastTop)
      this.#drawCursor()
    }
    zoom.onChange(() => redraw(zoom.isWhole ? 0 : this.#drawing.top))
    new browser.ResizeObserver(() => {
      // Drawing changes the height, which an observer must not do before the next frame.
      if (this.#width !== this.#drawing.width) browser.requestAnimationFrame(() => redraw(0))
    }).observe(this.#plot)
    let { picked } = moment
    moment.onChange(() => {
      if (picked !== moment.picked) redraw(this.#drawing.top)
      picked = moment.picked
      if (moment.isHeld && !zoom.scale.shows(moment.ms)) zoom.centre(moment.ms)
      this.#drawCursor()
    })
    this.#listen()
  }

  /** The share of the period in view that one pixel has. */
  get pixel(): number {
    return 1 / (this.#drawing.width - this.#drawing.left)
  }

  get #width(): number {
    return Math.max(LEAST_WIDTH, this.#plot.clientWidth)
  }

  #draw(leastTop: number): Drawing {
    const { scale } = this.#zoom
    const picture = { ...this.#moment.picture, scale, picked: this.#moment.picked }
    if (this.#samples?.scale !== scale) this.#samples = { scale, samples: sampled(picture, picture.panels, STEPS) }
    const drawing = drawn(picture, this.#samples.samples, this.#width, leastTop)
    const svg = find('.plot svg')
    svg.setAttribute('viewBox', `0 0 ${drawing.width} ${drawing.height}`)
    svg.innerHTML = drawing.svg
    const sign = find('.legend').querySelector('#removals')
    if (sign !== null && drawing.marksRemovals) sign.hidden = false
    return drawing
  }

  #drawCursor(): void {
    const { ms, isHeld, picture } = this.#moment
    const { scale } = this.#zoom
    const { left, width } = this.#drawing
    const [cursor, label] = [find('.cursor'), find('.cursor b')]
    cursor.hidden = ms < pageTime(scale.fromMs) || ms > pageTime(scale.toMs)
    cursor.style.left = percent((left + scale.at(ms) * (width - left)) / width)
    label.textContent = timeText(ms)
    label.style.transform = `translateX(${percent(-scale.at(ms))})`
    this.#plot.classList.toggle('pinned', isHeld)
    this.#plot.setAttribute('aria-valuemax', String(picture.endMs))
    this.#plot.setAttribute('aria-valuenow', String(ms))
    this.#plot.setAttribute('aria-valuetext', `${timeText(ms)}. ${accuracyText(this.#moment)}`)
    this.#drawTip()
  }

  #drawTip(): void {
    const at = this.#pointer
    if (at === undefined) return
    const row = this.#press?.isDrag === true ? undefined : this.#rowAt(at)
    showTip(row && { text: rowText(this.#moment, row), at })
  }

  #msAt(clientX: number): number {
    const box = this.#plot.getBoundingClientRect()
    const { left, width } = this.#drawing
    return pageTime(this.#zoom.scale.ms((((clientX - box.left) / box.width) * width - left) / (width - left)))
  }

  #rowAt({ clientY }: Point): Row | undefined {
    const box = this.#plot.getBoundingClientRect()
    const y = ((clientY - box.top) / box.width) * this.#drawing.width
    return this.#drawing.rows.find((row) => y >= row.y && y < row.y + row.height)
  }

  #listen(): void {
    const plot = this.#plot
    plot.addEventListener('pointerdown', ({ button, clientX, target, pointerId }) => {
      if (button !== 0) return
      this.#press = { clientX, target, isDrag: false }
      plot.setPointerCapture(pointerId)
    })
    plot.addEventListener('pointermove', (event) => this.#move(event))
    plot.addEventListener('pointerup', (event) => {
      const press = this.#endPress()
      if (press === undefined) return
      const [from, to] = [this.#msAt(press.clientX), this.#msAt(event.clientX)]
      if (!press.isDrag) this.#click(event, press.target)
      else if (from !== to) this.#zoom.show(Math.min(from, to), Math.max(from, to))
    })
    plot.addEventListener('pointercancel', () => this.#endPress())
    plot.addEventListener('pointerleave', () => {
      this.#pointer = undefined
      showTip()
    })
    plot.addEventListener('wheel', (event) => this.#wheel(event), { passive: false })
  }

  #endPress(): { readonly clientX: number; readonly target: Element; readonly isDrag: boolean } | undefined {
    const press = this.#press
    this.#press = undefined
    find('.selection').hidden = true
    return press
  }

  #move(event: UiEvent): void {
    this.#pointer = event
    const press = this.#press
    if (press !== undefined && (press.isDrag ||= Math.abs(event.clientX - press.clientX) > NEAR)) {
      const box = this.#plot.getBoundingClientRect()
      const place = (clientX: number): number => clamped(clientX - box.left, this.#drawing.left, box.width)
      const selection = find('.selection')
      selection.hidden = false
      selection.style.left = `${place(Math.min(press.clientX, event.clientX))}px`
      selection.style.width = `${Math.abs(place(event.clientX) - place(press.clientX))}px`
    }
    if (this.#moment.isHeld) this.#drawTip()
    else this.#moment.release(this.#msAt(event.clientX))
  }

  /** A pinch on a touchpad arrives as a turn of the wheel with Ctrl. A plain turn scrolls the page. */
  #wheel(event: UiEvent): void {
    const { ctrlKey, metaKey, shiftKey, deltaX, deltaY, clientX } = event
    if (ctrlKey || metaKey) {
      const factor = 1 + Math.min(0.5, Math.abs(deltaY) / 100)
      this.#zoom.by(deltaY < 0 ? factor : 1 / factor, this.#msAt(clientX))
    } else if (!this.#zoom.isWhole && (shiftKey || Math.abs(deltaX) > Math.abs(deltaY))) {
      this.#zoom.pan((deltaX || deltaY) * this.pixel)
    } else return
    event.preventDefault()
  }

  #click(point: Point, target: Element): void {
    const moment = this.#moment
    const labelMs = target.closest('[data-ms]')?.dataset.ms
    const ms = labelMs === undefined ? this.#msAt(point.clientX) : Number(labelMs)
    const row = this.#rowAt(point)
    const [fromMs, toMs] =
      labelMs === undefined ? [this.#msAt(point.clientX - NEAR), this.#msAt(point.clientX + NEAR)] : [ms, ms]
    const index = row === undefined ? -1 : this.#changeAt(row, ms, fromMs, toMs)
    const changeMs = moment.picture.events[index]?.atMs
    if (changeMs !== undefined) moment.hold(changeMs >= fromMs ? changeMs : ms, { index, y: point.clientY })
    else if (labelMs === undefined && moment.isHeld && fromMs <= moment.ms && moment.ms <= toMs) moment.release(ms)
    else moment.hold(ms)
  }

  /** The row's event that is nearest to `ms` within the period; otherwise the last one before it, or -1. */
  #changeAt({ panel, members }: Row, ms: number, fromMs: number, toMs: number): number {
    const { events, panels } = this.#moment.picture
    const observers = new Set(panels[panel])
    let [nearest, leastMs] = [-1, Infinity]
    for (let index = countUntil(events, toMs) - 1; index >= 0; index--) {
      const { atMs, kind, observer, subject } = events[index] as Event
      if (atMs < fromMs && nearest !== -1) break
      if (isAboutProcess(kind) || !observers.has(observer) || !members.includes(subject)) continue
      if (Math.abs(atMs - ms) < leastMs) [nearest, leastMs] = [index, Math.abs(atMs - ms)]
    }
    return nearest
  }
}
