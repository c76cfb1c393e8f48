/** Which faults a scenario repeats, on whom, and what else is wrong meanwhile. */
import type { Dice } from '../dice.ts'

const FAULTS = ['crash', 'restart', 'pause', 'partition', 'cut', 'partial-partition'] as const
/** Repeated by weight. */
const DEGRADATIONS = ['member', 'member', 'link', 'none', 'none'] as const
/** The shares of pairs whose second fault hits a peer, and of partial partitions that block only one direction. */
const ON_PEER = 0.7
const ONE_WAY = 0.5

export type RepeatedFault = (typeof FAULTS)[number]
export type Degradation = (typeof DEGRADATIONS)[number]

export interface Pattern {
  /** A fault recurs on one member, or visits each in turn, and so whichever has a role. */
  readonly route: 'recurring' | 'visiting'
  readonly first: RepeatedFault
  /** Whether `second` follows each time, before the first can be detected. */
  readonly isPair: boolean
  readonly second: RepeatedFault
  readonly isSecondOnPeer: boolean
  /** For a partial partition. A cut is always one-way. */
  readonly isOneWay: boolean
  readonly isOutwards: boolean
  /** What is down for all that time. */
  readonly degradation: Degradation
}

/** A peer loses its memory just when it is needed to take over. */
const PEER_RESTARTS = { isPair: true, second: 'restart', isSecondOnPeer: true } as const

/**
 * There are hundreds of patterns, and a default search plays 22: one for each row. A row fixes what no search should miss, and the
 * rest is random. Few visits are single outages, since long scenarios and deployments have those already.
 */
const ROWS: readonly Partial<Pattern>[] = [
  { route: 'recurring', first: 'crash', degradation: 'member' },
  { route: 'visiting', first: 'crash', ...PEER_RESTARTS, degradation: 'none' },
  { route: 'visiting', first: 'partial-partition', isOneWay: false, degradation: 'member' },
  { route: 'recurring', first: 'partition', degradation: 'member' },
  { route: 'visiting', first: 'cut', isOutwards: false },
  { route: 'recurring', first: 'pause' },
  { route: 'visiting', ...PEER_RESTARTS },
  { route: 'visiting', first: 'partial-partition', isOneWay: true, isOutwards: false },
  { route: 'recurring', first: 'restart', degradation: 'member' },
  { route: 'recurring', isPair: true },
  { route: 'visiting', degradation: 'link' },
  { route: 'recurring', first: 'cut' },
  { route: 'visiting', first: 'crash', ...PEER_RESTARTS },
  { route: 'visiting', first: 'partial-partition', isOneWay: false, degradation: 'none' },
  { route: 'recurring', first: 'partition' },
  { route: 'visiting', first: 'cut', isOutwards: true },
  { route: 'recurring', first: 'crash' },
  { route: 'visiting', isPair: true },
  { route: 'visiting', first: 'partial-partition', isOneWay: true, isOutwards: true },
  { route: 'recurring', first: 'partial-partition' },
  { first: 'crash', ...PEER_RESTARTS },
  {},
]

/** Consecutive values of `turn` take the rows in turn. */
export function drawPattern(dice: Dice, turn: number): Pattern {
  return {
    route: dice.one(['recurring', 'visiting']),
    first: dice.one(FAULTS),
    isPair: false,
    second: dice.one(FAULTS),
    isSecondOnPeer: dice.chance(ON_PEER),
    isOneWay: dice.chance(ONE_WAY),
    isOutwards: dice.chance(0.5),
    degradation: dice.one(DEGRADATIONS),
    ...ROWS.at(turn % ROWS.length),
  }
}
