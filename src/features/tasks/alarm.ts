import type { Surroundings, Timer } from '../../runtime/surroundings.ts'

/** A timer that can be set again once it has fired. It does not keep the process alive. */
export class Alarm {
  readonly #surroundings: Pick<Surroundings, 'timer'>
  #timer: Timer | undefined

  constructor(surroundings: Pick<Surroundings, 'timer'>) {
    this.#surroundings = surroundings
  }

  get isSet(): boolean {
    return this.#timer !== undefined
  }

  /** Does nothing if it is set already. */
  set(ms: number, then: () => void): void {
    const fire = (): void => {
      this.#timer = undefined
      then()
    }
    this.#timer ??= this.#surroundings.timer(ms, fire, { unref: true })
  }

  cancel(): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }
}
