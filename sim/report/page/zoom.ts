/** The period that the timeline shows. */
import type { TimeScale } from '../time-scale.ts'
import { clamped } from './dom.ts'

const LEAST_MS = 5

export class Zoom {
  /** The edges, as shares of the whole run's width. */
  left = 0
  right = 1
  scale: TimeScale
  readonly #whole: TimeScale
  readonly #listeners: (() => void)[] = []

  constructor(whole: TimeScale) {
    this.#whole = whole
    this.scale = whole
  }

  get isWhole(): boolean {
    return this.scale === this.#whole
  }

  onChange(listener: () => void): void {
    this.#listeners.push(listener)
  }

  show(fromMs: number, toMs: number): void {
    const extraMs = Math.max(0, LEAST_MS - (toMs - fromMs)) / 2
    const left = this.#whole.at(fromMs - extraMs)
    this.#set(left, this.#whole.at(toMs + extraMs) - left)
  }

  reset(): void {
    this.#set(0, 1)
  }

  /** A factor above 1 zooms in. That time keeps its place, if it is in view. */
  by(factor: number, aroundMs: number): void {
    const { fromMs, toMs } = this.scale
    const width = (this.right - this.left) / Math.min(factor, Math.max(1, (toMs - fromMs) / LEAST_MS))
    const place = this.scale.shows(aroundMs) ? this.scale.at(aroundMs) : 0.5
    this.#set(this.left + place * (this.right - this.left - width), width)
  }

  /** By a share of what is in view. */
  pan(share: number): void {
    const width = this.right - this.left
    this.#set(this.left + share * width, width)
  }

  centre(ms: number): void {
    const width = this.right - this.left
    this.#set(this.#whole.at(ms) - width / 2, width)
  }

  #set(left: number, wanted: number): void {
    const width = Math.min(1, wanted)
    this.left = clamped(left, 0, 1 - width)
    this.right = this.left === 1 - width ? 1 : this.left + width
    this.scale = width > 0.999 ? this.#whole : this.#whole.zoomed(this.left, this.right)
    for (const listener of this.#listeners) listener()
  }
}
