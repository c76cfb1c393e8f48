/** Shows on stderr that a long search is alive. */
import timers from 'node:timers'
import { fittingStart } from '../../src/cli/cells.ts'
import { CLEAR_LINE, duration, type Output } from '../../src/cli/text.ts'
import { writeOrDrop } from '../simulation/live-output.ts'

const SILENT_MS = 10_000
const LOGGED_EVERY_MS = 10_000
const REDRAWN_EVERY_MS = 200

// Captured before a simulation or a test runner's fake timers can replace them.
const { uptime } = process
const { setInterval, clearInterval } = timers

/** The real monotonic clock, in milliseconds. */
export const realClock: { now(): number } = { now: () => 1000 * uptime() }

/** Whether a debugger may be attached. */
export function isDebugged(): boolean {
  try {
    return process.getBuiltinModule('node:inspector').url() !== undefined
  } catch {
    // Other runtimes, and builds of Node without an inspector.
    return false
  }
}

/** Calls back several times a second of real time, until it is disposed. */
export function everyMoment(then: () => void, keepsAlive: boolean): Disposable {
  const timer = setInterval(then, REDRAWN_EVERY_MS / 2)
  if (!keepsAlive) timer.unref()
  return { [Symbol.dispose]: () => clearInterval(timer) }
}

/** One updating line on a terminal, and otherwise a line every ten seconds. Nothing is shown in the first ten seconds. */
export class Progress implements Disposable {
  readonly #text: () => string
  readonly #output: Output
  readonly #startMs = realClock.now()
  readonly #timer = everyMoment(() => this.update(), false)
  #dueMs = SILENT_MS
  #isOnScreen = false

  constructor(text: () => string, output: Output = STDERR) {
    this.#text = text
    this.#output = output
  }

  /** Writes a line if one is due. Work that keeps timers from firing must call this often. */
  update(): void {
    const elapsedMs = realClock.now() - this.#startMs
    if (elapsedMs < this.#dueMs) return
    const { isTTY = false, columns } = this.#output
    const everyMs = isTTY ? REDRAWN_EVERY_MS : LOGGED_EVERY_MS
    this.#dueMs = everyMs * (Math.floor(elapsedMs / everyMs) + 1)
    this.#isOnScreen = isTTY
    const line = `rollcall: ${duration(1000 * Math.floor(elapsedMs / 1000))}, ${this.#text()}`
    // A line that wraps could not be overwritten.
    this.#output.write(isTTY ? CLEAR_LINE + fittingStart(line, (columns || Infinity) - 1) : `${line}\n`)
  }

  [Symbol.dispose](): void {
    this.#timer[Symbol.dispose]()
    if (this.#isOnScreen) this.#output.write(CLEAR_LINE)
  }
}

const STDERR: Output = {
  get isTTY() {
    return process.stderr.isTTY
  },
  get columns() {
    return process.stderr.columns
  },
  write: (text) => writeOrDrop(process.stderr, text),
}
