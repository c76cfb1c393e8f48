// Checks the writes and reads of one object. Each write adds a new word, and a read returns all words.
import assert from 'node:assert/strict'

export class History {
  #written = 0
  /** Acknowledged, or shown by a read. */
  #certain = new Set()
  #refused = new Set()
  #missed = []

  async write(add) {
    const word = `w${++this.#written}`
    try {
      await add(word)
    } catch (error) {
      if (error.mayHaveRun === false) this.#refused.add(word)
      throw error
    }
    this.#certain.add(word)
    return word
  }

  async read(all) {
    const before = [...this.#certain]
    const words = new Set(await all())
    this.#missed.push(...before.filter((word) => !words.has(word)))
    for (const word of words) this.#certain.add(word)
    return words.size
  }

  check(stored) {
    const words = new Set(stored)
    const none = (problem, wrong) => assert.ok(wrong.length === 0, `${problem}: ${wrong.slice(0, 10).join(', ')}`)
    none(
      'lost',
      [...this.#certain].filter((word) => !words.has(word)),
    )
    none(
      'doubled',
      stored.filter((word, index) => stored.indexOf(word) !== index),
    )
    none(
      'stored although mayHaveRun was false',
      stored.filter((word) => this.#refused.has(word)),
    )
    none('missing from a later read', this.#missed)
  }
}
