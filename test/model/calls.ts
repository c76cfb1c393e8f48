/** Every public call, with what the manual says of its outcome. A name starts with the method that it is about. */
import { inspect, isDeepStrictEqual } from 'node:util'
import { type ErrorCode, prometheusText } from '../../src/index.ts'
import { never } from './failures.ts'
import { BYSTANDER, KEYS, PEER } from './peers.ts'
import type { Subject } from './subject.ts'

/** Whether the call fails with `ROLLCALL_STATE` if it is made now. Undefined if the manual allows both. */
type Refusal = (subject: Subject, signal?: AbortSignal) => boolean | undefined

export interface Call {
  readonly run: (subject: Subject, signal?: AbortSignal) => unknown
  /** Default: never. */
  readonly refused?: Refusal
  /** The other codes with which it may fail. */
  readonly fails?: readonly ErrorCode[]
  /** Those with which it may fail only after a fault, or without its peer. */
  readonly failsInTrouble?: readonly ErrorCode[]
  /** Those with which it may fail if `keys` is a function. */
  readonly failsWithKeySource?: readonly ErrorCode[]
  /** It rejects if the leave drops accepted messages. */
  readonly leaves?: true
  readonly takesSignal?: true
  /** It may stay open until its signal aborts or the cluster closes. */
  readonly waits?: true
  /** Once it is accepted, the end of the cluster does not make it fail. */
  readonly outlastsEnd?: true
  /** It ends the cluster, or a handle that other calls use. */
  readonly ends?: 'cluster' | 'handle'
  /** It moves so much data that the sample leaves it out. */
  readonly isLarge?: true
  /** The public methods and properties that it uses, if its name does not say. */
  readonly covers?: readonly string[]
}

const whenClosed: Refusal = ({ cluster }) => cluster.state === 'closed'
const whenLeaving: Refusal = ({ cluster }) => cluster.state === 'leaving' || cluster.state === 'closed'
const afterDrain: Refusal = (s) => (s.mayBeDraining ? (s.mustBeDraining ? false : undefined) : whenLeaving(s))
const whenObserving: Refusal = ({ observes }) => observes
const whenPoolClosed: Refusal = (s) => whenClosed(s) || s.called.has('pool.close')
const whenLeavingOrObserving: Refusal = (s) => s.observes || whenLeaving(s)
const unlessBound: Refusal = (s) =>
  s.observes || (s.cluster.state === 'starting' ? undefined : s.cluster.state === 'idle' || afterDrain(s))
const unlessBoundOrWhenDrained: Refusal = (s) => s.isDrained || unlessBound(s)
/** It waits for the start, unless a `keys` function has yet to return. */
const unlessStarted: Refusal = (s) =>
  s.cluster.state === 'starting' && !s.observes && !s.hasKeySource ? false : unlessBound(s)

const NO_REPLY: ErrorCode[] = ['ROLLCALL_TIMEOUT', 'ROLLCALL_NO_MEMBER']

const REQUEST = { refused: unlessBoundOrWhenDrained, takesSignal: true, failsInTrouble: NO_REPLY } as const
const LEAVE = { ends: 'cluster', leaves: true } as const
const POOL_CALL = { refused: whenPoolClosed, takesSignal: true, failsInTrouble: NO_REPLY } as const
const KEY_CHANGE = { refused: whenClosed, failsWithKeySource: ['ROLLCALL_KEY'] } as const

const LIFE_CYCLE: Record<string, Call> = {
  'Cluster.start': {
    run: ({ cluster }, signal) => cluster.start({ signal }),
    refused: ({ cluster }) => cluster.state !== 'idle',
    failsInTrouble: ['ROLLCALL_NAME_TAKEN'],
    takesSignal: true,
  },
  'Cluster.leave': {
    run: (s, signal) => (signal ? s.leaveInHaste({ signal }) : s.leave()),
    takesSignal: true,
    ...LEAVE,
  },
  'Cluster.leave at once': { run: (s) => s.leaveInHaste({ timeoutMs: 0 }), ...LEAVE },
  'Cluster.close': { run: (s) => s.close(), ends: 'cluster' },
  'Cluster.asyncDispose': { run: (s) => s.leave(() => s.cluster[Symbol.asyncDispose]()), ...LEAVE },
  'Cluster.closed': { run: ({ cluster }) => cluster.closed, waits: true },
}

