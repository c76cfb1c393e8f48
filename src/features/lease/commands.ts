/** What the lease layer and its client exchange across the port. */
import type { HolderReport, LeaseVerdict } from './codec.ts'
import type { LeaseSettings } from './settings.ts'

export type LeaseCommand =
  /** A reading of the service's monotonic clock. */
  | { readonly type: 'clock'; readonly now: number }
  | {
      readonly type: 'open'
      readonly settings: LeaseSettings
      readonly hasStore: boolean
      /** For the term that `holder` names. */
      readonly memory: SharedArrayBuffer
    }
  | {
      readonly type: 'campaign'
      readonly lease: string
      readonly candidacy: number
      /** Undefined for a member that only watches. */
      readonly memory: SharedArrayBuffer | undefined
    }
  /** `retire`: begin no further term, and keep the current one until `release` or the end of the leave. */
  | { readonly type: 'release' | 'retire'; readonly lease: string; readonly candidacy: number }
  /** Whether the service has a use for the lease. A candidacy begins without one. */
  | { readonly type: 'job'; readonly lease: string; readonly hasJob: boolean }
  /** The service has seen that term expire, so it must not be renewed. */
  | { readonly type: 'expire'; readonly lease: string; readonly token: number }
  /** That term's job has failed, or it has none. The term ends, and this member begins none for `leaseMs`. */
  | { readonly type: 'resign'; readonly lease: string; readonly token: number; readonly keepsVotes: boolean }
  /** Answers `load` or `save` with the token in the store; undefined if the call failed. */
  | { readonly type: 'stored'; readonly lease: string; readonly token: number | undefined }

/** Why a voter cannot be counted on. */
export type Obstacle = Exclude<LeaseVerdict, 'granted' | 'taken' | 'stale' | 'starting'> | 'silent' | 'absent'

export type Obstacles = readonly (readonly [voter: string, obstacle: Obstacle])[]

export type Holder = Pick<HolderReport, 'name' | 'token'>

export type LeaseNotice =
  | { readonly type: 'opened' | 'load' | 'voting' }
  /** The leave has run out of time while the term's job was running. */
  | { readonly type: 'cut-short' }
  /** A term has ended early, by the wall clock alone. */
  | { readonly type: 'clock-jump'; readonly byMs: number }
  | { readonly type: 'holder'; readonly holder: Holder | undefined }
  | { readonly type: 'gain' | 'loss' | 'save'; readonly token: number }
  /** That term has no job, and another member waits with one. */
  | { readonly type: 'wanted'; readonly token: number }
  | { readonly type: 'released'; readonly candidacy: number }
  | { readonly type: 'mismatch'; readonly member: string }
  /** A voter has never taken part, although the others grant the lease. */
  | { readonly type: 'missing-voter'; readonly voter: string; readonly obstacle: Obstacle }
  | { readonly type: 'no-majority'; readonly obstacles: Obstacles }

export type LeaseEvent = LeaseNotice & { readonly lease: string }
