/** Keeps track of all that a cluster takes from its surroundings, whether or not it keeps the process alive. */
import type { Surroundings } from '../../src/runtime/surroundings.ts'
import type { Threads } from '../../src/runtime/thread/link.ts'

export class Resources {
  readonly surroundings: Surroundings & Threads
  /** Acts like a signal of `leaveOn` to which the service listens too, so that the process goes on. */
  raiseSignal: (() => Promise<unknown>) | undefined
  readonly #held = new Set<{ readonly kind: string }>()

  constructor(inner: Surroundings & Threads, uncaught: (error: unknown) => void) {
    this.surroundings = {
      ...inner,
      uncaught,
      timer: (afterMs, callback, options) => {
        const release = this.#take(`a timer of ${Math.round(afterMs)} ms`)
        return releasedBy('cancel', release, inner.timer(afterMs, both(release, callback), options))
      },
      bind: async (options, handlers) => {
        const release = this.#take('a socket')
        try {
          return releasedBy('close', release, await inner.bind(options, handlers))
        } catch (error) {
          release()
          throw error
        }
      },
      startThread: (setup, handlers) => releasedBy('close', this.#take('a thread'), inner.startThread(setup, handlers)),
      atExit: (last) => both(this.#take('an exit listener'), inner.atExit(last)),
      onSignal: (signals, leave) => {
        this.raiseSignal = () => leave(false)
        return both(this.#take('a signal listener'), inner.onSignal(signals, leave))
      },
    }
  }

  get held(): string[] {
    return [...this.#held].map(({ kind }) => kind)
  }

  #take(kind: string): () => void {
    const resource = { kind }
    this.#held.add(resource)
    return () => void this.#held.delete(resource)
  }
}

function both<Result>(release: () => void, callback: () => Result): () => Result {
  return () => {
    release()
    return callback()
  }
}

function releasedBy<Resource>(method: string, release: () => void, resource: Resource): Resource {
  resource[method] = both(release, resource[method].bind(resource))
  return resource
}
