/** Notices this member's own stalls and isolation. It sets no timer: it looks whenever the engine wakes anyway. */
import type { Absence } from '../../protocol/detection/absences.ts'
import type { LayerContext } from '../../protocol/layer.ts'
import { BUSY_AFTER_MS, type ServiceState } from '../../protocol/service-state.ts'
import { type Instant, later } from '../../protocol/types.ts'
import type { OwnCause } from './incident.ts'

/** Reading the CPU time takes a system call, and a loaded member wakes very often. */
const SAMPLE_EVERY_MS = 100

/** Enough to reach back to the start of a block when the watchdog reports it. */
const SAMPLES = 16

/** A stall or an isolation. The same object is reported again while it lasts. */
export interface Episode {
  readonly cause: OwnCause
  /** Only the service's event loop was blocked, beside a protocol thread. */
  readonly isService?: true
  forMs: number
  cpuMs?: number
}

type Context = Pick<LayerContext, 'settings' | 'isolation' | 'cpuTime'>

export class OwnHealth {
  readonly #context: Context
  readonly #report: (episode: Episode, now: Instant) => void
  /** Oldest first. Bound: {@link SAMPLES}. */
  readonly #samples: { readonly at: Instant; readonly cpuMs: number }[] = []
  #wokenAt: Instant
  #isolation: { readonly episode: Episode; readonly since: Instant } | undefined
  #block: { readonly episode: Episode; readonly since: Instant; readonly cpuMs: number; isHung: boolean } | undefined

  constructor(context: Context, report: (episode: Episode, now: Instant) => void, now: Instant) {
    this.#context = context
    this.#report = report
    this.#wokenAt = now
    this.#sample(now)
  }

  get isServiceBlocked(): boolean {
    return this.#block !== undefined
  }

  onAbsence(absence: Absence, now: Instant): void {
    if (absence.kind !== 'stalled' || absence.forMs < this.#context.settings.probeTimeoutMs) return
    const { forMs } = absence
    this.#report({ cause: 'stalled', forMs, cpuMs: this.#cpuMsSince(this.#cpuMsAt(this.#wokenAt), forMs) }, now)
  }

  onWakeUp(now: Instant): void {
    this.#noticeIsolation(now)
    this.#reportHang(now)
    this.#sample(now)
    this.#wokenAt = now
  }

  /** A blocked service misses no probe, so it counts only once the member withdraws as hung. */
  onServiceState(state: ServiceState, now: Instant): void {
    if (state !== 'responsive') {
      const since = later(now, -BUSY_AFTER_MS)
      const episode: Episode = { cause: 'stalled', isService: true, forMs: 0 }
      this.#block ??= { episode, since, cpuMs: this.#cpuMsAt(since), isHung: false }
      this.#block.isHung ||= state === 'hung'
    }
    this.#reportHang(now)
    if (state === 'responsive') this.#block = undefined
  }

  #reportHang(now: Instant): void {
    if (this.#block?.isHung !== true) return
    const { episode, since, cpuMs } = this.#block
    episode.forMs = now - since
    episode.cpuMs = this.#cpuMsSince(cpuMs, episode.forMs)
    this.#report(episode, now)
  }

  /** It lasts from one reply to the next, even if no peer is left to probe in between. */
  #noticeIsolation(now: Instant): void {
    const { isCutOff, repliedAt } = this.#context.isolation
    if (isCutOff) this.#isolation ??= { episode: { cause: 'cut-off', forMs: 0 }, since: repliedAt }
    if (this.#isolation === undefined) return
    const { episode, since } = this.#isolation
    const isOver = repliedAt > since
    episode.forMs = (isOver ? repliedAt : now) - since
    this.#report(episode, now)
    if (isOver) this.#isolation = undefined
  }

  /** At most `forMs`: the baseline is a little older than the stall, and other threads count too. */
  #cpuMsSince(baselineMs: number, forMs: number): number {
    return Math.min(forMs, this.#context.cpuTime() - baselineMs)
  }

  #cpuMsAt(instant: Instant): number {
    return (this.#samples.findLast(({ at }) => at <= instant) ?? this.#samples[0])?.cpuMs ?? 0
  }

  #sample(now: Instant): void {
    if (now - (this.#samples.at(-1)?.at ?? -Infinity) < SAMPLE_EVERY_MS) return
    if (this.#samples.push({ at: now, cpuMs: this.#context.cpuTime() }) > SAMPLES) this.#samples.shift()
  }
}
