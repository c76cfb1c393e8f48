/** Decides when a burst of membership changes is over. It has a timer only during a burst or a hold. */
import type { Surroundings, Timer } from '../../runtime/surroundings.ts'
import type { Member } from '../view/member.ts'
import type { MemberEvent, View } from '../view/view.ts'
import { Damping } from './damping.ts'
import { isUnchanged } from './difference.ts'
import type { SettledOptions } from './types.ts'

const QUIET_MS = 1000
const AT_MOST_MS = 10_000
/** A timer that is this late indicates a stall. The events that queued up meanwhile get as long to arrive. */
const STALL_MS = 100

export interface SettlerContext<M> {
  readonly view: Pick<View<M>, 'members' | 'size'>
  readonly surroundings: Pick<Surroundings, 'now' | 'timer' | 'handedOver'>
  readonly unref: boolean
}

export class Settler<M> {
  readonly #context: SettlerContext<M>
  readonly #quietMs: number
  readonly #atMostMs: number
  readonly #damping: Damping | undefined
  readonly #onSettled: (members: readonly Member<M>[]) => void
  /** The two deadlines of a burst. Between bursts both are Infinity. */
  #quietAt = Infinity
  #latestAt = Infinity
  #burstHasFailure = false
  #timer: Timer | undefined
  #timerAt = Infinity

  constructor(context: SettlerContext<M>, options: SettledOptions, onSettled: (members: readonly Member<M>[]) => void) {
    const { quietMs = QUIET_MS, atMostMs = Math.max(AT_MOST_MS, quietMs), holdMs = 0 } = options
    this.#context = context
    this.#quietMs = quietMs
    this.#atMostMs = atMostMs
    this.#damping = holdMs > 0 ? new Damping(holdMs) : undefined
    this.#onSettled = onSettled
  }

  /** Schedules the first list, counting the quiet time that has already passed. */
  start(quietSince: number): void {
    const now = this.#context.surroundings.now()
    this.#quietAt = Math.max(now, quietSince + this.#quietMs)
    this.#latestAt = now + this.#atMostMs
    this.#schedule(now)
  }

  /** The view must show the event already. */
  onEvent(event: MemberEvent<M>): void {
    const now = this.#context.surroundings.now()
    const { name } = event.member
    if (event.type === 'join') this.#damping?.onJoin(name, this.#context.view.size, now)
    if (!this.#damping?.holds(name) && this.#startsWait(event)) {
      this.#extendBurst(now)
      this.#burstHasFailure ||= event.member.state === 'failed'
    }
    if (event.type === 'leave') this.#damping?.onLeave(name, event.reason, now)
    this.#schedule(now)
  }

  stop(): void {
    this.#timer?.cancel()
  }

  /** Updates other than `leaving` can begin a burst but not prolong it, or metadata that changes often would delay every view. */
  #startsWait(event: MemberEvent<M>): boolean {
    if (event.type === 'update' && event.member.leaving !== event.previous.leaving) return true
    if (event.type === 'update') return this.#quietAt === Infinity && !isUnchanged(event.member, event.previous)
    return event.type === 'join' || event.type === 'leave'
  }

  /** Members that fail together can be detected two probe intervals apart. By then the last ones are suspects. */
  #expectsFailures(): boolean {
    return this.#burstHasFailure && this.#context.view.members().some(({ state }) => state === 'suspect')
  }

  #extendBurst(now: number): void {
    this.#quietAt = now + this.#quietMs
    this.#latestAt = Math.min(this.#latestAt, now + this.#atMostMs)
  }

  /** A timer that is due earlier stays, so a burst does not cost a timer for each event. */
  #schedule(now: number): void {
    const dueAt = Math.min(this.#quietAt, this.#latestAt, this.#damping?.nextReleaseAt ?? Infinity)
    if (dueAt >= this.#timerAt) return
    this.#timerAt = dueAt
    this.#setTimer(Math.max(0, dueAt - now), () => {
      // Node fires late timers before it reads sockets or a thread's messages, so a stall would pass for quiet.
      if (this.#context.surroundings.now() - dueAt > STALL_MS) this.#setTimer(STALL_MS, () => this.#onTimer())
      else this.#onTimer()
    })
  }

  #setTimer(afterMs: number, then: () => void): void {
    this.#timer?.cancel()
    this.#timer = this.#context.surroundings.timer(Math.ceil(afterMs), then, { unref: this.#context.unref })
  }

  #onTimer(): void {
    const { view, surroundings } = this.#context
    const now = surroundings.now()
    const released = this.#damping?.release(view.size, now)
    this.#timerAt = Infinity
    if (now >= this.#quietAt && this.#expectsFailures()) this.#extendBurst(now)
    if (now >= Math.min(this.#quietAt, this.#latestAt)) {
      this.#quietAt = this.#latestAt = Infinity
      this.#burstHasFailure = false
      this.#onSettled(Object.freeze(view.members().filter(({ name }) => !this.#damping?.holds(name))))
    } else if (released) {
      this.#extendBurst(now)
    }
    this.#schedule(now)
  }
}
