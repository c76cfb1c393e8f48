import type { Instant } from '../../protocol/types.ts'
import type { Channel } from '../shared/streams/channel.ts'
import { ChangedKeys } from './changed-keys.ts'
import { encodeFrame, encodeRecord, sizeOf, type WireRecord } from './frames.ts'
import { FRAME_BYTES, MEMBER_LIMIT, WINDOW_BYTES } from './limits.ts'

/**
 * What this member owes one peer. Each batch takes the peer to the state of the moment when the batch was cut. Keys
 * that change meanwhile wait for the next, so a slow peer skips values instead of building up a queue.
 */
export class Feed {
  readonly name: string
  readonly changed: ChangedKeys
  owesFetch = false
  /** At most one sync request is unacknowledged. */
  sync: 'none' | 'owed' | 'sent' = 'none'
  readonly #channel: Channel
  readonly #records: ReadonlyMap<string, WireRecord>
  /** The rest of the current batch. */
  #frames: Iterator<Uint8Array, undefined> | undefined
  #nextFrame: Uint8Array | undefined

  constructor(name: string, channel: Channel, records: ReadonlyMap<string, WireRecord>) {
    this.name = name
    this.changed = new ChangedKeys(records)
    this.#channel = channel
    this.#records = records
  }

  get hasUnsent(): boolean {
    return this.owesFetch || this.sync === 'owed' || this.#nextFrame !== undefined || !this.changed.isEmpty
  }

  /** Abandons the current batch for a snapshot. */
  restart(): void {
    this.#frames = this.#nextFrame = undefined
    this.changed.add('all')
  }

  /** Writes as much as the window allows. */
  flush(now: Instant): void {
    const channel = this.#channel
    if (this.owesFetch) this.owesFetch = !channel.write(this.name, encodeFrame('fetch'), now)
    if (this.sync === 'owed' && channel.write(this.name, encodeFrame('sync'), now)) this.sync = 'sent'
    if (this.#nextFrame === undefined && !this.changed.isEmpty && channel.queuedBytes(this.name) < FRAME_BYTES) {
      this.#frames = this.#cutBatch()
      this.#nextFrame = this.#frames.next().value
    }
    while (this.#nextFrame !== undefined && channel.queuedBytes(this.name) < WINDOW_BYTES) {
      if (!channel.write(this.name, this.#nextFrame, now)) return
      this.#nextFrame = this.#frames?.next().value
    }
    if (this.#nextFrame === undefined) this.#frames = undefined
  }

  #cutBatch(): Iterator<Uint8Array, undefined> {
    const keys = this.changed.take()
    if (keys !== 'all') {
      const changes = Array.from(keys, (key) => this.#records.get(key) ?? encodeRecord(key))
      if (changes.reduce((bytes, record) => bytes + sizeOf(record), 0) <= MEMBER_LIMIT)
        return framesOf('changes', changes)
    }
    return framesOf('snapshot', [...this.#records.values()])
  }
}

function* framesOf(batch: 'snapshot' | 'changes', records: readonly WireRecord[]): Iterator<Uint8Array, undefined> {
  if (batch === 'snapshot') yield encodeFrame('snapshot')
  const part: WireRecord[] = []
  let bytes = 0
  for (const record of records) {
    if (bytes >= FRAME_BYTES) {
      yield encodeFrame('part', part.splice(0))
      bytes = 0
    }
    part.push(record)
    bytes += record.length
  }
  yield encodeFrame('commit', part)
}
