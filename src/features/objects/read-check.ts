/** Notices a read that changes the state, such as by `sort()`. The next write would save that change. */
import { isSame, outline } from './outline.ts'

/** Each read earns the check of so many values. So small states are always checked, and large ones now and then. */
const VALUES_PER_READ = 20
const MOST_CREDIT = 100_000

/** The state must be unloaded. */
export class ChangedByRead extends TypeError {
  constructor() {
    super('a read has changed the state; copy what you sort, keep a cache in a WeakMap, or make it a write')
  }
}

/** One for each read method. */
export class ReadCheck {
  #credit = MOST_CREDIT

  /** `onChanged` is also called if the read throws. */
  run<State extends object, Out>(state: State, read: (state: State) => Out, onChanged: () => void): Out {
    this.#credit = Math.min(MOST_CREDIT, this.#credit + VALUES_PER_READ)
    if (this.#credit < 0) return read(state)
    const before = outline(state)
    this.#credit -= before.cost
    try {
      return read(state)
    } finally {
      if (!isSame(before, outline(state))) {
        this.#credit = MOST_CREDIT
        onChanged()
      }
    }
  }
}
