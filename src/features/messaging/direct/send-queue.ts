import type { Account } from '../../../protocol/tools/memory.ts'
import { PEER_QUEUE_RESERVE, STEADY_QUEUE_LIMIT } from '../../../protocol/tools/queue-limits.ts'
import type { Outbound } from './commands.ts'
import { frameCost } from './frames.ts'

/** What a waiting reply holds beyond the cost of its frame. */
const WAITING_OVERHEAD = 128

/**
 * Decides whether there is memory for a direct message. It charges a message before the layer has it, and releases it
 * later, so what it has accepted is never refused, even across an asynchronous port.
 */
export class SendQueue {
  readonly #post: (message: Outbound) => void
  /** Key: name. Bound: the peers with unreleased messages. */
  readonly #postedBytes = new Map<string, number>()
  /** How much of that a peer has stopped, at most. Key and bound: the same. */
  readonly #stoppedBytes = new Map<string, number>()
  readonly #account: Account
  #usedByOthers = 0
  /** Key: name. Bound: the open requests, and the account. */
  readonly #waiting = new Map<string, Set<Outbound>>()
  #waitingReplyBytes = 0

  constructor(account: Account, post: (message: Outbound) => void) {
    this.#account = account
    this.#post = post
  }

  /** Posts the message, or lets a request or reply wait for room. False if it does neither. */
  add(message: Outbound): boolean {
    const isSend = message.type === 'send'
    // It cannot wait, and must not overtake what does.
    if (isSend) this.#admit(this.#waiting.get(message.name), true)
    const waiting = this.#waiting.get(message.name)
    if (waiting === undefined && this.#charge(message, isSend)) {
      this.#post(message)
      return true
    }
    const cost = replyCost(message)
    if (isSend || (cost > 0 && !this.#account.allows(this.#waitingReplyBytes + cost, cost))) return false
    this.#waitingReplyBytes += cost
    this.#account.used += cost
    this.#waiting.set(message.name, (waiting ?? new Set<Outbound>()).add(message))
    return true
  }

  /** False if the message has been posted already. */
  withdraw(message: Outbound): boolean {
    const waiting = this.#waiting.get(message.name)
    if (waiting?.delete(message) !== true) return false
    this.#waitingReplyBytes -= replyCost(message)
    this.#account.used -= replyCost(message)
    if (waiting.size === 0) this.#waiting.delete(message.name)
    return true
  }

  /** Drops what waits for a peer that is gone. */
  withdrawAll(name: string): void {
    for (const message of this.#waiting.get(name) ?? []) this.withdraw(message)
  }

  release(name: string, bytes: number): void {
    const posted = (this.#postedBytes.get(name) ?? 0) - bytes
    if (posted > 0) this.#postedBytes.set(name, posted)
    else this.#postedBytes.delete(name)
    if (posted < (this.#stoppedBytes.get(name) ?? -Infinity)) this.#stoppedBytes.set(name, posted)
    this.#use(-bytes)
  }

  isStopped(name: string): boolean {
    return this.#stoppedBytes.has(name)
  }

  /** Requests and replies pass stopped sends, so they must not wait for the room of those. */
  setStopped(name: string, isStopped: boolean): void {
    if (!isStopped) return void this.#stoppedBytes.delete(name)
    this.#stoppedBytes.set(name, this.#postedBytes.get(name) ?? 0)
    this.#admit(this.#waiting.get(name), false)
  }

  /** The other features now take so much of the account. */
  onUsage(usedByOthers: number): void {
    const change = usedByOthers - this.#usedByOthers
    this.#usedByOthers = usedByOthers
    this.#use(change)
  }

  #use(bytes: number): void {
    this.#account.used += bytes
    if (bytes < 0) for (const waiting of this.#waiting.values()) this.#admit(waiting, false)
  }

  #admit(waiting: ReadonlySet<Outbound> | undefined, mayBurst: boolean): void {
    if (waiting === undefined) return
    for (const message of waiting) {
      if (!this.#charge(message, mayBurst)) return
      this.withdraw(message)
      this.#post(message)
    }
  }

  /** Only `send()` begins a burst. A request or reply joins one, because a timeout is extended only on the stream. */
  #charge(message: Outbound, mayBurst: boolean): boolean {
    const cost = frameCost(message)
    const total = this.#postedBytes.get(message.name) ?? 0
    const before = message.type === 'send' ? total : total - (this.#stoppedBytes.get(message.name) ?? 0)
    const posted = before + cost
    if (!mayBurst && before <= STEADY_QUEUE_LIMIT && posted > STEADY_QUEUE_LIMIT) return false
    if (posted > PEER_QUEUE_RESERVE && !this.#account.allows(posted, cost)) return false
    this.#postedBytes.set(message.name, total + cost)
    this.#account.used += cost
    return true
  }
}

function replyCost(message: Outbound): number {
  return message.type === 'reply' ? frameCost(message) + WAITING_OVERHEAD : 0
}
