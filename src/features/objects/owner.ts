/** The owner's side. It serves whatever reaches it, and unloads what it no longer needs. */
import { atOnce } from '../../input/checks.ts'
import { timeoutsOf } from '../shared/reply-timeouts.ts'
import { EarlyReply } from './object-kinds.ts'
import { type CallContext, type Member, ownersOf } from '../../index.ts'
import type { CollectedHeap } from '../../runtime/surroundings.ts'
import { AbandonedWrites } from './abandoned.ts'
import { Copies } from './copies.ts'
import { Database } from './database.ts'
import { HeapRoom } from './heap-room.ts'
import type { Kind } from './kind.ts'
import { queryLimitsOf } from './query-limit.ts'
import { ChangedByRead, ReadCheck } from './read-check.ts'
import { CODES, decodeInput, failure, type Request } from './request.ts'
import { StoreCheck } from './store-check.ts'
import type { ObjectStore } from './types.ts'
import { versionsOf } from './version.ts'
import { WriteCheck } from './write-check.ts'

export type Run<State> = (state: State, input: unknown) => unknown

const SWEEP_MS = 1000
/** A sweep lets other work run after this time. */
const SLICE_MS = 4

export class Owner<State extends object> {
  readonly #kind: Kind<State>
  readonly #copies: Copies<State>
  readonly #storeCheck: StoreCheck<State>
  readonly #abandoned = new AbandonedWrites()
  readonly #now: () => number
  #isSweeping = false

  constructor(kind: Kind<State>, store: ObjectStore<State>) {
    const { cluster, support, settings } = kind
    const { surroundings } = support
    const { maxLoaded, timeoutMs } = settings
    const now = (this.#now = () => surroundings.now())
    const timeouts = timeoutsOf({ now, timer: kind.timer, immediate: surroundings.immediate }, { unref: true })
    const database = new Database({
      store,
      timeouts,
      limits: queryLimitsOf({ now, timeouts, timeoutMs }),
      counters: support.kinds.add(kind.name),
      // So that the caller learns which query has failed, and whether anything was saved.
      queryMs: Math.ceil(0.9 * timeoutMs),
      onUnloadError: (cause) => kind.warn('unload', cause),
    })
    const nextVersion = versionsOf(surroundings.randomness('objects'))
    this.#kind = kind
    const parts = { database, now, nextVersion }
    const storeCheck = (this.#storeCheck = new StoreCheck(parts))
    const heapRoom = surroundings.collections && new HeapRoom(surroundings.collections(), now)
    const onCrowded = (heap: CollectedHeap): void => kind.warnOfFullHeap(heap)
    this.#copies = new Copies({
      ...parts,
      timeouts,
      storeCheck,
      heapRoom,
      onCrowded,
      maxLoaded,
      batchMs: timeoutMs / 10,
    })
    support.direct.watchStalls()
    // A listener for `close` would hide the cluster's fatal errors.
    void cluster.closedUnobserved.then(() => this.#copies.keys().forEach((key) => this.#copies.unload(key)))
  }

  handlerOf(isRead: boolean, run: Run<State>): (request: Request, context: CallContext) => Promise<unknown> {
    const { cluster, settings } = this.#kind
    const readCheck = new ReadCheck()
    const check = isRead ? undefined : new WriteCheck()
    // A method cannot wait, so no two objects can wait for each other.
    const runAtOnce: Run<State> = (state, input) => atOnce(run(state, input), 'a method of an object')
    const apply: Run<State> = (state, input) =>
      check ? check.run(state, runAtOnce, input) : readCheck.run(state, () => runAtOnce(state, input), onChanged)
    return (request, context) => {
      const [key, input, timeoutMs, isCalledAsRead] = request
      // A member that leaves finishes what was sent to it before `hosts` excluded it.
      if (cluster.state !== 'leaving' && !this.#kind.isHost(cluster.self))
        throw failure(CODES.notHost, 'hosts() excludes this member')
      // Its caller would repeat it after a crash.
      if (isCalledAsRead && !isRead) throw failure(CODES.notHost, 'this method is a write here')
      const arrivedAt = this.#now()
      // A call that began later would often be saved after its caller has given up.
      const waitMs = timeoutMs / 2
      const isLocal = context.from.name === cluster.self.name
      const reply = this.#copies.enqueue(key, waitMs, {
        run: (state) => new EarlyReply(apply(state, decodeInput(input))),
        readsSince: isRead ? arrivedAt - settings.staleMs : undefined,
        check,
        inputBytes: input.length,
        until: arrivedAt + waitMs,
        obstacle: () => {
          if (cluster.state === 'closed') return failure(CODES.busy, 'this member has closed')
          if (isRead) return undefined
          const ageMs = isLocal ? undefined : this.#now() - arrivedAt
          return this.#storeCheck.refusal ?? this.#abandoned.refusalOf(request, context, ageMs)
        },
      })
      if (!this.#isSweeping) void this.#sweep()
      return reply
    }
  }

  /** Runs while this member has objects. */
  async #sweep(): Promise<void> {
    const kind = this.#kind
    const copies = this.#copies
    this.#isSweeping = true
    for (let hosts = kind.hosts(); !copies.isEmpty;) {
      await kind.sleep(SWEEP_MS, { unref: true })
      const since = this.#now() - kind.settings.idleMs
      await this.#inSlices(() => copies.unloadOldest(since))
      copies.checkHeap()
      const before = hosts
      hosts = kind.hosts()
      if (hasSameOwners(before, hosts)) continue
      const keys = copies.keys()
      let index = 0
      await this.#inSlices(() => {
        const key = keys[index++]
        if (key !== undefined && ownersOf(hosts, key)[0]?.name !== kind.cluster.self.name) copies.unload(key)
        return key !== undefined
      })
    }
    this.#isSweeping = false
  }

  /** Calls `step` until it returns false. */
  async #inSlices(step: () => boolean): Promise<void> {
    for (let until = this.#now() + SLICE_MS; step();) {
      if (this.#now() < until) continue
      await this.#kind.sleep(0, { unref: true })
      until = this.#now() + SLICE_MS
    }
  }
}

function hasSameOwners(one: readonly Member[], other: readonly Member[]): boolean {
  return (
    one.length === other.length &&
    one.every(({ name, leaving }, index) => name === other[index]?.name && leaving === other[index].leaving)
  )
}

function onChanged(): never {
  throw new ChangedByRead()
}
