/** How the members of a run are configured, and the network between them. */
import type { Profile } from '../../src/index.ts'
import { ordinaryMetadata, podName } from '../ordinary.ts'

/** Each `setMetadata()` raises the revision. */
export interface Metadata {
  readonly revision: number
}

export interface SetUp {
  readonly profile: Profile
  /** The profile's value in tuning.md. */
  readonly probeIntervalMs: number
  /** The profile's value in tuning.md. */
  readonly requestTimeoutMs: number
  /** The range of the latency, one way. */
  readonly latencyMs: readonly [number, number]
  /** How long the cluster has run before the operation, at least. */
  readonly ageMs: number
  readonly thread?: boolean
  /** Without it, each process has a new default name. */
  readonly nameOf: ((index: number) => string) | undefined
  readonly metadataOf: (index: number, revision: number) => Metadata
}

/** For its first ten seconds, a member repairs its list more eagerly. */
const SETTLED_MS = 10_000

const LAN: SetUp = {
  profile: 'lan',
  probeIntervalMs: 1000,
  requestTimeoutMs: 250,
  latencyMs: [0.2, 1],
  ageMs: SETTLED_MS,
  nameOf: podName,
  metadataOf: (index, revision) => ({ ...ordinaryMetadata(podName(index)), revision }),
}

/** These runs cover the first ten seconds, and cost a third less. */
const YOUNG: SetUp = { ...LAN, ageMs: 600 }

export const SET_UPS = {
  lan: LAN,
  young: YOUNG,
  wan: { ...LAN, profile: 'wan', probeIntervalMs: 5000, requestTimeoutMs: 1000, latencyMs: [60, 90] },
  fast: { ...YOUNG, profile: 'fast', probeIntervalMs: 150, requestTimeoutMs: 100 },
  thread: { ...YOUNG, thread: true },
  'default-names': { ...YOUNG, nameOf: undefined },
  // 96 and 512 bytes.
  largest: {
    ...YOUNG,
    nameOf: (index) => podName(index).padStart(96, 'x'),
    metadataOf: (index, revision) => ({ revision, padding: podName(index).padEnd(490, 'x') }),
  },
} as const satisfies Record<string, SetUp>

export type SetUpName = keyof typeof SET_UPS