const MEMBERSHIP: Record<string, Call> = {
  'Cluster.updateMetadata': { run: (s) => addField(s, 'update'), refused: whenClosed, outlastsEnd: true },
  'Cluster.updateMetadata with an array': {
    run: ({ cluster }) => cluster.updateMetadata([1]).then(() => Promise.reject(new Error('it has resolved'))),
    refused: whenClosed,
    fails: ['ROLLCALL_METADATA_TYPE'],
  },
  'Cluster.setMetadata': { run: (s) => addField(s, 'set'), refused: whenClosed, outlastsEnd: true },
  'Cluster.forget': { run: ({ cluster }) => cluster.forget(BYSTANDER), refused: whenClosed, outlastsEnd: true },
  'Cluster.probe': { run: ({ cluster }) => cluster.probe(PEER) },
  'Cluster.probe of itself': { run: ({ cluster }) => cluster.probe(cluster.self.name) },
  'Cluster.waitFor a name': {
    run: ({ cluster }, signal) => cluster.waitFor(PEER, { signal }),
    refused: whenClosed,
    takesSignal: true,
    waits: true,
  },
  'Cluster.waitFor until its timeout': {
    run: ({ cluster }, signal) => cluster.waitFor('nobody', { timeoutMs: 210, signal }),
    refused: whenClosed,
    fails: ['ROLLCALL_TIMEOUT'],
    takesSignal: true,
  },
  'Cluster.waitFor for ever': {
    run: ({ cluster }, signal) => cluster.waitFor(() => false, { signal }),
    refused: whenClosed,
    takesSignal: true,
    waits: true,
  },
  'Cluster.events': { run: replayEvents, takesSignal: true, waits: true },
  'Cluster.events until a break': {
    run: ({ cluster }, signal) => read(cluster.events({ signal }), 1),
    takesSignal: true,
    waits: true,
  },
  'Cluster.events with open reads at its return': {
    run: ({ cluster }) => {
      const events = cluster.events()
      return Promise.all([events.next(), events.next(), events.next(), events.next(), events.return()])
    },
  },
  'Cluster.settled': {
    run: ({ cluster }, signal) => read(cluster.settled({ signal, quietMs: 53 })),
    takesSignal: true,
    waits: true,
  },
}

const MESSAGES: Record<string, Call> = {
  'Cluster.send': { run: (s) => send(s, 0), refused: whenObserving },
  'Cluster.send of 200 kB': { run: (s) => send(s, 200_000), refused: whenObserving, isLarge: true },
  'Cluster.send to itself': {
    run: (s) => void checkedSend(s, s.cluster.self.name, 'note'),
    refused: whenObserving,
  },
  'Cluster.broadcast': { run: ({ cluster }) => cluster.broadcast('note'), refused: unlessBound },
  'Cluster.ask': { ...REQUEST, run: ({ cluster }, signal) => cluster.ask(PEER, 'ping', { signal }) },
  'Cluster.ask without a reply': {
    ...REQUEST,
    run: ({ cluster }, signal) => cluster.ask(PEER, 'silence', { signal, timeoutMs: 410 }),
    fails: ['ROLLCALL_TIMEOUT'],
  },
  'Cluster.ask of itself': {
    ...REQUEST,
    run: ({ cluster }, signal) => cluster.ask(cluster.self.name, 'ping', { local: true, signal }),
  },
  'Cluster.askAll': { ...REQUEST, run: ({ cluster }, signal) => read(cluster.askAll('ping', { signal })) },
  'Cluster.askAll without a reply': {
    ...REQUEST,
    run: ({ cluster }, signal) => read(cluster.askAll('silence', { signal, timeoutMs: 410 })),
    fails: ['ROLLCALL_TIMEOUT'],
  },
  'Cluster.askAll until a break': {
    ...REQUEST,
    run: ({ cluster }, signal) => read(cluster.askAll('ping', { signal, to: () => true }), 1),
  },
  'Message.reply': { run: ({ request }) => request?.reply('pong') },
}

const call =
  (method: string, to: 'peer' | 'self', options = {}): Call['run'] =>
  ({ cluster }, signal) =>
    cluster.method(method).call(to === 'peer' ? PEER : cluster.self.name, 'ping', { ...options, signal })

const METHODS: Record<string, Call> = {
  'Method.call': { ...REQUEST, run: call('echo', 'peer'), covers: ['Cluster.method'] },
  'Method.call of itself': { ...REQUEST, run: call('echo', 'self') },
  'Method.call that fails': { ...REQUEST, run: call('fail', 'peer'), fails: ['ROLLCALL_REMOTE'] },
  'Method.call without a handler': { ...REQUEST, run: call('unknown', 'self'), fails: ['ROLLCALL_REMOTE'] },
  'Method.call without a reply': {
    ...REQUEST,
    run: call('hang', 'peer', { timeoutMs: 410 }),
    fails: ['ROLLCALL_TIMEOUT'],
  },
  'Method.call of itself without a reply': {
    ...REQUEST,
    run: call('hang', 'self', { timeoutMs: 410 }),
    fails: ['ROLLCALL_TIMEOUT'],
  },
  'Method.handle and stop': { run: ({ cluster }) => cluster.method('other').handle(never)(), refused: whenObserving },
}

