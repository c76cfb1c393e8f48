/**
 * Lets promises settle between virtual events: code that awaits something runs as far as it can before the next event.
 *
 * One turn of the real event loop drains every chain of awaits, however long, because the loop goes on only when no promise job
 * is left. A turn costs microseconds, as much as a whole event, so it is taken only where something may be waiting to run:
 *
 * - after code was touched that probably awaits something;
 * - after promise activity was seen: a handler resolved or made a promise;
 * - after user code was called, even if no such activity was seen: it may have resolved a promise with one that was settled
 *   before, which Node reports only when its continuation runs. So one microtask is awaited, behind all that are queued, and a
 *   turn is taken if another one ran.
 *
 * With a packet handler that uses no promises, an event then costs one or two microseconds more, on top of the five that it
 * takes in a cluster at rest. A turn would cost four.
 *
 * This is the only place in the simulator where real time passes.
 */
import { type AsyncHook, createHook } from 'node:async_hooks'
import * as timers from 'node:timers'

const RESOLVED = Promise.resolve()
/** Captured before a test runner's fake timers can replace them. */
const { setImmediate } = timers
const nextTick = process.nextTick.bind(process)

export class Settling {
  #touched = true
  #userCodeCalled = false
  /** The activity up to which everything has run. */
  #settledActivity = 0
  #turns = 0
  #isBetweenTurns = false

  /** Code that probably waits for a promise was touched, or is about to be: a turn is due before the next event. */
  touch(): void {
    this.#touched = true
  }

  /** User code that seldom uses promises was called, such as a packet handler or a test: a turn may be due. */
  userCodeCalled(): void {
    this.#userCodeCalled = true
  }

  /** Whether a turn is due before the next event, as far as could be seen so far. */
  get needsTurn(): boolean {
    return this.#touched || activity !== this.#settledActivity
  }

  /** Whether {@link Settling.settleIfNeeded} must be called before the next event. */
  get mayNeedTurn(): boolean {
    return this.#userCodeCalled || this.needsTurn
  }

  /** How many turns were taken. */
  get turns(): number {
    return this.#turns
  }

  /** Whether the calling code was set off by real I/O or a real timer, while a run waits for its next turn. */
  get isBetweenTurns(): boolean {
    return this.#isBetweenTurns
  }

  /** Watches promise activity until the function that it returns is called. */
  watch(): () => void {
    this.#isBetweenTurns = false
    return watchActivity()
  }

  /**
   * Calls back when everything has settled, after a turn if something is waiting to run. The callback never runs in a microtask, where the
   * promises of an event would run before its ticks.
   */
  settleIfNeeded(then: () => void): void {
    const settled = (): void => {
      this.markSettled()
      then()
    }
    if (this.needsTurn) return this.#afterTurn(settled)
    const before = ran
    void RESOLVED.then(() => {
      const anotherRan = ran - before > 1
      if (anotherRan) this.#afterTurn(settled)
      else nextTick(settled)
    })
  }

  /** Everything has run as far as it can: only what happens from now on makes another turn due. */
  markSettled(): void {
    this.#touched = false
    this.#userCodeCalled = false
    this.#settledActivity = activity
  }

  /** Takes a turn of the real event loop. */
  async takeTurn(): Promise<void> {
    await new Promise<void>((resolve) => this.#afterTurn(resolve))
    this.markSettled()
  }

  #afterTurn(then: () => void): void {
    this.#turns++
    const before = uncaught
    setImmediate(() => {
      this.#isBetweenTurns = false
      // A tick that throws makes Node postpone the remaining ticks and promises.
      if (uncaught !== before) this.#afterTurn(then)
      else if (realWork.size === 0) then()
      else void Promise.allSettled(realWork).then(() => this.#afterTurn(then))
    })
    // Node runs it right after the promises that the first has set off.
    setImmediate(this.#endTurn)
  }

  readonly #endTurn = (): void => void (this.#isBetweenTurns = realWork.size === 0)
}

/** Real work that must finish before the next event. Bound: what services start in one turn. */
const realWork = new Set<Promise<unknown>>()

/** Holds back the next virtual event until `work` has settled, so that its real duration cannot affect the run. */
export function waitForRealWork(work: Promise<unknown>): void {
  const forget = (): void => void realWork.delete(work)
  realWork.add(work)
  work.then(forget, forget)
}

let isTakingTurns = false
let wantsTurn = false

/** Holds back the next virtual event until a turn of the real event loop has passed without another call. */
export function waitForQuietTurn(): void {
  wantsTurn = true
  if (!isTakingTurns) waitForRealWork(takeWantedTurns())
}

async function takeWantedTurns(): Promise<void> {
  isTakingTurns = true
  while (wantsTurn) {
    wantsTurn = false
    await new Promise((resolve) => setImmediate(resolve))
  }
  isTakingTurns = false
}

/**
 * Promise activity in this process, as Node reports it through `async_hooks`: promises that are made or resolved, continuations
 * that run, microtasks and ticks. While the count stands still, nothing is waiting to run. The hook is enabled only while a run is
 * in progress. A run whose events make no promises pays nothing for it; each promise costs about a microsecond more.
 */
let activity = 0
/** Only the continuations, microtasks and ticks that ran. */
let ran = 0
let uncaught = 0

function countUncaught(): void {
  uncaught++
}

/** Runs in progress in this process. */
let watches = 0
let hook: AsyncHook | undefined

/** Counts until the function that it returns is called. */
function watchActivity(): () => void {
  hook ??= createHook({
    init: () => void activity++,
    promiseResolve: () => void activity++,
    before: () => {
      activity++
      ran++
    },
  })
  if (watches++ === 0) {
    hook.enable()
    process.on('uncaughtExceptionMonitor', countUncaught)
  }
  return () => {
    if (--watches > 0) return
    hook?.disable()
    process.off('uncaughtExceptionMonitor', countUncaught)
  }
}

/**
 * Must be called before code is run in another async context: Node reports that like a continuation, and a turn would be taken for each
 * event. That took a third more time.
 */
export function entersContext(): void {
  if (watches === 0) return
  activity--
  ran--
}

/** The same before an `AsyncResource` is made, which Node reports like a promise. */
export function makesContext(): void {
  if (watches > 0) activity--
}
