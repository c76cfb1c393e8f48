import { counter, gauge, type StatRule } from '../../../cluster/client/metrics.ts'

/** The reliable streams that carry direct messages, topics and presence. */
export interface StreamStats {
  /** Bytes that peers have not acknowledged yet. */
  readonly queuedBytes: number
  /** Memory held for messages that have arrived in part or out of order. */
  readonly reassemblyBytes: number
  /** Datagrams that were sent again. */
  readonly retransmissions: number
  /** Streams that were abandoned because the receiver no longer followed them. */
  readonly resets: number
  /** Peers that this member reaches only through a relay. */
  readonly relayedPeers: number
  /** Listed peers whose messages have been stuck for seven seconds or more, on every path. */
  readonly unreachablePeers: number
  /** Datagrams that this member has passed on as a relay. */
  readonly forwarded: number
}

export const STREAM_METRICS: readonly StatRule[] = [
  gauge('streams.queuedBytes', 'stream_queued_bytes', 'bytes on streams that peers have not acknowledged'),
  gauge(
    'streams.reassemblyBytes',
    'stream_reassembly_bytes',
    'memory held for messages that have arrived in part or out of order',
  ),
  counter('streams.retransmissions', 'stream_retransmissions', 'stream datagrams that were sent again'),
  counter('streams.resets', 'stream_resets', 'streams abandoned because the receiver no longer followed them'),
  gauge('streams.relayedPeers', 'stream_relayed_peers', 'peers that are reached only through a relay'),
  gauge('streams.unreachablePeers', 'stream_unreachable_peers', 'listed peers whose messages are stuck on every path'),
  counter('streams.forwarded', 'stream_forwarded', 'datagrams that were passed on as a relay'),
]
