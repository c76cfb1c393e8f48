import type { LayerContext } from '../../../protocol/layer.ts'
import { isIndirect } from '../../../protocol/members/reachability.ts'
import { TokenBucket } from '../../../protocol/tools/bucket.ts'
import { Deadlines } from '../../../protocol/tools/deadlines.ts'
import type { Claim, Instant, Sequence } from '../../../protocol/types.ts'
import type { Routes } from '../routes/routes.ts'
import type { Channel } from './channel.ts'
import type { Segment } from './codec.ts'
import { CreditPool } from './credit.ts'
import type { StreamsEvent } from './events.ts'
import { baseCredit } from './limits.ts'
import { RELAYED_SIZES, SharedWindow } from './shared-window.ts'
import { StallWatch } from './stall-watch.ts'

/** The share of the probe timeout that a probe may spend queued behind data. */
const QUEUEING_SHARE = 0.4

/** The same for the queue that this member's own data builds up, and its limit, which leaves a request most of its timeout. */
const UPLINK_QUEUEING_SHARE = 0.25
const UPLINK_QUEUEING_LIMIT_MS = 250

/** Early probes that leave from a connected socket. The failure detector needs most of those sockets. */
const PORT_CHECKS_PER_SECOND = 20
const PORT_CHECK_BURST = 2

/** What all connections of a member share: its channels, its uplink, its socket and its timers. */
export class Endpoint<Connection> {
  readonly context: LayerContext<StreamsEvent>
  readonly routes: Routes
  readonly stalls: StallWatch
  readonly credit: CreditPool
  readonly #portChecks: TokenBucket
  /** Key: number. Bound: `CHANNELS`. */
  readonly channels: Map<number, Channel> = new Map()
  /** Those with unacknowledged messages. Bound: the connections, as for the deadlines. */
  readonly sending: Set<Connection> = new Set()
  readonly deadlines: Deadlines<Connection> = new Deadlines()
  readonly counts = { reassemblyBytes: 0, retransmissions: 0, resets: 0, streamsOpened: 0 }
  readonly baseCredit = (): number => baseCredit(this.context.members.peers.length)
  readonly #queueingTargetMs: number
  readonly #directWindow: SharedWindow<Connection>
  /** Key: the relay's name. Bound: the members. */
  readonly #relayWindows = new Map<string, SharedWindow<Connection>>()

  constructor(context: LayerContext<StreamsEvent>, routes: Routes, now: Instant) {
    const { probeTimeoutMs } = context.settings
    this.context = context
    this.routes = routes
    this.stalls = new StallWatch(context, routes, this.channels)
    this.credit = new CreditPool(QUEUEING_SHARE * probeTimeoutMs, context.paths?.receiveBufferBytes)
    this.#portChecks = new TokenBucket(PORT_CHECKS_PER_SECOND, PORT_CHECK_BURST, now)
    this.#queueingTargetMs = Math.min(UPLINK_QUEUEING_LIMIT_MS, UPLINK_QUEUEING_SHARE * probeTimeoutMs)
    this.#directWindow = new SharedWindow(this.#queueingTargetMs)
  }

  /** The window of the current path to that peer. */
  windowFor(name: string): SharedWindow<Connection> {
    const relay = this.routes.relayOf(name)
    if (relay === undefined) return this.#directWindow
    return this.#relayWindows.getOrInsertComputed(relay, () => new SharedWindow(this.#queueingTargetMs, RELAYED_SIZES))
  }

  onWakeUp(lateMs: number, now: Instant): void {
    this.#directWindow.onWakeUp(lateMs, now)
  }

  /**
   * Sends from a connected socket, which learns if the port is closed. Returns what identifies that refusal, or
   * undefined if it sent nothing, as on a broken link, where a firewall may refuse too.
   */
  checkPort(peer: Claim, segment: Segment | undefined, id: Sequence | undefined, now: Instant): Sequence | undefined {
    const { settings, sequences, writer, members } = this.context
    const entry = members.get(peer.name)
    const isBroken = this.routes.isBroken(peer.name) || (entry !== undefined && isIndirect(entry))
    if (!settings.rules.refusals || isBroken || !this.#portChecks.take(now)) return undefined
    id ??= sequences.next()
    const message = { kind: 'stream', targetInstance: peer.instance, segment, ack: undefined } as const
    writer.sendConnected(peer.address, message, id, [])
    return id
  }

  onPeerGone(name: string): void {
    this.stalls.onLeave(name)
    this.#relayWindows.delete(name)
  }
}