const TOPICS: Record<string, Call> = {
  'Topic.publish': { run: (s) => publish(s, 0), refused: unlessStarted, covers: ['Cluster.topic'] },
  'Topic.publish of 400 kB': { run: (s) => publish(s, 400_000), refused: unlessStarted, isLarge: true },
  'Topic.publish to its own stuck subscriber': {
    run: (s) => {
      const topic = s.cluster.topic('own')
      const hang = () => {
        s.hasStuckQueue = true
        s.hasStuckMessages ||= s.cluster.state === 'running' && !s.isEnding
        return never()
      }
      topic.subscribe(hang, { local: true, concurrency: 1 })
      // A leave that interrupts the start drops them even before the first call.
      s.hasStuckQueue ||= s.cluster.state === 'starting'
      return Promise.all([1, 2, 3].map(() => topic.publish(new Uint8Array(150_000))))
    },
    refused: unlessStarted,
    isLarge: true,
  },
  'Topic.subscribe': {
    run: ({ cluster }, signal) => void cluster.topic('in').subscribe(() => {}, { signal, concurrency: 1 }),
    // With an aborted signal, there is no subscription to refuse.
    refused: ({ observes }, signal) => observes && signal?.aborted !== true,
    takesSignal: true,
  },
  'Topic.subscribe and unsubscribe': {
    run: ({ cluster }) => cluster.topic('other').subscribe(() => {})(),
    refused: whenObserving,
  },
}

const PRESENCE: Record<string, Call> = {
  'Presence.set': {
    run: (s) => s.cluster.presence.set('last', s.nextNumber()),
    refused: (s) => s.observes || whenClosed(s),
  },
  'Presence.delete': { run: ({ cluster }) => cluster.presence.delete('first') },
  'Presence.synced': {
    run: ({ cluster }, signal) => cluster.presence.synced({ signal }),
    refused: (s) => s.observes || whenClosed(s),
    takesSignal: true,
    waits: true,
  },
}

const LEASES: Record<string, Call> = {
  'Cluster.lease with a job that hangs': {
    run: ({ cluster, world }) =>
      void cluster.lease('second', { voters: [cluster.self.name], leaseMs: world.leaseMs }).on('gain', never),
    refused: whenLeavingOrObserving,
  },
  'Cluster.lease right after a release': {
    run: (s) => {
      const released = s.lease?.release()
      s.campaign()
      return released
    },
    refused: whenLeavingOrObserving,
  },
  'Lease.release': { run: ({ lease }) => lease?.release(), ends: 'handle' },
}

const POOLS: Record<string, Call> = {
  'Cluster.pool': {
    run: ({ cluster }) => {
      const pool = cluster.pool({ endpoint: ({ name }) => name })
      return pool.run(() => 1).finally(() => pool.close())
    },
    refused: whenClosed,
    failsInTrouble: NO_REPLY,
  },
  'Pool.run': { ...POOL_CALL, run: ({ pool }, signal) => pool.run(() => 1, { signal, retry: true }) },
  'Pool.run of a call that hangs': {
    ...POOL_CALL,
    run: ({ pool }, signal) => pool.run(never, { signal, retry: true }),
    fails: ['ROLLCALL_TIMEOUT'],
  },
  'Pool.close': { run: (s) => s.closePool(), ends: 'handle' },
  'Pool.asyncDispose': { run: (s) => s.closePool(() => s.pool[Symbol.asyncDispose]()), ends: 'handle' },
}

const SPARE_KEY = Buffer.from('a key that only the subject has!')

/** What can be read at any time. */
const READS: Record<string, (subject: Subject) => unknown> = {
  'Cluster.state': ({ cluster }) => cluster.state,
  'Cluster.joined': ({ cluster }) => cluster.joined,
  'Cluster.self': ({ cluster }) => cluster.self,
  'Cluster.size': ({ cluster }) => cluster.size,
  'Cluster.members': ({ cluster }) => cluster.members(),
  'Cluster.peers': ({ cluster }) => cluster.peers(),
  'Cluster.member': ({ cluster }) => cluster.member(PEER),
  'Cluster.stats': ({ cluster }) => prometheusText(cluster.stats()),
  'Cluster.rtt': ({ cluster }) => cluster.rtt(PEER),
  'Cluster.departed': ({ cluster }) => cluster.departed(),
  'Cluster.history': ({ cluster }) => cluster.history(),
  'Presence.of': ({ cluster }) => cluster.presence.of(PEER),
  'Presence.get': ({ cluster }) => cluster.presence.get('here'),
  'Presence.find': ({ cluster }) => cluster.presence.find(),
  'Keys.fingerprints': ({ cluster }) => cluster.keys.fingerprints,
  'Keys.sealing': ({ cluster }) => cluster.keys.sealing,
  'Lease.token': ({ lease }) => lease?.token,
  'Lease.holder': ({ lease }) => lease?.holder,
  'Lease.isVoting': ({ lease }) => lease?.isVoting,
  'Pool.peers': ({ pool }) => pool.peers(),
  'console.log': ({ cluster }) => inspect(cluster),
}

