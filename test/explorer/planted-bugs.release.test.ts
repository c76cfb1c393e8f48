/** The oracle is worth what it catches. Each bug here makes the members break one of its rules. */
import { describe, expect, it } from 'vitest'
import type { FaultName } from './faults.ts'
import { type Library, loadLibrary } from './library.ts'
import type { OperationName } from './operations.ts'
import { type Rule, RULES } from './oracle.ts'
import { explore, type Injection, play } from './runner.ts'

interface Bug {
  readonly operation: OperationName
  readonly size?: number
  readonly fault?: FaultName
  /** For each member, on top of the explorer's. */
  readonly options?: object
  readonly patch?: (cluster, host: string) => void
}

function wrap(target, method: string, wrapper: (original, ...given) => unknown): void {
  const original = target[method].bind(target)
  target[method] = (...given) => wrapper(original, ...given)
}

/** Changes what the handlers of one type of event are called with. */
function onEvent(type: string, pass: (handler, ...given) => void): (emitter) => void {
  return (cluster) =>
    wrap(cluster, 'on', (on, name, handler) =>
      on(name, name === type ? (...given) => pass(handler, ...given) : handler),
    )
}

const never = () => new Promise(() => {})

const BUGS: Record<Rule, Bug> = {
  'events come in order': {
    operation: 'join',
    patch: onEvent('join', (handler, member) => [handler(member), handler(member)]),
  },
  'the list equals the events': { operation: 'join', patch: (cluster) => (cluster.peers = () => []) },
  'no event follows leave()': {
    operation: 'metadata',
    fault: 'leave-to',
    patch: (cluster) => (cluster.leave = async () => {}),
  },
  'an address has one listed peer': {
    operation: 'join',
    patch: (cluster) => wrap(cluster, 'peers', (peers) => peers().map((peer) => ({ ...peer, address: '10.0.0.1:1' }))),
  },
  'a peer never goes back to an earlier state': {
    operation: 'metadata',
    patch: (cluster) => wrap(cluster, 'setMetadata', (set, metadata) => set({ revision: -metadata.revision })),
  },
  'the reason of a leave is true': {
    operation: 'vanish',
    patch: onEvent('leave', (handler, member) => handler(member, 'left')),
  },
  'brief faults remove nobody': { operation: 'metadata', fault: 'stall-to', options: { suspicionFactor: 1 } },
  'a graceful leave is reported as left': { operation: 'leave', patch: (cluster) => (cluster.leave = cluster.close) },
  'a single failure is detected within detectionMostMs': { operation: 'vanish', options: { suspicionFactor: 10 } },
  'lists agree within convergenceMs': { operation: 'join', options: { seeds: [] } },
  'a member with peers is joined': {
    operation: 'join',
    patch: (cluster) => Object.defineProperty(cluster, 'joined', { value: false }),
  },
  'a lease has at most one holder': {
    operation: 'release',
    patch: (cluster, host) =>
      wrap(cluster, 'lease', (lease, _, options) => lease(host, { ...options, voters: [cluster.self.name] })),
  },
  'tokens rise': {
    operation: 'handover',
    patch: (cluster) =>
      wrap(cluster, 'lease', (create, ...given) => {
        const lease = create(...given)
        onEvent('gain', (handler) => handler({ token: 1 }))(lease)
        return lease
      }),
  },
  'a majority has a holder': {
    operation: 'handover',
    patch: (cluster, host) =>
      wrap(cluster, 'lease', (lease, name, options) => lease(name, { ...options, candidate: host === 'm0' })),
  },
  'a rotation drops no packet': {
    operation: 'rotate',
    patch: ({ keys }) => wrap(keys, 'add', (add, key) => [add(key), keys.use(key)]),
  },
  'calls succeed': { operation: 'metadata', patch: (cluster) => (cluster.setMetadata = () => new Promise(() => {})) },
  'leave() ends within a second': {
    operation: 'leave',
    fault: 'vanish-to',
    patch: (cluster) => wrap(cluster, 'leave', (leave) => leave({ timeoutMs: 2000 })),
  },
  'a drain ends within 8 s': {
    operation: 'drain',
    patch(cluster) {
      wrap(cluster, 'leave', (leave) => leave({ timeoutMs: 12_000 }))
      wrap(cluster, 'method', (method, name) => ({ ...method(name), handle: () => method(name).handle(never) }))
    },
  },
  'a drain finishes its handlers': {
    operation: 'drain',
    patch: (cluster) => wrap(cluster, 'leave', (leave) => leave({ timeoutMs: 20 })),
  },
  'a call before the flag gets its reply': {
    operation: 'drain',
    patch: (cluster) => wrap(cluster, 'leave', (leave) => leave({ timeoutMs: 0 })),
  },
  'the flag leaving is true and final': {
    operation: 'drain',
    patch: onEvent('leave', (handler, member, reason) => handler({ ...member, leaving: undefined }, reason)),
  },
  'a lost packet costs start() a retry': {
    operation: 'join',
    size: 2,
    fault: 'drop',
    options: { requestTimeoutMs: 2000 },
  },
  'nothing throws or closes a member': { operation: 'cold', options: { name: 'the-same' } },
}

