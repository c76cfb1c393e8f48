/** What a row of the scoreboard consists of. Backends are numbered from 0, and seconds count from the start of the load. */

/** One try, as it reaches a backend. */
export interface Try {
  readonly backend: number
  readonly second: number
  /** When the pool opened the client that it came through. */
  readonly clientSecond: number
  readonly chance: (probability: number) => boolean
}

/** Work takes from half to one and a half times `workMs`, and needs the backend's worker. A wait needs none. */
export type Reply =
  | 'error'
  | 'hang'
  | { readonly workMs: number; readonly fails?: boolean }
  | { readonly waitMs: number }

export type Change = { readonly second: number } & (
  | { readonly type: 'add' | 'block-gossip' | 'heal' }
  | { readonly type: 'crash'; readonly backend: number }
  | { readonly type: 'weigh'; readonly backend: number; readonly weight: number }
)

export interface Situation {
  readonly backends: number
  /** Each has a pool of its own. */
  readonly callers: number
  /** Of all callers together. */
  readonly perSecond: number
  readonly seconds: number
  readonly reply: (attempt: Try) => Reply
  /** A backend refuses a call if so many wait for a worker. Default: any number of workers. */
  readonly queue?: number
  /** Of each backend that has a queue. Default: 1. */
  readonly workers?: number
  /** The share of the requests that no backend can serve, and what they get. They are not scored. */
  readonly bad?: { readonly share: number; readonly reply: Reply }
  readonly changes?: readonly Change[]

  readonly timeoutMs: number
  /** The first weight of each backend. Default: the pool has no `weight`. */
  readonly weights?: readonly number[]
  readonly keepsFailed?: boolean
  readonly hasKeys?: boolean
  readonly retry?: boolean
  readonly abortAfterMs?: number

  /** Earlier calls are not scored. */
  readonly fromSecond: number
  /** Also shows how far the calls are off the weights, or the share that backend 0 gets. */
  readonly shows?: 'off' | 'gets'
}
