/**
 * Decides whether a handler may still begin during a leave.
 *
 * Late messages reach their handlers while the drain has other work, so that a cache stays fresh for that work. Then none
 * begins: it could no longer call or publish after the announcement, and more may follow without end.
 */
import { STAGE, type Stage } from './work.ts'

export class Cutoff {
  /** Undefined before the leave. */
  #hasOtherWork: (() => boolean) | undefined
  #leftMs = (): number => Infinity
  #hasPassed = false

  /** It passes as soon as somebody finds no other work, and for good. */
  get hasPassed(): boolean {
    return (this.#hasPassed ||= this.#hasOtherWork?.() === false)
  }

  /** Of the handler of an event that happens now. Events are never dropped. */
  get stageOfEvent(): Stage {
    if (this.#hasOtherWork === undefined) return STAGE.accepted
    return this.#hasPassed ? STAGE.late : STAGE.begun
  }

  /** Whether a late call that takes so long may begin. */
  allows(durationMs: number): boolean {
    return !this.hasPassed && durationMs <= this.#leftMs()
  }

  /** `leftMs` gives the time that handlers still have. */
  onLeave(hasOtherWork: () => boolean, leftMs: () => number): void {
    this.#hasOtherWork = hasOtherWork
    this.#leftMs = leftMs
  }

  pass(): void {
    this.#hasPassed = true
  }
}
