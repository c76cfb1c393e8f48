/** A rejection that must not end the process. */

/** A subclass, so that `await` calls `then()` too. */
class Refusal extends Promise<void> {
  isObserved: boolean = false

  // oxlint-disable-next-line unicorn/no-thenable
  override then<Fulfilled = void, Rejected = never>(
    onFulfilled?: ((value: void) => Fulfilled | PromiseLike<Fulfilled>) | null,
    onRejected?: ((reason: unknown) => Rejected | PromiseLike<Rejected>) | null,
  ): Promise<Fulfilled | Rejected> {
    this.isObserved = true
    return super.then(onFulfilled, onRejected)
  }
}

/** Rejects with `error`. If the caller ignores the promise, `onIgnored` is called in place of an unhandled rejection. */
export function refusal(error: Error, onIgnored: () => void): Promise<void> {
  const refused = new Refusal((_resolve, reject) => reject(error))
  // An `await` calls then() in a microtask, which lies between these two.
  void refused.catch(() => Promise.resolve()).then(() => refused.isObserved || onIgnored())
  refused.isObserved = false
  return refused
}
