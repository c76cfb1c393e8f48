/** Stands in for thread-stream, the package with which pino runs a transport on a worker thread. The lines go to `stdout`. */
import { EventEmitter } from 'node:events'
import { warnOutside } from '../../service/guard/warn.ts'

export class ThreadStream extends EventEmitter {
  /** For `import`. */
  static readonly default: typeof ThreadStream = this

  ready = false
  closed = false
  destroyed = false
  writable = true
  writableEnded = false
  writableFinished = false
  readonly writableNeedDrain = false
  readonly #stdout = process.stdout

  constructor() {
    super()
    warnOutside(
      'a pino transport (thread-stream)',
      "does not run in a simulation. Its lines go to the program's stdout as they are: read them from sim.process(name).stdout",
    )
    // If the process exits while a transport is neither ready nor closed, pino blocks in real time.
    const close = (): void => void (this.closed = true)
    process.once('exit', close)
    // On a host, this timer is simulated.
    setTimeout(() => {
      process.off('exit', close)
      this.ready = true
      this.emit('ready')
    })
  }

  write(line: string | Uint8Array): boolean {
    this.#stdout.write(line)
    return true
  }

  flush(done?: () => void): void {
    if (typeof done === 'function') process.nextTick(done)
  }

  end(): void {
    if (this.writableEnded) return
    this.writable = false
    this.writableEnded = true
    setTimeout(() => {
      this.writableFinished = this.destroyed = this.closed = true
      this.emit('finish')
      this.emit('close')
    })
  }

  /** Nothing is buffered. */
  flushSync(): void {}

  /** There is no thread that could keep the process alive. */
  ref(): void {}

  unref(): void {}
}
