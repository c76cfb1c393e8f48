/** The partial and shared faults, and the figure by which each is judged. Times count from the start of the fault. */

export const BACKEND_COUNT = 5

export interface Request {
  readonly atMs: number
  /** From 0 to 1, and the same through every router. */
  readonly chance: number
}

export interface Outcome extends Request {
  /** The backend that got it first, if any did. */
  readonly backend: number | undefined
  readonly isLost: boolean
}

export type Reply = { readonly status: number; readonly afterMs: number } | 'hang'

export interface PartialFault {
  readonly title: string
  readonly seconds: number
  readonly perSecond: number
  readonly reply: (backend: number, request: Request) => Reply
  /** Clients abort a request after so long. */
  readonly giveUpMs?: number
  /** The caller's UDP is dropped, and its pool has `keepFailedMs`. */
  readonly blocksGossip?: boolean
  /** Default: all requests. */
  readonly isScored?: (request: Request) => boolean
  /** In percent. Default: {@link lost}. */
  readonly figure?: (outcomes: readonly Outcome[]) => number
  /** The pool's highest allowed figure. A fault without one runs only on request. */
  readonly limit?: number
}

export const OK: Reply = { status: 200, afterMs: 10 }
const SLOW: Reply = { status: 200, afterMs: 500 }
const ERROR: Reply = { status: 500, afterMs: 10 }

const VICTIM = 0
const OUTAGE_MS = 35_000
const USUAL = { seconds: 40, perSecond: 20 }
/** A backend is out of use while so many requests in a row go to others. */
const UNUSED_REQUESTS = 15

export const PARTIAL_FAULTS: Readonly<Record<string, PartialFault>> = {
  outage: {
    ...USUAL,
    title: 'All fail for 35 s and recover: largest share in the next 25 s',
    seconds: 60,
    reply: (_, { atMs }) => (atMs < OUTAGE_MS ? ERROR : OK),
    isScored: ({ atMs }) => atMs >= OUTAGE_MS,
    figure: (outcomes) => Math.max(...eachBackend((backend) => shareOf(backend, outcomes))),
    limit: 25,
  },
  flaky: {
    ...USUAL,
    title: 'One fails a third of its requests: lost',
    reply: (backend, { chance }) => (backend === VICTIM && chance < 1 / 3 ? ERROR : OK),
    limit: 2,
  },
  slow: {
    ...USUAL,
    title: 'One takes 500 ms: its share',
    // With more, its open requests alone would turn a balancer away.
    perSecond: 5,
    reply: (backend) => (backend === VICTIM ? SLOW : OK),
    figure: (outcomes) => shareOf(VICTIM, outcomes),
    limit: 6,
  },
  hung: {
    ...USUAL,
    title: 'One hangs, and clients give up after 1 s: lost',
    giveUpMs: 1000,
    reply: (backend) => (backend === VICTIM ? 'hang' : OK),
    limit: 2,
  },
  udp: { ...USUAL, title: 'UDP is blocked, with `keepFailedMs`: lost', blocksGossip: true, reply: () => OK, limit: 0 },
  // In these two all backends are slow and so busy, or one hung request would keep a backend out of use.
  none: { ...USUAL, title: 'No fault: time that a backend is out of use', reply: () => SLOW, figure: outOfUse },
  tail: {
    ...USUAL,
    title: '1 request in 100 hangs anywhere: time that a backend is out of use',
    reply: (_, { chance }) => (chance < 0.01 ? 'hang' : SLOW),
    isScored: ({ chance }) => chance >= 0.01,
    figure: outOfUse,
  },
}

/** In percent. */
export interface Score {
  readonly figure: number
  readonly lost: number
}

export function scoreOf({ isScored = () => true, figure = lost }: PartialFault, outcomes: readonly Outcome[]): Score {
  const scored = outcomes.filter(isScored)
  return { figure: figure(scored), lost: lost(scored) }
}

function lost(outcomes: readonly Outcome[]): number {
  return (100 * outcomes.filter(({ isLost }) => isLost).length) / outcomes.length
}

/** Among the requests that reached a backend, so that a router gains nothing by rejecting some itself. */
function shareOf(backend: number, outcomes: readonly Outcome[]): number {
  const backends = outcomes.flatMap((outcome) => outcome.backend ?? [])
  return (100 * backends.filter((one) => one === backend).length) / backends.length
}

function outOfUse(outcomes: readonly Outcome[]): number {
  const gaps = eachBackend((backend) => {
    const uses = outcomes.flatMap((outcome, index) => (outcome.backend === backend ? [index] : []))
    return [...uses, outcomes.length].map((index, nth) => index - (uses[nth - 1] ?? -1) - 1)
  })
  const unused = gaps.flat().reduce((sum, gap) => sum + (gap >= UNUSED_REQUESTS ? gap : 0), 0)
  return (100 * unused) / (BACKEND_COUNT * outcomes.length)
}

function eachBackend<Value>(valueOf: (backend: number) => Value): Value[] {
  return Array.from({ length: BACKEND_COUNT }, (_, backend) => valueOf(backend))
}
