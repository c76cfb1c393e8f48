/** Saves the writes of one object. None is lost or applied twice, however many members have a copy. */
import type { ReplyTimeouts } from '../shared/reply-timeouts.ts'
import type { EarlyReply } from './object-kinds.ts'
import { type Batch, Batches, type Thrown } from './batch.ts'
import type { Call } from './call.ts'
import type { Copy, CopyParts, Loaded } from './copy.ts'
import { CODES, failure } from './request.ts'
import type { StoreCheck } from './store-check.ts'
import { wasSaved } from './version.ts'

export interface WriterParts<State extends object> extends CopyParts<State> {
  readonly timeouts: ReplyTimeouts
  readonly storeCheck: StoreCheck<State>
  /** How long the save of several writes should take at most. */
  readonly batchMs: number
}

/** A write that has run again, alone. */
interface Retry<State> {
  readonly call: Call<State>
  /** Undefined if the method has thrown. */
  readonly sent: { readonly version: string; readonly reply: EarlyReply } | undefined
  /** Gives the answer that holds if the stored version has stayed the same. */
  readonly answer: () => void
}

const RIVAL = 'another member keeps writing to this object, as in a partition; try again later'
const FAILED = 'its save has failed and has stored nothing; try again'
const UNEXPLAINED =
  'save() has returned false, and the stored version does not show whether this write is stored; ' +
  'load() must return the stored version, save() must insert a new key and never delete one, ' +
  'and other programs may replace only the first 36 characters of a version'

export class Writer<State extends object> {
  readonly #copy: Copy<State>
  readonly #parts: WriterParts<State>
  readonly #batches: Batches<State>

  constructor(copy: Copy<State>, parts: WriterParts<State>) {
    this.#copy = copy
    this.#parts = parts
    this.#batches = new Batches(parts.now, parts.batchMs)
  }

  /**
   * One attempt to save the first writes of the queue together. Those that it does not answer must run again, as when
   * another write came first. So of two rivals, one always gets on. It throws only the failure of a load that precedes
   * any save.
   */
  async write(queue: ReadonlySet<Call<State>>): Promise<void> {
    const { now, nextVersion } = this.#parts
    const copy = this.#copy
    const loaded = copy.loaded ?? (await copy.load(CODES.notLoaded))
    const expected = loaded.version
    const batch = this.#batches.run(queue, loaded.state)
    if ('error' in batch) return this.#onThrown(batch, expected)
    if (batch.size === 0) return

    const version = nextVersion(expected)
    const beganAt = now()
    try {
      if (await copy.save(loaded, version)) {
        this.#batches.onSaved(batch.size, now() - beganAt)
        if (this.#parts.storeCheck.isDue(batch)) await this.#checkStore(batch, queue, now() - beganAt)
        return acknowledge(batch)
      }
      const isSaved = wasSaved(version, expected, (await copy.load(CODES.uncertain)).version)
      if (isSaved === undefined) throw failure(CODES.uncertain, UNEXPLAINED)
      if (isSaved) return acknowledge(batch)
      for (const call of batch.keys()) call.putBack(now(), RIVAL)
    } catch (error) {
      // One write's data may be the cause, and must not fail the others.
      const isSettled = batch.size > 1 && (await this.#settle(batch, version, expected).catch(() => copy.unload()))
      if (!isSettled) for (const call of batch.keys()) call.reject(error)
      if (batch.size > 1) this.#batches.onSpoiled(now() - beganAt)
    }
  }

  /** A slow database must not fail saved writes for this, so their replies wait only briefly. Later writes wait for its end. */
  async #checkStore(batch: Batch<State>, queue: ReadonlySet<Call<State>>, savedMs: number): Promise<void> {
    const { storeCheck, timeouts, batchMs } = this.#parts
    const hasFailedBefore = batch.keys().some(({ job }) => job.check?.restores === 'no')
    const timeout = hasFailedBefore
      ? undefined
      : timeouts.start(Math.max(0, batchMs - savedMs), () => acknowledge(batch))
    await storeCheck.run(this.#copy, batch, this.#copy.loadMs <= batchMs || queue.size === batch.size)
    timeout?.cancel()
  }

  /** The state may be half changed. And the error counts only if that state was saved, and is the latest. */
  async #onThrown({ call, error, isFirst }: Thrown<State>, expected: string | undefined): Promise<void> {
    const { now } = this.#parts
    const copy = this.#copy
    if (isFirst) {
      if ((await copy.load(CODES.notLoaded)).version === expected) return call.reject(error)
      return call.putBack(now(), RIVAL)
    }
    copy.unload()
    this.#batches.onSpoiled(copy.loadMs)
    call.mustLead = true
    call.putBack(now())
  }

  /**
   * Finds out whether the failed save of a batch was applied, and returns false if it cannot. That save may still be on
   * its way, and only a change of the stored version rules it out. So the writes are saved alone, until one is stored.
   * A save of the unchanged state would not do: it may fail for its empty log, or create a row.
   */
  async #settle(batch: Batch<State>, sent: string, expected: string | undefined): Promise<boolean> {
    const retries: Retry<State>[] = []
    let loaded = await this.#copy.load(CODES.uncertain)
    for (const call of batch.keys()) {
      if (loaded.version !== expected || call.job.obstacle() !== undefined) break
      retries.push(await this.#retry(call, loaded))
      loaded = await this.#confirmed()
    }
    const found = loaded.version
    const isSaved = wasSaved(sent, expected, found)
    if (isSaved === undefined) return false
    if (isSaved) return (acknowledge(batch), true)
    for (const retry of retries) {
      if (retry.sent !== undefined && wasSaved(retry.sent.version, expected, found))
        retry.call.resolve(retry.sent.reply)
      else if (retry !== retries.at(-1)) retry.answer()
    }
    for (const call of batch.keys()) call.putBack(this.#parts.now(), FAILED)
    return true
  }

  async #retry(call: Call<State>, loaded: Loaded<State>): Promise<Retry<State>> {
    let sent: Retry<State>['sent']
    try {
      const reply = call.job.run(loaded.state)
      sent = { version: this.#parts.nextVersion(loaded.version), reply }
      if (await this.#copy.save(loaded, sent.version)) return { call, sent, answer: () => call.resolve(reply) }
      throw failure(CODES.uncertain, UNEXPLAINED)
    } catch (error) {
      this.#copy.unload()
      return { call, sent, answer: () => call.reject(error) }
    }
  }

  /** The stored state. A store may return true and skip a save that changes nothing, so that result proves nothing. */
  async #confirmed(): Promise<Loaded<State>> {
    const { key, loaded } = this.#copy
    if (loaded !== undefined && (await this.#parts.database.version(key, CODES.uncertain)) === loaded.version)
      return loaded
    return this.#copy.load(CODES.uncertain)
  }
}

function acknowledge<State>(batch: Batch<State>): void {
  for (const [call, reply] of batch) call.resolve(reply)
}
