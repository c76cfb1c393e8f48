/** Writes the steps with which an orchestrator stops, restarts and adds members. Their times leave out what they wait for. */
import type { Dice } from '../dice.ts'
import type { TargetedPlan } from '../outages.ts'
import { NEAR_MS } from '../plan.ts'
import { endMs, firstHosts, type Step } from '../scenario.ts'

/** The default of Kubernetes. With a shorter one, correct services that rely on it would be killed. */
export const GRACE_MS: number = 30_000

/** With the `lan` settings: the time that a new process gets to join before it counts as running. */
const READY_MS = 1000
/** The share of groups whose members all act in the same millisecond. */
const SIMULTANEOUS = 0.3
/** The share of scenarios in which members restart at new addresses. */
const NEW_ADDRESSES = 0.5
/** The share of scenarios in which some members die instead of being stopped, if such faults are requested, and the share of those members. */
const WITH_KILLS = 0.3
const KILLED = 0.4

export type Kill = 'crash' | 'vanish'

export interface RolloutLimits {
  readonly maxUnavailable?: number | undefined
  readonly graceMs?: number | undefined
}

export class Orchestrator {
  readonly steps: Step[] = []
  /** The requested ways in which a member may die. */
  readonly kills: readonly Kill[]
  /** The most members that may stop together. */
  readonly maxUnavailable: number
  readonly #graceMs: number
  readonly #dice: Dice
  readonly #plan: TargetedPlan
  readonly #hasNewAddresses: boolean
  readonly #hasKills: boolean
  /** By member that runs, or is due to: from when it is sure to. */
  readonly #readyMs: Map<string, number>
  /** By member that has been stopped: by when its process has ended. */
  readonly #endedMs = new Map<string, number>()
  #hostCount: number

  constructor(dice: Dice, plan: TargetedPlan, mayMove: boolean, limits: RolloutLimits = {}) {
    this.maxUnavailable = limits.maxUnavailable ?? Infinity
    this.#graceMs = limits.graceMs ?? GRACE_MS
    this.#dice = dice
    this.#plan = plan
    this.kills = (['crash', 'vanish'] as const).filter((kind) => plan.faults.includes(kind))
    this.#hasNewAddresses = dice.chance(NEW_ADDRESSES) && mayMove
    this.#hasKills = dice.chance(WITH_KILLS) && this.kills.length > 0
    this.#readyMs = new Map(firstHosts(plan).map((host) => [host, 0]))
    this.#hostCount = plan.members
  }

  get members(): readonly string[] {
    return [...this.#readyMs.keys()]
  }

  /** The time of the last step. */
  get endMs(): number {
    return endMs(this)
  }

  /** Returns the new hosts. */
  add(count: number, fromMs: number): readonly string[] {
    if (fromMs > this.#plan.latestStartMs) return []
    const hosts = Array.from({ length: count }, () => `m${this.#hostCount++}`)
    for (const [host, atMs] of this.#staggered(hosts, fromMs, this.#plan.latestStartMs)) {
      this.steps.push({ atMs, do: 'add', host })
      this.#readyMs.set(host, atMs + READY_MS * this.#plan.scale)
    }
    return hosts
  }

  /** Stops these members, from `wantedMs` or as soon as another one runs. Returns those that it has stopped in time. */
  stop(group: readonly string[], wantedMs: number): readonly string[] {
    const others = [...this.#readyMs].flatMap(([host, readyMs]) => (group.includes(host) ? [] : readyMs))
    const fromMs = Math.max(wantedMs, others.length === 0 ? 0 : Math.min(...others))
    const how = (): Kill | 'leave' =>
      this.#hasKills && this.#dice.chance(KILLED) ? this.#dice.one(this.kills) : 'leave'
    return this.#stop(group, fromMs, how, true)
  }

  /** The same at once, whoever else runs. */
  stopAs(group: readonly string[], fromMs: number, how: Kill | 'leave'): readonly string[] {
    return this.#stop(group, fromMs, () => how)
  }

  #stop(group: readonly string[], fromMs: number, how: () => Kill | 'leave', waits?: true): readonly string[] {
    if (fromMs > this.#plan.latestStartMs) return []
    for (const [host, atMs] of this.#staggered(group, fromMs, this.#plan.latestStartMs)) {
      const action = how()
      this.steps.push({ atMs, do: action, host, waits, ...(action === 'leave' && { graceMs: this.#graceMs }) })
      this.#readyMs.delete(host)
      this.#endedMs.set(host, action === 'leave' ? atMs + this.#graceMs : atMs)
    }
    return group
  }

  /** By when the processes of these stopped members have ended. */
  endedMs(group: readonly string[]): number {
    return Math.max(0, ...group.map((host) => this.#endedMs.get(host) ?? 0))
  }

  /** Starts stopped members again. One whose process is still stopping starts when that has ended. */
  restart(group: readonly string[], fromMs: number): void {
    for (const [host, atMs] of this.#staggered(group, fromMs, Infinity)) {
      // The first host stays a seed for members that name it by its address.
      const newAddress = this.#hasNewAddresses && host !== 'm0' ? true : undefined
      this.steps.push({ atMs, do: 'restart', host, newAddress, graceMs: this.#graceMs, waits: true })
      this.#readyMs.set(host, atMs + READY_MS * this.#plan.scale)
    }
  }

  #staggered(group: readonly string[], fromMs: number, latestMs: number): readonly (readonly [string, number])[] {
    const dice = this.#dice
    const spreadMs = dice.chance(SIMULTANEOUS) ? 0 : dice.delay(10, NEAR_MS * this.#plan.scale)
    return group.map((host, index) => [
      host,
      Math.min(latestMs, Math.ceil(fromMs) + (index === 0 ? 0 : dice.time(0, spreadMs))),
    ])
  }
}
