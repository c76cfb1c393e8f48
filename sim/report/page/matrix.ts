/** The square in which each row is what one member sees. */
import { FLAGS, isAboutProcess } from '../events.ts'
import { fitted } from '../svg.ts'
import { SEEN } from '../views.ts'
import { browser, type Canvas, find, type Point, root, showTip } from './dom.ts'
import type { Moment } from './moment.ts'
import { cellText, matrixText } from './statements.ts'

const FONT = '10px system-ui, sans-serif'
const LINE_HEIGHT = 11
const MOST_CELL = 30
/** A smaller cell has no room for a dot. */
const LEAST_DOTTED_CELL = 4
const PANEL_GAP = 3
const COLOURS = ['ink', 'soft', 'paper', 'gone', 'alive', 'suspect', 'busy', 'indirect', 'leaving'] as const
type Colour = (typeof COLOURS)[number]

/** Where a host's row and column begin. */
interface Place {
  readonly host: number
  readonly at: number
}

export class Matrix {
  readonly #moment: Moment
  readonly #element = find('#matrix')
  #places: readonly Place[] = []
  #cell = 0
  #pointer: Point | undefined

  constructor(moment: Moment) {
    this.#moment = moment
    if (moment.picture.memberCount <= 1) return
    const element = this.#element
    element.hidden = false
    moment.onChange(() => this.#draw())
    browser.addEventListener('resize', () => this.#draw())
    browser.matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => this.#draw())
    element.addEventListener('pointermove', (event) => {
      this.#pointer = event
      this.#drawTip()
    })
    element.addEventListener('pointerleave', () => {
      this.#pointer = undefined
      showTip()
    })
    element.addEventListener('click', (event) => this.#explain(event))
  }

  #pairAt({ clientX, clientY }: Point): readonly [observer: number, subject: number] | undefined {
    const { left, top } = this.#element.getBoundingClientRect()
    const [observer, subject] = [clientY - top, clientX - left].map(
      (offset) => this.#places.find(({ at }) => offset >= at && offset < at + this.#cell)?.host,
    )
    return observer === undefined || subject === undefined ? undefined : [observer, subject]
  }

  #drawTip(): void {
    const at = this.#pointer
    if (at === undefined) return
    const pair = this.#pairAt(at)
    showTip(pair && { text: cellText(this.#moment, ...pair), at })
  }

  #explain(point: Point): void {
    const { picture, views, ms } = this.#moment
    const [observer, subject] = this.#pairAt(point) ?? []
    const index = picture.events.findLastIndex(
      (event, place) =>
        place < views.next && event.observer === observer && (event.subject === subject || isAboutProcess(event.kind)),
    )
    const event = picture.events[index]
    if (event !== undefined && !isAboutProcess(event.kind)) this.#moment.hold(ms, { index, y: point.clientY })
  }

  #draw(): void {
    const { panels, memberless, memberCount } = this.#moment.picture
    const element = this.#element
    const canvas = element.getContext('2d')
    const members = panels.flatMap((panel, index) =>
      panel.filter((host) => !memberless.includes(host)).map((host) => ({ host, gap: PANEL_GAP * index })),
    )
    canvas.font = FONT
    const labelWidth = Math.max(...members.map(({ host }) => canvas.measureText(this.#labelOf(host)).width))
    const [side, margin, gaps] = [element.clientWidth, Math.ceil(labelWidth) + 8, PANEL_GAP * (panels.length - 1)]
    this.#cell = Math.min(MOST_CELL, (side - margin - gaps) / memberCount)
    this.#places = members.map(({ host, gap }, index) => ({ host, at: margin + gap + index * this.#cell }))
    const height = Math.ceil(margin + memberCount * this.#cell + gaps)
    const ratio = browser.devicePixelRatio
    element.width = Math.round(side * ratio)
    element.height = Math.round(height * ratio)
    element.style.height = `${height}px`
    canvas.scale(ratio, ratio)
    const style = browser.getComputedStyle(root)
    const colours = Object.fromEntries(COLOURS.map((name) => [name, style.getPropertyValue(`--${name}`)])) as Record<
      Colour,
      string
    >
    canvas.fillStyle = colours.soft
    this.#drawNames(canvas, margin, labelWidth)
    this.#drawCells(canvas, colours)
    element.setAttribute('aria-label', matrixText(this.#moment))
    find('#matrix-key').textContent =
      `Each row is one member's list.${this.#cell >= LEAST_DOTTED_CELL ? ' Dots mark wrong views.' : ''}`
    this.#drawTip()
  }

  #labelOf(host: number): string {
    return fitted(this.#moment.nameOf(host))
  }

  /** Where there is no room for every name, a tick shows to which row or column one belongs. */
  #drawNames(canvas: Canvas, margin: number, labelWidth: number): void {
    const every = Math.ceil(LINE_HEIGHT / this.#cell)
    canvas.font = FONT
    canvas.textBaseline = 'middle'
    for (const { host, at } of this.#places.filter((_, index) => index % every === 0)) {
      const [label, middle] = [this.#labelOf(host), at + this.#cell / 2]
      canvas.textAlign = 'right'
      canvas.fillText(label, margin - 6, middle)
      if (labelWidth + 2 <= this.#cell) {
        canvas.textAlign = 'center'
        canvas.fillText(label, middle, margin - 9)
      } else {
        canvas.textAlign = 'left'
        canvas.rotate(-Math.PI / 2)
        canvas.fillText(label, 6 - margin, middle)
        canvas.rotate(Math.PI / 2)
      }
      if (every === 1) continue
      canvas.fillRect(margin - 4, Math.floor(middle), 3, 1)
      canvas.fillRect(Math.floor(middle), margin - 4, 1, 3)
    }
  }

  #drawCells(canvas: Canvas, colours: Readonly<Record<Colour, string>>): void {
    const { views } = this.#moment
    const cell = this.#cell
    const [gap, dot] = [cell > 5 ? 1 : 0, cell >= 14 ? 4 : 2]
    for (const row of this.#places) {
      if (views.up[row.host] === 0) continue
      const top = Math.round(row.at)
      const tall = Math.max(1, Math.round(row.at + cell) - top - gap)
      for (const column of this.#places) {
        const left = Math.round(column.at)
        const wide = Math.max(1, Math.round(column.at + cell) - left - gap)
        const fill = this.#fillOf(row.host, column.host)
        canvas.fillStyle = colours[fill]
        canvas.fillRect(left, top, wide, tall)
        if (cell < LEAST_DOTTED_CELL || views.isRight(row.host, column.host) !== false) continue
        canvas.fillStyle = fill === 'gone' ? colours.ink : colours.paper
        canvas.fillRect(left + Math.round((wide - dot) / 2), top + Math.round((tall - dot) / 2), dot, dot)
      }
    }
  }

  #fillOf(observer: number, subject: number): Colour {
    const { views } = this.#moment
    if (observer === subject) return 'ink'
    const state = views.stateOf(observer, subject)
    if (state !== SEEN.alive) return state === SEEN.suspect ? 'suspect' : 'gone'
    return (
      (['leaving', 'indirect', 'busy'] as const).find((flag) => views.hasFlag(observer, subject, FLAGS[flag])) ??
      'alive'
    )
  }
}
