import type { Account } from '../../protocol/tools/memory.ts'
import { Entries, type Entry } from './entries.ts'
import { type DecodedRecord, decodeRecords, FRAME, sizeOf } from './frames.ts'
import { MEMBER_LIMIT, STUCK_MS, SYNC_INTERVAL_MS, TOTAL_LIMIT } from './limits.ts'

/** Sums over all replicas. */
export interface Usage {
  heldBytes: number
  stagedBytes: number
}

export type Failure = 'malformed' | 'full' | 'memory'

/** Undefined if the value is rejected. */
type ReadEntry = (record: DecodedRecord) => Entry | undefined

/** The copy of one peer's entries. A batch is decoded frame by frame, and takes effect at once when it is complete. */
export class Replica {
  readonly entries: Entries = new Entries()
  readonly #usage: Usage
  readonly #memory: Account
  readonly #read: ReadEntry
  /** Undefined for a deletion. Bound: {@link MEMBER_LIMIT}, and the entries. */
  readonly #staged = new Map<string, Entry | undefined>()
  #stagedBytes = 0
  #stagedFootprint = 0
  #failure: Failure | undefined
  /** Changes mean nothing without the snapshot that they follow. */
  #isFollowing = false
  #isSynced = false
  #hasReceived = false
  /** For how long the owner has acknowledged sync requests since its latest frame. */
  #waitedMs = 0
  #acknowledgedAt = -Infinity

  constructor(usage: Usage, memory: Account, read: ReadEntry) {
    this.#usage = usage
    this.#memory = memory
    this.#read = read
  }

  get isFollowing(): boolean {
    return this.#isFollowing
  }

  /** Why the entries were dropped, until the next snapshot begins. */
  get failure(): Failure | undefined {
    return this.#failure
  }

  /** Whether the entries are a state that the owner had, rather than yet to arrive. */
  get isSynced(): boolean {
    return this.#isSynced
  }

  /** Whether the owner responds, but its entries do not arrive. Entries that were dropped here are not expected. */
  get isStuck(): boolean {
    return !this.#isSynced && (this.#isFollowing || !this.#hasReceived) && this.#waitedMs >= STUCK_MS
  }

  /** The owner has acknowledged a sync request. A longer pause than usual is a stall or an outage, and adds little. */
  onAcknowledged(now: number): void {
    this.#waitedMs += Math.min(now - this.#acknowledgedAt, 2 * SYNC_INTERVAL_MS)
    this.#acknowledgedAt = now
  }

  /** Returns the keys that have changed. After a failure, the caller must clear the replica. */
  receive(frame: Uint8Array): readonly string[] | Failure {
    const outcome = this.#receive(frame)
    if (typeof outcome === 'string') this.#failure = outcome
    return outcome
  }

  /** Deletes all entries until the next snapshot, and returns their keys. */
  clear(): readonly string[] {
    this.#isFollowing = this.#isSynced = false
    this.#stageEmpty()
    return this.#commit()
  }

  #receive(frame: Uint8Array): readonly string[] | Failure {
    this.#hasReceived = true
    this.#waitedMs = 0
    if (frame[0] === FRAME.snapshot) {
      this.#isFollowing = true
      this.#failure = undefined
      this.#stageEmpty()
      return []
    }
    if (!this.#isFollowing) return []
    const records = decodeRecords(frame)
    if (records === undefined) return 'malformed'
    const bytes = records.reduce((sum, { record }) => sum + sizeOf(record), 0)
    this.#stagedBytes += bytes
    this.#usage.stagedBytes += bytes
    if (this.#stagedBytes > MEMBER_LIMIT) return 'malformed'
    if (this.#usage.stagedBytes > TOTAL_LIMIT) return 'full'
    if (!records.every((record) => this.#stage(record))) return 'memory'
    if (frame[0] !== FRAME.commit) return []
    const failure = this.#checkRoom()
    this.#isSynced = failure === undefined
    return failure ?? this.#commit()
  }

  /** Returns whether it fits into the memory, beside the entry that it is to replace. */
  #stage(decoded: DecodedRecord): boolean {
    const { key, record, value } = decoded
    // So a repeated snapshot takes no memory.
    if (record === this.entries.recordOf(key)) {
      this.#staged.delete(key)
      return true
    }
    const entry = value.length === 0 ? undefined : this.#read(decoded)
    this.#staged.set(key, entry)
    if (entry === undefined) return true
    this.#stagedFootprint += entry.footprint
    this.#memory.used += entry.footprint
    return this.#memory.used <= this.#memory.bytes
  }

  #stageEmpty(): void {
    this.#unstage()
    for (const key of this.entries.values.keys()) this.#staged.set(key, undefined)
  }

  #checkRoom(): Failure | undefined {
    let growth = 0
    for (const [key, entry] of this.#staged) growth += this.entries.growth(key, entry)
    if (this.entries.bytes + growth > MEMBER_LIMIT) return 'malformed'
    return this.#usage.heldBytes + growth > TOTAL_LIMIT ? 'full' : undefined
  }

  #commit(): readonly string[] {
    const keys: string[] = []
    const { bytes, footprint } = this.entries
    for (const [key, entry] of this.#staged) if (this.entries.write(key, entry)) keys.push(key)
    this.#usage.heldBytes += this.entries.bytes - bytes
    this.#memory.used += this.entries.footprint - footprint
    this.#unstage()
    return keys
  }

  #unstage(): void {
    this.#staged.clear()
    this.#usage.stagedBytes -= this.#stagedBytes
    this.#memory.used -= this.#stagedFootprint
    this.#stagedBytes = this.#stagedFootprint = 0
  }
}
