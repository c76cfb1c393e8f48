import { counter, gauge, type StatRule } from '../../client/metrics.ts'

/** The reliable streams that carry direct messages and topics. */
export interface StreamStats {
  /** Bytes that peers have not acknowledged yet. */
  readonly queuedBytes: number
  /** Memory held for messages that have arrived in part or out of order. */
  readonly reassemblyBytes: number
  /** Datagrams that were sent again. */
  readonly retransmissions: number
  /** Streams that were abandoned because the receiver no longer followed them. */
  readonly resets: number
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
]
