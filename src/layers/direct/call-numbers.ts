/** Pairs the client's id of each open request with its number on the wire. Bound: the service's own calls. */
export class CallNumbers {
  readonly #numbers = new Map<number, number>()
  readonly #ids = new Map<number, number>()

  add(id: number, number: number): void {
    this.#numbers.set(id, number)
    this.#ids.set(number, id)
  }

  numberOf(id: number): number | undefined {
    return this.#numbers.get(id)
  }

  idOf(number: number): number | undefined {
    return this.#ids.get(number)
  }

  delete(id: number): void {
    const number = this.#numbers.get(id)
    if (number !== undefined) this.#ids.delete(number)
    this.#numbers.delete(id)
  }
}
