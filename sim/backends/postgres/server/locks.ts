/** The advisory locks of all connections. */
import type { SqlProblem } from './errors.ts'

/** One request. A lock that is taken twice must be released twice. */
export interface Lock {
  readonly pid: number
  /** The columns `classid`, `objid` and `objsubid` of `pg_locks`, with spaces between them. */
  readonly key: string
  readonly isShared: boolean
  readonly endsWithTransaction: boolean
}

interface Wait {
  readonly lock: Lock
  readonly settle: (outcome: true | SqlProblem) => void
}

export class AdvisoryLocks {
  /** By key. Bound: the locks that open connections have taken and not released. */
  readonly #held = new Map<string, Set<Lock>>()
  /** By process id, in the order of the requests. Bound: the connections. */
  readonly #waits = new Map<number, Wait>()

  tryLock(lock: Lock): boolean {
    if (this.#blockersOf(lock).length > 0) return false
    this.#hold(lock)
    return true
  }

  /** After `tryLock` has failed. Resolves to true once it is held, or to the error given to `interrupt`. */
  wait(lock: Lock): Promise<true | SqlProblem> {
    return new Promise((settle) => this.#waits.set(lock.pid, { lock, settle }))
  }

  interrupt(pid: number, error: SqlProblem): void {
    this.#waits.get(pid)?.settle(error)
    this.#waits.delete(pid)
    this.#grant()
  }

  /** Whether it waits for itself by way of holders. A server resolves a cycle that only the order of a queue causes, and so does this. */
  checkDeadlock(pid: number): boolean {
    if (this.#waitsForItself(pid, (lock) => this.#holdersAgainst(lock))) return true
    for (const [waiter, wait] of this.#waits) {
      if (this.#holdersAgainst(wait.lock).length > 0 || !this.#waitsForItself(waiter, (lock) => this.#blockersOf(lock)))
        continue
      this.#admit(wait)
    }
    return false
  }

  heldBy(pid: number): Lock[] {
    return this.#allHeld().filter((lock) => lock.pid === pid)
  }

  release(locks: readonly Lock[]): void {
    for (const lock of locks) {
      const holders = this.#held.get(lock.key)
      if (holders?.delete(lock) === true && holders.size === 0) this.#held.delete(lock.key)
    }
    this.#grant()
  }

  /** For `pg_locks`, which lists a repeated lock once. */
  rows(database: number): object[] {
    const rowOf = ({ pid, key, isShared }: Lock, granted: boolean): readonly [string, object] => {
      const [classid, objid, objsubid] = key.split(' ')
      const mode = isShared ? 'ShareLock' : 'ExclusiveLock'
      return [
        `${pid} ${key} ${mode}`,
        { locktype: 'advisory', database, classid, objid, objsubid, pid, mode, granted, fastpath: false },
      ]
    }
    const awaited = [...this.#waits.values()].map(({ lock }) => rowOf(lock, false))
    return [...new Map([...this.#allHeld().map((lock) => rowOf(lock, true)), ...awaited]).values()]
  }

  #allHeld(): Lock[] {
    return [...this.#held.values()].flatMap((holders) => [...holders])
  }

  #grant(): void {
    for (const wait of this.#waits.values()) if (this.#blockersOf(wait.lock).length === 0) this.#admit(wait)
  }

  #admit({ lock, settle }: Wait): void {
    this.#waits.delete(lock.pid)
    this.#hold(lock)
    settle(true)
  }

  #hold(lock: Lock): void {
    this.#held.getOrInsertComputed(lock.key, () => new Set()).add(lock)
  }

  #holdersAgainst(lock: Lock): Lock[] {
    return [...(this.#held.get(lock.key) ?? [])].filter((other) => conflicts(lock, other))
  }

  /** A request also waits behind earlier ones, unless its connection holds the key already. */
  #blockersOf(lock: Lock): Lock[] {
    const blockers = this.#holdersAgainst(lock)
    if ([...(this.#held.get(lock.key) ?? [])].some(({ pid }) => pid === lock.pid)) return blockers
    for (const { lock: earlier } of this.#waits.values()) {
      if (earlier === lock) break
      if (conflicts(lock, earlier)) blockers.push(earlier)
    }
    return blockers
  }

  #waitsForItself(pid: number, blockersOf: (lock: Lock) => readonly Lock[]): boolean {
    const reached = new Set([pid])
    for (const waiter of reached) {
      const wait = this.#waits.get(waiter)
      for (const blocker of wait === undefined ? [] : blockersOf(wait.lock)) {
        if (blocker.pid === pid) return true
        reached.add(blocker.pid)
      }
    }
    return false
  }
}

function conflicts(one: Lock, other: Lock): boolean {
  return one.key === other.key && one.pid !== other.pid && !(one.isShared && other.isShared)
}