function withBug({ options, patch }: Bug): Library {
  const { Simulation, bounds } = loadLibrary()
  const patched = new WeakSet()
  class Buggy extends Simulation {
    constructor(given) {
      super({ ...given, options: (host) => ({ ...given.options(host), ...options }) })
    }

    override cluster(host: string) {
      const cluster = super.cluster(host)
      if (!patched.has(cluster)) patch?.(cluster, host)
      patched.add(cluster)
      return cluster
    }
  }
  return { Simulation: Buggy as typeof Simulation, bounds }
}

it.each(Object.keys(RULES) as Rule[])('The oracle notices a violation of "%s"', async (rule) => {
  const { operation, size = 3, fault } = BUGS[rule]
  const situation = { setUp: 'young', operation, size, seed: 1 } as const
  const broken = new Set<Rule>()
  for await (const { violations } of explore(withBug(BUGS[rule]), situation, { faults: fault ? [[fault]] : [] })) {
    for (const violation of violations) broken.add(violation.rule)
    if (broken.has(rule)) break
  }
  expect(broken).toContain(rule)
})

describe('The limit of the first list', () => {
  const rule = 'a graceful leave is reported as left'
  const situation = { setUp: 'young', operation: 'join', size: 2, seed: 1 } as const
  // The packets of a join.
  const [HELLO, LIST, INTRODUCTION, VALIDATION] = [0, 3, 4, 6]
  const leave: Injection = { packet: LIST, fault: 'leave-from' }

  /** No leave tells anybody, so each run breaks the rule, and only the excuse decides. */
  async function isExcused(...plan: Injection[]): Promise<boolean> {
    const lines: string[] = []
    const { violations, missed } = await play(withBug(BUGS[rule]), situation, plan, {
      print: (line) => lines.push(line),
    })
    expect(missed).toEqual([])
    expect(lines).toContainEqual(expect.stringContaining('m1#1 emits leave for m0#0 (failed)'))
    return !violations.some((violation) => violation.rule === rule)
  }

  const stalls = ['stall-from', 'stall-to'] as const
  const delays = ['drop', 'slow', 'late', 'cut'] as const

  it.each([...stalls, ...delays])('excuses the fault %s at the introduction', async (fault) => {
    expect(await isExcused(leave, { packet: INTRODUCTION, fault })).toBe(true)
  })

  it('excuses no leave during a join without a stall or a delay', async () => {
    for (let packet = LIST; packet <= VALIDATION; packet++) {
      expect(await isExcused({ packet, fault: packet % 2 === 1 ? 'leave-from' : 'leave-to' })).toBe(false)
    }
    expect(await isExcused(leave, { packet: INTRODUCTION, fault: 'duplicate' })).toBe(false)
  })

  it.each([...stalls, 'drop', 'slow', 'late'] as const)(
    'does not excuse the fault %s after the join',
    async (fault) => {
      expect(await isExcused(leave, { packet: INTRODUCTION + 3, fault })).toBe(false)
    },
  )

  it.each([
    ['drain', 'failed'],
    ['rollout', 'replaced'],
  ] as const)(
    'excuses a stalled seed that gives its list during a %s, and is reported as %s',
    async (operation, reason) => {
      const lines: string[] = []
      const plan: Injection[] = [
        { packet: 1, fault: 'move-to' },
        { packet: 2, fault: 'stall-from' },
      ]
      const draining = { setUp: 'lan', operation, size: 2, seed: 54_873_695 } as const
      const { violations } = await play(withBug({ operation }), draining, plan, { print: (line) => lines.push(line) })
      expect(lines).toContainEqual(expect.stringContaining(`(${reason})`))
      expect(violations).toEqual([])
    },
  )

  it('does not excuse a loss before the list was sent', async () => {
    // The loss adds a nack and a second hello.
    expect(await isExcused({ packet: HELLO, fault: 'drop' }, { ...leave, packet: LIST + 2 })).toBe(false)
  })

  it('does not excuse a leave after a join that survived its stall', async () => {
    const stall: Injection = { packet: INTRODUCTION, fault: 'stall-from' }
    const lines: string[] = []
    await play(withBug(BUGS[rule]), situation, [stall], { print: (line) => lines.push(line) })
    const afterJoin = lines.slice(lines.findIndex((line) => line.includes('m0#0 emits join')))
    const packet = Number(/(\d+): \w+ m0 > m1/.exec(afterJoin.join('\n'))![1])
    expect(await isExcused(stall, { packet, fault: 'leave-from' })).toBe(false)
  })
})
