/** Hosts reload their lists one after another. Balancing the lists in between would move keys, and then move them back. */
import type { Surroundings } from '../../runtime/surroundings.ts'
import { Alarm } from './alarm.ts'
import type { Candidate } from './assignment.ts'

/** All have usually reloaded by then. Further changes do not extend it, or lists that always differ would stay uneven. */
const RELOAD_MS = 15_000

export class Reloads {
  readonly #alarm: Alarm
  readonly #onEnded: () => void
  /** Key: a host's name. Bound: the members. */
  #digests: ReadonlyMap<string, number> = new Map()

  constructor(surroundings: Pick<Surroundings, 'timer'>, onEnded: () => void) {
    this.#alarm = new Alarm(surroundings)
    this.#onEnded = onEnded
  }

  /** From a change of some host's list until all lists agree, or the time is up. */
  get isUnderWay(): boolean {
    return this.#alarm.isSet
  }

  update(hosts: readonly Pick<Candidate, 'name' | 'list'>[]): void {
    const before = this.#digests
    this.#digests = new Map(hosts.map(({ name, list }) => [name, list.digest]))
    if (new Set(this.#digests.values()).size <= 1) this.#alarm.cancel()
    else if (hosts.some(({ name, list }) => (before.get(name) ?? list.digest) !== list.digest))
      this.#alarm.set(RELOAD_MS, this.#onEnded)
  }
}
