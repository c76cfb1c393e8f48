/** Keeps the messages around the last heals. Services reconcile their state then, often long before a condition fails. */

const HEALS = 2
/** How many are kept on each side of a heal. */
const NEAR = 2
/** How many more are kept that cross a healed link. Those may come seconds later, when the members have met again. */
const CROSSING = 4

interface Heal<Message> {
  readonly before: readonly Message[]
  readonly after: Message[]
  readonly crossing: Message[]
}

export class HealMessages<Message> {
  /** Bound: {@link NEAR}. */
  readonly #latest: Message[] = []
  /** Bound: {@link HEALS}. */
  readonly #heals: Heal<Message>[] = []

  /** The most telling come last. */
  get kept(): Message[] {
    return [
      ...this.#heals.flatMap(({ before, after }) => [...before, ...after.toReversed()]),
      ...this.#heals.flatMap(({ crossing }) => crossing.toReversed()),
    ]
  }

  markHeal(): void {
    if (this.#heals.push({ before: [...this.#latest], after: [], crossing: [] }) > HEALS) this.#heals.shift()
  }

  add(message: Message, crossesHealedLink: () => boolean): void {
    if (this.#latest.push(message) > NEAR) this.#latest.shift()
    const heal = this.#heals.at(-1)
    if (heal === undefined) return
    if (heal.crossing.length < CROSSING && crossesHealedLink()) heal.crossing.push(message)
    else if (heal.after.length < NEAR) heal.after.push(message)
  }
}
