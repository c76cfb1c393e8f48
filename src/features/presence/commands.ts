/** What crosses the port between the presence client and its layer. */
import type { WireRecord } from './frames.ts'

export type PresenceCommand =
  /** They take effect together. Without a record, the key is deleted. */
  | { readonly type: 'write'; readonly writes: readonly (readonly [key: string, record: WireRecord | undefined])[] }
  /** Requests a snapshot from that peer. */
  | { readonly type: 'fetch'; readonly name: string }
  /** Asks that peer for an empty snapshot if it has never written. */
  | { readonly type: 'sync'; readonly name: string }

export type PresenceEvent =
  /** A frame from that peer. */
  | { readonly name: string; readonly payload: Uint8Array }
  /** That peer has acknowledged a sync request. */
  | { readonly name: string; readonly payload: undefined }
