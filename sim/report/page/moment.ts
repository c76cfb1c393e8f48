/** The moment that the page shows. Every part of the page is drawn from it, whenever it changes. */
import type { Picture } from '../picture.ts'
import type { PickedKey } from '../tasks/picture.ts'
import { Views } from '../views.ts'
import { hostsText } from '../words.ts'

/** An event that the reader wants explained. */
export interface Choice {
  readonly index: number
  /** Where in the window it was clicked. */
  readonly y: number
}

export class Moment {
  readonly picture: Picture
  readonly views: Views
  ms = 0
  /** A held moment does not follow the pointer. */
  isHeld = false
  choice: Choice | undefined
  picked: PickedKey | undefined
  readonly #listeners: (() => void)[] = []

  constructor(picture: Picture) {
    this.picture = picture
    this.views = new Views(picture)
  }

  onChange(listener: () => void): void {
    this.#listeners.push(listener)
  }

  hold(ms: number, choice?: Choice): void {
    this.#set(ms, true, choice)
  }

  release(ms: number = this.ms): void {
    this.#set(ms, false, undefined)
  }

  pick(key: PickedKey | undefined): void {
    this.picked = key
    this.#set(this.ms, this.isHeld, this.choice)
  }

  nameOf(host: number): string {
    return this.picture.hosts[host]?.name ?? '?'
  }

  /** Such as `m0 to m2, m7 and 12 others`. */
  namesOf(hosts: readonly number[]): string {
    const names = hosts.toSorted((one, other) => one - other).map((host) => this.nameOf(host))
    return hostsText(names, 4)
  }

  #set(ms: number, isHeld: boolean, choice: Choice | undefined): void {
    ;[this.ms, this.isHeld, this.choice] = [ms, isHeld, choice]
    this.views.moveTo(ms)
    for (const listener of this.#listeners) listener()
  }
}
