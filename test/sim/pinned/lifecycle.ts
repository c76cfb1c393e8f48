/** Pinned runs for the branches of a join, a leave and a heal, with ordinary members. */
import type { PlayOptions, Scenario } from '../../../sim/index.ts'
import { ordinaryOptions, podName, podNames } from '../../ordinary.ts'
import type { Case } from './cases.ts'

const pods = (from: number, to: number) => podNames(to).slice(from)
const each = (atMs: number, action: string, hosts: string[], more = {}) =>
  hosts.map((host) => ({ atMs, do: action, host, ...more }))
const split = (atMs: number, ...groups: string[][]) => ({ atMs, do: 'partition', groups })
const heal = (atMs: number) => ({ atMs, do: 'heal' })
const separate = (atMs: number, from: string[], to: string[]) => [
  { atMs, do: 'cut', from, to },
  { atMs, do: 'cut', from: to, to: from },
]

/** These members have the largest metadata, and the others none. */
const unequal = (large: string[]): PlayOptions<unknown> => ({
  options: (name) => ({ ...ordinaryOptions(name), metadata: large.includes(name) ? 'x'.repeat(509) : undefined }),
})

/** Further options of the first members, in their order. */
const varied = (...given: object[]): PlayOptions<unknown> => ({
  options: (name) => ({ ...ordinaryOptions(name), ...given[podNames(given.length).indexOf(name)] }),
})

/** A call leaves with that timeout. */
const LEAVING: PlayOptions<unknown> = {
  options: ordinaryOptions,
  service: ({ cluster }) => cluster,
  call: (cluster, timeoutMs) => cluster.leave({ timeoutMs }),
}

const BALANCER = '198.51.100.1'

function pinned(
  name: string,
  members: number,
  steps: object[],
  { options = { options: ordinaryOptions }, ...rest } = {},
): Case {
  const scenario = { seed: 40, members, names: podNames(members), warm: true, steps: steps.flat(), ...rest } as Scenario
  return { name, scenario, options }
}

export const LIFECYCLE_CASES: readonly Case[] = [
  pinned('forty', 40, [
    each(213, 'add', pods(40, 43)),
    each(215, 'leave', pods(7, 8)),
    each(917, 'leave', pods(10, 40)),
  ]),
  pinned('join-beside-broken-links', 5, [
    each(213, 'add', pods(5, 8)),
    separate(213, pods(5, 6), [podName(4), podName(6)]),
    heal(2917),
  ]),
  pinned('join-beside-dead-peers', 12, [each(213, 'vanish', pods(2, 12)), each(250, 'add', pods(12, 13))]),
  pinned('join-without-credit', 7, [each(213, 'vanish', pods(1, 6)), each(250, 'add', pods(7, 8))], {
    options: unequal(pods(7, 8)),
  }),
  pinned('join-after-restarts', 6, [
    each(213, 'restart', pods(3, 6)),
    each(4217, 'restart', pods(3, 6), { newAddress: true }),
  ]),
  pinned('join-and-leave-under-loss', 6, [each(2213, 'add', pods(6, 8)), each(4917, 'leave', pods(3, 6))], {
    network: { loss: 0.2 },
  }),
  pinned(
    'join-and-leave-far-away',
    5,
    [each(213, 'add', pods(5, 7)), separate(2917, pods(3, 4), pods(4, 5)), each(2917, 'leave', pods(3, 4)), heal(7917)],
    { settings: { profile: 'wan' }, network: { latencyMs: [60, 120] } },
  ),
  pinned('join-first', 3, [], {
    warm: false,
    options: varied({ seeds: [] }, { seeds: pods(1, 2) }, { seeds: pods(0, 2) }),
  }),
  pinned('join-before-its-seed', 2, [split(0, pods(0, 1)), heal(1917)], {
    warm: false,
    options: { ...varied({ seeds: [] }), service: ({ cluster }) => void cluster.start({ joinTimeoutMs: 700 }) },
  }),
  pinned(
    'join-through-a-balancer',
    2,
    [
      { atMs: 0, do: 'forward', address: BALANCER, hosts: pods(0, 1) },
      each(213, 'add', pods(2, 3)),
      each(290, 'pause', pods(0, 1), { forMs: 400 }),
    ],
    { network: { latencyMs: 20 }, options: varied({}, {}, { seeds: [BALANCER] }) },
  ),
  pinned('join-as-observer', 2, [each(213, 'add', pods(2, 3)), each(917, 'leave', pods(2, 3))], {
    options: varied({}, {}, { observe: true }),
  }),
  pinned(
    'leave-unheard',
    5,
    [
      split(213, pods(3, 4), pods(4, 5)),
      each(217, 'leave', pods(3, 4)),
      each(217, 'call', pods(4, 5), { with: 30_000 }),
      each(217, 'call', pods(2, 3), { with: 30_000 }),
      heal(7917),
    ],
    { options: LEAVING },
  ),
  pinned(
    'leave-at-the-limits',
    4,
    [
      split(213, pods(3, 4)),
      each(217, 'call', pods(3, 4), { with: 60_000 }),
      each(217, 'call', pods(2, 3), { with: 0 }),
      heal(30_917),
    ],
    { options: LEAVING },
  ),
  pinned('leave-without-cpu', 5, [
    each(213, 'busy', pods(0, 5), { forMs: 9000, lateMs: 20, datagramMs: 5 }),
    each(7213, 'vanish', pods(3, 4)),
    each(7217, 'leave', pods(4, 5)),
  ]),
  // With pod names, every introduction is long enough to pay for the ack.
  pinned('heal-with-an-owed-claim', 4, [split(213, ['m2', 'm3']), heal(9917)], {
    names: undefined,
    options: unequal(['m2', 'm3']),
  }),
  pinned('heal-unequal', 6, [split(213, pods(3, 6)), each(8111, 'add', pods(6, 7)), heal(9917)], {
    options: unequal(pods(3, 6)),
  }),
  pinned('heal-beside-a-broken-link', 6, [
    split(213, pods(3, 6)),
    heal(9917),
    separate(9917, pods(2, 3), pods(4, 5)),
    heal(13_111),
  ]),
  pinned('heal-with-dead-peers', 10, [split(213, pods(2, 10)), each(217, 'vanish', pods(4, 10)), heal(13_917)]),
  pinned('heal-after-isolation', 8, [split(213, pods(7, 8)), heal(5917), split(9111, pods(6, 7)), heal(16_333)]),
]
