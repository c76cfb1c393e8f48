interface View {
  readonly side: number
  readonly listed: Set<string>
  /** The names that it lists and should not, or the reverse. */
  readonly wrong: Set<string>
}

/** Compares every member's list with the members that it can reach. A `join` or `leave` event takes constant time. */
export class Lists {
  readonly #now: () => number
  readonly #views = new Map<string, View>()
  #isSplit = false
  #wrongEntries = 0
  #changedAt = 0
  #falseLeaves = 0

  constructor(now: () => number) {
    this.#now = now
  }

  /** Undefined while any list is wrong. */
  get rightSince(): number | undefined {
    return this.#wrongEntries === 0 ? this.#changedAt : undefined
  }

  get wrongEntries(): number {
    return this.#wrongEntries
  }

  /** How often a running member has removed one that it could reach, since the last call. */
  takeFalseLeaves(): number {
    const count = this.#falseLeaves
    this.#falseLeaves = 0
    return count
  }

  add(name: string, side: number): void {
    const added: View = { side, listed: new Set(), wrong: new Set() }
    this.#views.set(name, added)
    for (const [other, view] of this.#views) {
      this.#check(view, name)
      this.#check(added, other)
    }
  }

  remove(name: string): void {
    this.#count(-(this.#views.get(name)?.wrong.size ?? 0))
    this.#views.delete(name)
    for (const view of this.#views.values()) this.#check(view, name)
  }

  setSplit(isSplit: boolean): void {
    this.#isSplit = isSplit
    for (const view of this.#views.values()) {
      for (const name of this.#views.keys()) this.#check(view, name)
    }
  }

  record(observer: string, what: 'join' | 'leave', about: string): void {
    const view = this.#views.get(observer)
    if (view === undefined) return
    if (what === 'join') view.listed.add(about)
    else if (view.listed.delete(about) && this.#reaches(view, about)) this.#falseLeaves++
    this.#check(view, about)
  }

  #reaches(view: View, name: string): boolean {
    const other = this.#views.get(name)
    return other !== undefined && (!this.#isSplit || other.side === view.side)
  }

  #check(view: View, name: string): void {
    const before = view.wrong.size
    if (view.listed.has(name) === this.#reaches(view, name)) view.wrong.delete(name)
    else view.wrong.add(name)
    this.#count(view.wrong.size - before)
  }

  #count(change: number): void {
    this.#wrongEntries += change
    if (change !== 0) this.#changedAt = this.#now()
  }
}
