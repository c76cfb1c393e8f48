/** The rows of the scoreboard. */
import type { Change, Reply, Situation } from './situation.ts'

const work = (workMs: number): Reply => ({ workMs })
const OK = work(10)

const USUAL: Situation = {
  backends: 4,
  callers: 1,
  perSecond: 60,
  seconds: 40,
  reply: () => OK,
  timeoutMs: 2000,
  fromSecond: 0,
}
const HEALTHY: Situation = { ...USUAL, shows: 'off' }
/** Its backends queue without a bound. */
const QUEUEING: Situation = { ...USUAL, queue: Infinity, reply: () => work(20) }

const OUTAGE: Situation = {
  ...QUEUEING,
  backends: 6,
  callers: 3,
  perSecond: 120,
  seconds: 57,
  fromSecond: 37,
  reply: ({ second }) => (second > 2 && second < 37 ? 'error' : work(25)),
}
const FLAKY: Situation = {
  ...USUAL,
  seconds: 90,
  reply: ({ backend, chance }) => (backend === 0 && chance(1 / 3) ? 'error' : OK),
}
const HUNG: Situation = { ...USUAL, seconds: 60, reply: ({ backend }) => (backend === 0 ? 'hang' : OK) }
const ROLLOUT: Situation = {
  ...USUAL,
  backends: 6,
  callers: 10,
  perSecond: 120,
  seconds: 28,
  retry: true,
  changes: range(6).flatMap((backend): Change[] => [
    { type: 'add', second: 2 + 4 * backend },
    { type: 'crash', second: 3.5 + 4 * backend, backend },
  ]),
}

export const SITUATIONS: Readonly<Record<string, Situation>> = {
  'healthy: equal weights, 70% load': { ...QUEUEING, callers: 3, perSecond: 140, shows: 'off' },
  'healthy: weights 1, 9, 30, 60': { ...HEALTHY, weights: [1, 9, 30, 60] },
  'healthy: weights change each second': {
    ...HEALTHY,
    backends: 8,
    perSecond: 4,
    seconds: 60,
    weights: range(8).map(() => 100),
    changes: range(60)
      .slice(1)
      .flatMap((second) =>
        range(8).map((backend): Change => ({
          type: 'weigh',
          second: second + backend / 9,
          backend,
          weight: 99 + ((second + backend) % 3),
        })),
      ),
  },
  'healthy: zones of 3 to 30 ms, long tail': {
    ...HEALTHY,
    backends: 6,
    callers: 5,
    reply: ({ backend, chance }) => work([3, 10, 30][backend % 3] + (chance(0.03) ? 400 : 0)),
  },
  'healthy: 5 ms and 300 ms requests mixed': {
    ...HEALTHY,
    callers: 10,
    reply: ({ chance }) => work(chance(0.3) ? 300 : 5),
  },
  'after a shared outage': OUTAGE,
  'after a shared outage, keys': { ...OUTAGE, hasKeys: true },
  '1% of requests time out anywhere': {
    ...QUEUEING,
    perSecond: 200,
    seconds: 30,
    bad: { share: 0.01, reply: 'hang' },
    reply: () => work(12),
  },
  'one fails a third': FLAKY,
  'one fails a third, keys': { ...FLAKY, hasKeys: true },
  'one fails a fifth, and is needed': {
    ...QUEUEING,
    callers: 2,
    perSecond: 85,
    seconds: 90,
    reply: ({ backend, chance }) => (backend === 0 && chance(0.2) ? 'error' : work(40)),
  },
  'one fails a fifth, and is needed, long calls, retry': {
    ...QUEUEING,
    backends: 3,
    workers: 4,
    perSecond: 18,
    seconds: 900,
    retry: true,
    reply: ({ backend, second, chance }) => ({ workMs: 500, fails: backend === 0 && second > 20 && chance(0.2) }),
  },
  'one fails a third, long tail near the timeout': {
    ...FLAKY,
    reply: ({ backend, chance }) => (backend === 0 && chance(1 / 3) ? 'error' : { waitMs: chance(0.05) ? 1300 : 300 }),
  },
  'one fails a third, calls of 20 to 60% of the timeout': {
    ...FLAKY,
    perSecond: 20,
    reply: ({ backend, chance }) => ({ workMs: 800, fails: backend === 0 && chance(1 / 3) }),
  },
  'one hangs, callers abort at 1 s, keys': { ...HUNG, timeoutMs: 10_000, abortAfterMs: 1000, hasKeys: true },
  'one hangs, a call every 10 s': { ...HUNG, perSecond: 0.1, seconds: 1200 },
  'one is 50 times as slow, 20 callers': {
    ...USUAL,
    backends: 5,
    callers: 20,
    perSecond: 100,
    fromSecond: 10,
    shows: 'gets',
    reply: ({ backend }) => (backend === 0 ? work(500) : OK),
  },
  'the caller loses gossip for 30 s, keepFailedMs': {
    ...QUEUEING,
    backends: 6,
    perSecond: 120,
    keepsFailed: true,
    changes: [
      { type: 'block-gossip', second: 3 },
      { type: 'heal', second: 33 },
    ],
  },
  'all connections are reset once, retry': {
    ...USUAL,
    retry: true,
    reply: ({ second, clientSecond }) => (clientSecond < 5 && second > 5 ? 'error' : OK),
  },
  'the only backend resets 2%, retry': {
    ...USUAL,
    backends: 1,
    retry: true,
    reply: ({ chance }) => (chance(0.02) ? 'error' : OK),
  },
  'one hangs': HUNG,
  'three of four refuse, 10% bad requests': {
    ...USUAL,
    seconds: 60,
    bad: { share: 0.1, reply: 'error' },
    reply: ({ backend }) => (backend < 3 ? 'error' : OK),
  },
  '20% bad requests, keys, retry': {
    ...QUEUEING,
    perSecond: 150,
    seconds: 30,
    bad: { share: 0.2, reply: 'error' },
    hasKeys: true,
    retry: true,
  },
  'rollout by kills, retry': ROLLOUT,
  'rollout by kills, retry, keepFailedMs': { ...ROLLOUT, keepsFailed: true },
  'a new backend is cold for 10 s': {
    ...QUEUEING,
    callers: 10,
    perSecond: 200,
    seconds: 25,
    changes: [{ type: 'add', second: 3 }],
    reply: ({ backend, second }) => (backend === 4 && second < 13 ? work(100) : OK),
  },
  'overload: 110%, backends shed': { ...QUEUEING, callers: 2, queue: 5, perSecond: 220, seconds: 25 },
  'overload: the slow backend is needed': {
    ...USUAL,
    backends: 3,
    callers: 5,
    queue: 2,
    perSecond: 120,
    reply: ({ backend }) => (backend === 0 ? { waitMs: 800 } : work(14)),
  },
}

function range(length: number): number[] {
  return [...Array(length).keys()]
}