const OTHERS: Record<string, Call> = {
  'Keys.add, use and remove': {
    run: ({ cluster: { keys } }) => {
      keys.add(SPARE_KEY)
      keys.use(KEYS[1])
      keys.remove(SPARE_KEY)
    },
    ...KEY_CHANGE,
    covers: ['Keys.add', 'Keys.use', 'Keys.remove'],
  },
  'Keys.setSealing': { run: ({ cluster }) => cluster.keys.setSealing('send'), ...KEY_CHANGE },
  'on, once and off': {
    run: addAndRemoveHandlers,
    covers: ['Cluster', 'Topic', 'Presence', 'Lease']
      .flatMap((owner) => [`${owner}.on`, `${owner}.once`, `${owner}.off`])
      .concat('Cluster.removeListener', 'Cluster.removeAllListeners'),
  },
  'every read': { run: (s) => Object.values(READS).map((each) => each(s)), covers: Object.keys(READS) },
}

export const CALLS: Readonly<Record<string, Call>> = {
  ...LIFE_CYCLE,
  ...MEMBERSHIP,
  ...MESSAGES,
  ...METHODS,
  ...TOPICS,
  ...PRESENCE,
  ...LEASES,
  ...POOLS,
  ...OTHERS,
}

/** Like a `for await` loop that breaks after so many items. */
export async function read(items: AsyncIterable<unknown>, most = Infinity): Promise<void> {
  let count = 0
  for await (const _ of items) if (++count === most) break
}

/** After the drain, or after a leave() without one, the call has no effect. */
function addField(s: Subject, how: 'set' | 'update'): Promise<void> {
  const { cluster, metadata } = s
  const number = s.nextNumber()
  const field = { [`field${number % 8}`]: number }
  const isTooLate = s.mayBeDraining ? afterDrain(s) : s.hasLeaveReturned || whenLeaving(s)
  if (isTooLate === false) Object.assign(metadata, field)
  const gossiped =
    how === 'update' ? cluster.updateMetadata(field) : cluster.setMetadata({ ...cluster.self.metadata, ...field })
  if (isTooLate === undefined && Object.values(cluster.self.metadata).includes(number)) Object.assign(metadata, field)
  const problem = isTooLate ? 'setMetadata() has an effect after leave()' : 'self.metadata lacks a change'
  s.check(isDeepStrictEqual({ ...cluster.self.metadata }, metadata), problem)
  return gossiped
}

function send(s: Subject, bytes: number): void {
  const [number, { mustDeliver }] = [s.nextNumber(), s]
  if (checkedSend(s, PEER, { number, padding: new Uint8Array(bytes) })) s.accepted.sent.push(number)
  if (mustDeliver) s.owed.push(number)
}

function checkedSend({ cluster, mustDeliver, mayBeDraining, check }: Subject, name: string, data: unknown): boolean {
  const { state } = cluster
  const isQueued = cluster.send(name, data)
  const isOpen = state === 'starting' || state === 'running' || mayBeDraining
  check(isQueued ? isOpen : !mustDeliver, `send() returns ${isQueued} while ${state}`)
  return isQueued
}

async function publish(s: Subject, bytes: number): Promise<void> {
  const [number, { mustDeliver }] = [s.nextNumber(), s]
  await s.cluster.topic('out').publish({ number, padding: new Uint8Array(bytes) })
  s.accepted.published.push(number)
  if (mustDeliver) s.owed.push(number)
}

async function replayEvents({ cluster, check }: Subject, signal?: AbortSignal): Promise<void> {
  const names = new Set<string>()
  for await (const { type, member } of cluster.events({ signal })) {
    if (type === 'message') continue
    check(names.has(member.name) === (type !== 'join'), `events() yields "${type}" out of order`)
    if (type === 'leave') names.delete(member.name)
    else names.add(member.name)
  }
}

function addAndRemoveHandlers({ cluster, lease, check }: Subject): void {
  const emitters = { update: cluster, gap: cluster.topic('in'), change: cluster.presence, holder: lease }
  for (const [event, emitter] of Object.entries(emitters)) {
    const removed = () => check(false, `a handler of "${event}" runs after its removal`)
    let count = 0
    emitter?.once(event, () => check(++count === 1, `once() calls a handler of "${event}" twice`))
    emitter?.on(event, removed).off(event, removed)
    emitter?.once(event, removed).removeListener(event, removed)
  }
  cluster.on('change', () => check(false, 'a handler runs after removeAllListeners()')).removeAllListeners('change')
}
