/** What the lease layer and its client exchange across the port. */
import type { LeaseVerdict } from './codec.ts'
import type { LeaseSettings } from './settings.ts'

export type LeaseCommand =
  /** A reading of the service's monotonic clock. */
  | { readonly type: 'clock'; readonly now: number }
  | { readonly type: 'open'; readonly settings: LeaseSettings; readonly hasStore: boolean }
  | {
      readonly type: 'campaign'
      readonly lease: string
      readonly candidacy: number
      readonly memory: SharedArrayBuffer
    }
  | { readonly type: 'release'; readonly lease: string; readonly candidacy: number }
  /** The service has seen that term expire, so it must not be renewed. */
  | { readonly type: 'expire'; readonly lease: string; readonly token: number }
  /** Answers `load` or `save` with the token in the store; undefined if the call failed. */
  | { readonly type: 'stored'; readonly lease: string; readonly token: number | undefined }

/** Why a voter cannot be counted on. */
export type Obstacle =
  | Exclude<LeaseVerdict, 'granted' | 'taken' | 'stale' | 'starting'>
  | 'silent'
  | 'absent'
  | 'outdated'

export type Obstacles = readonly (readonly [voter: string, obstacle: Obstacle])[]

export type LeaseNotice =
  | { readonly type: 'opened' | 'load' }
  | { readonly type: 'gain' | 'loss' | 'save'; readonly token: number }
  | { readonly type: 'released'; readonly candidacy: number }
  | { readonly type: 'mismatch'; readonly member: string }
  | { readonly type: 'no-majority'; readonly obstacles: Obstacles }

export type LeaseEvent = LeaseNotice & { readonly lease: string }
