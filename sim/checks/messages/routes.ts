/** A checker's state for each pair of sender and receiver. */
import type { CheckedWorld, WatchedLife } from '../checker.ts'
import { couldNotRead, failedBeyondLoss, isFound } from '../excuses.ts'

/** A route that delivered or was disrupted this recently may still be catching up when the run ends. */
const CATCH_UP_MS = 2000

export interface Route {
  readonly from: WatchedLife
  readonly to: WatchedLife
  /** When a message or reply last arrived. */
  progressMs: number
}

export class Routes<State extends object> {
  /** Keys: sender, receiver. Bound: the pairs that the scenario's steps use. */
  readonly #routes = new Map<WatchedLife | undefined, Map<WatchedLife | undefined, Route & State>>()
  readonly #create: (from: WatchedLife, to: WatchedLife) => State

  constructor(create: (from: WatchedLife, to: WatchedLife) => State) {
    this.#create = create
  }

  get(from: WatchedLife | undefined, to: WatchedLife | undefined): (Route & State) | undefined {
    return this.#routes.get(from)?.get(to)
  }

  open(from: WatchedLife, to: WatchedLife): Route & State {
    const routes = this.#routes.getOrInsertComputed(from, () => new Map())
    return routes.getOrInsertComputed(to, () => ({ from, to, progressMs: -Infinity, ...this.#create(from, to) }))
  }

  *[Symbol.iterator](): Generator<Route & State> {
    for (const routes of this.#routes.values()) yield* routes.values()
  }
}

export function lists(observer: WatchedLife, { name, cluster }: WatchedLife): boolean {
  return observer.cluster.member(name)?.instance === cluster.self.instance
}

/** Without a direct path a transfer may take longer than the run. `message-progress` judges those. */
export function mayStillBeInTransit({ from, to, progressMs }: Route, world: CheckedWorld): boolean {
  if (!from.running) return false
  const sinceMs = world.nowMs - CATCH_UP_MS
  const hasPath = from.reachable && to.reachable && isFound(world, from, to) && isFound(world, to, from)
  const isDisrupted = failedBeyondLoss(world, sinceMs, from) && failedBeyondLoss(world, sinceMs, to)
  return !hasPath || isDisrupted || progressMs >= sinceMs || couldNotRead(sinceMs, from, to)
}

/** Whether it has completed a graceful leave, without a crash or an exit on the way. */
export function hasLeft({ name, cluster, entries }: WatchedLife): boolean {
  return cluster.state === 'closed' && entries.get(name)?.claim.state === 'left'
}
