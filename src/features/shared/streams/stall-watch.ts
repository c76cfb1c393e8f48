/** What happens while a stream makes no progress: a search for a relay, and later a report to both ends. */
import type { LayerContext } from '../../../protocol/layer.ts'
import { type Claim, type Instant, saysBusy } from '../../../protocol/types.ts'
import type { Routes } from '../routes/routes.ts'
import type { Stall } from '../routes/stall.ts'
import type { Channel, Outgoing } from './channel.ts'
import { signalTo, type StuckNotice } from './codec.ts'
import type { StreamsEvent } from './events.ts'
import { NO_PATH_MS } from './limits.ts'
import type { Sender } from './sender.ts'
import type { StallCause } from './stall-cause.ts'

/** A closed port is nearly always a crash, and relayed probes would use up the relays' share of its ICMP errors. */
const REFUSED_SEARCH_MS = 2000

/** A notice counts if it follows another within this range. Those that waited for a stalled member come all at once. */
const NOTICE_PAUSE_MS = 1000
const NOTICE_LIFETIME_MS = 10_000

export class StallWatch {
  readonly #context: LayerContext<StreamsEvent>
  readonly #routes: Routes
  readonly #channels: ReadonlyMap<number, Channel>
  /** The stalls that have been reported, and when their peer was last told. */
  readonly #reported = new WeakMap<Stall, Instant>()
  /** When a peer's unconfirmed notice arrived. Key: name. Bound: the members. */
  readonly #noticedAt = new Map<string, Instant>()

  constructor(context: LayerContext<StreamsEvent>, routes: Routes, channels: ReadonlyMap<number, Channel>) {
    this.#context = context
    this.#routes = routes
    this.#channels = channels
  }

  /** The sender has just sent a probe. */
  onRetry(peer: Claim, sender: Sender<Outgoing>, stall: Stall, now: Instant): void {
    const mayBeBrokenLink = !saysBusy(peer) && (!sender.backoff.isRefused || stall.elapsedMs >= REFUSED_SEARCH_MS)
    if (mayBeBrokenLink) this.#routes.search(peer, stall, sender.oldestBytes, now)
    if (stall.stuckMs < NO_PATH_MS) return
    const toldAt = this.#reported.get(stall)
    if (toldAt !== undefined && now - toldAt < 2 * NOTICE_PAUSE_MS) return
    this.#reported.set(stall, now)
    const { name, instance } = peer
    if (toldAt === undefined) this.#context.emit({ type: 'no-path', name, instance, cause: causeOf(peer, sender) })
    if (saysBusy(peer)) return
    const waiting = [...this.#channels].filter(([, channel]) => channel.queuedBytes(peer.name) > 0)
    for (const [, { handlers }] of waiting) handlers.onNoPath?.(peer)
    const channels = waiting.reduce((bits, [number]) => bits | (1 << number), 0)
    this.#context.writer.bare(this.#routes.nextHop(peer), signalTo(peer, { type: 'stuck', channels }))
  }

  onNotice(peer: Claim, { channels }: StuckNotice, now: Instant): void {
    const sinceMs = now - (this.#noticedAt.get(peer.name) ?? -Infinity)
    if (sinceMs > NOTICE_LIFETIME_MS) this.#noticedAt.set(peer.name, now)
    if (sinceMs < NOTICE_PAUSE_MS || sinceMs > NOTICE_LIFETIME_MS) return
    this.#noticedAt.delete(peer.name)
    for (const [number, { handlers }] of this.#channels) if (channels & (1 << number)) handlers.onStuck?.(peer, now)
  }

  onLeave(name: string): void {
    this.#noticedAt.delete(name)
  }
}

export function causeOf(peer: Claim, sender: Sender<Outgoing>): StallCause {
  if (saysBusy(peer)) return 'blocked'
  return sender.losesOnlyData ? 'large-datagrams' : 'silent'
}
