import type { StallCause } from './stall.ts'

/** What the layer tells its client. */
export type StreamsEvent =
  /** The direct path to that peer has stayed broken. */
  | { readonly type: 'relayed'; readonly name: string; readonly relay: string }
  /** Nothing has reached that peer on any path for `NO_PATH_MS`. */
  | { readonly type: 'no-path'; readonly name: string; readonly cause: StallCause }
  /** Datagrams as large as the option `mtu` allows do not reach that peer, but small ones do. */
  | { readonly type: 'narrow'; readonly name: string; readonly mtu: number }
