/** What the page uses of the browser. The project compiles without the DOM's types, since Node has no such globals. */

export interface Canvas {
  fillStyle: string
  font: string
  textBaseline: string
  textAlign: string
  scale(x: number, y: number): void
  rotate(radians: number): void
  fillRect(x: number, y: number, width: number, height: number): void
  fillText(text: string, x: number, y: number): void
  measureText(text: string): { readonly width: number }
}

export interface Point {
  readonly clientX: number
  readonly clientY: number
}

export interface UiEvent extends Point {
  readonly key: string
  readonly button: number
  readonly buttons: number
  readonly pointerId: number
  readonly deltaX: number
  readonly deltaY: number
  readonly altKey: boolean
  readonly ctrlKey: boolean
  readonly metaKey: boolean
  readonly shiftKey: boolean
  readonly target: Element
  preventDefault(): void
}

interface Target {
  addEventListener(name: string, listener: (event: UiEvent) => void, options?: { readonly passive: boolean }): void
}

export interface Element extends Target {
  textContent: string
  innerHTML: string
  className: string
  hidden: boolean
  disabled: boolean
  width: number
  height: number
  scrollTop: number
  value: string
  readonly checked: boolean
  readonly scrollHeight: number
  readonly clientWidth: number
  readonly clientHeight: number
  readonly offsetWidth: number
  readonly offsetHeight: number
  readonly style: Record<'left' | 'top' | 'width' | 'height' | 'transform', string> & {
    setProperty(name: string, value: string): void
  }
  readonly dataset: { readonly [Name in 'ms' | 'host' | 'from' | 'to' | 'index']?: string }
  readonly classList: { toggle(name: string, isSet: boolean): void }
  readonly children: Iterable<Element>
  focus(options?: { readonly preventScroll: boolean }): void
  closest(selector: string): Element | null
  querySelector(selector: string): Element | null
  querySelectorAll(selector: string): Iterable<Element>
  scrollIntoView(options: { readonly block: 'nearest' }): void
  setPointerCapture(id: number): void
  getBoundingClientRect(): Readonly<Record<'left' | 'top' | 'width' | 'height', number>>
  getContext(kind: '2d'): Canvas
  setAttribute(name: string, value: string): void
  replaceChildren(...children: readonly Element[]): void
}

interface Browser extends Target {
  readonly document: {
    readonly documentElement: Element
    readonly activeElement: Element | null
    createElement(name: string): Element
  }
  readonly devicePixelRatio: number
  readonly innerWidth: number
  readonly innerHeight: number
  readonly ResizeObserver: new (listener: () => void) => { observe(element: Element): void }
  getComputedStyle(element: Element): { getPropertyValue(name: string): string }
  requestAnimationFrame(listener: () => void): void
  scrollBy(x: number, y: number): void
  matchMedia(query: string): Target
}

declare const window: Browser

export const browser: Browser = window
export const root: Element = browser.document.documentElement

/** For an element that every report has. */
export function find(selector: string): Element {
  return root.querySelector(selector) as Element
}

export function create(name: string, text: string = '', className: string = ''): Element {
  return Object.assign(browser.document.createElement(name), { textContent: text, className })
}

export function percent(share: number): string {
  return `${100 * share}%`
}

export function clamped(value: number, least: number, most: number): number {
  return Math.max(least, Math.min(most, value))
}

/** Shows the page's one tooltip beside the pointer, or hides it. */
export function showTip(tip?: { readonly text: string; readonly at: Point }): void {
  const box = find('.tip')
  box.hidden = tip === undefined
  if (tip === undefined) return
  box.textContent = tip.text
  const { clientX: x, clientY: y } = tip.at
  const fitsRight = x + 30 + box.offsetWidth <= browser.innerWidth
  box.style.left = `${fitsRight ? x + 14 : Math.max(0, x - 14 - box.offsetWidth)}px`
  box.style.top = `${y + 16 + box.offsetHeight <= browser.innerHeight ? y + 16 : y - 8 - box.offsetHeight}px`
}
