/** Where calls are made: in each state of a member, and inside each of its handlers and callbacks. */
import { read } from './calls.ts'
import { never } from './failures.ts'
import { BYSTANDER, KEYS, PEER, SUBJECT } from './peers.ts'
import type { Subject } from './subject.ts'
import { eventually } from './worlds.ts'

export interface Place {
  /** `idle`: before start(). By default the subject runs, holds its lease and knows both peers. */
  readonly from?: 'idle'
  /** The handler or callback in which the calls are made. Without one, they follow `reach`. */
  readonly inside?: string
  /** Only a promise that it returns is awaited. */
  readonly reach: (subject: Subject) => unknown
  readonly options?: (subject: Subject) => object
  /** The peer never lists the subject. */
  readonly isApart?: true
  /** It needs a fault, or the timing of the virtual network. */
  readonly isVirtual?: true
}

/** Adding it gives a warning at once. */
const TEXT_KEY = Buffer.from('a placeholder'.padEnd(32, '.'))

/** The outcome of a call that only leads to a place. */
const ignore = (promise: Promise<unknown>): void => void promise.catch(() => {})

/** Does one thing after another, and waits only where a number says for how many milliseconds. */
function steps(...all: (number | ((subject: Subject) => unknown))[]): Place['reach'] {
  const from = (s: Subject, [step, ...rest]: typeof all): Promise<void> | undefined => {
    if (step === undefined) return undefined
    if (typeof step === 'number') return s.world.sleep(step).then(() => from(s, rest))
    ignore(Promise.resolve(step(s)))
    return from(s, rest)
  }
  return (s) => from(s, all)
}

const start = ({ cluster }: Subject) => cluster.start()
const leave = (s: Subject) => s.leave()
const close = (s: Subject) => s.close()
const cutOff = ({ world }: Subject) => world.faults.cutOff()
const heal = ({ world }: Subject) => world.faults.heal()
const updatePeer = ({ peers }: Subject) => peers.peer.setMetadata({ version: 2 })
const removeBystander = ({ peers }: Subject) => peers.bystander.leave()
const setPeerEntry = ({ peers }: Subject) => peers.peer.presence.set('new', 1)
const callPool = ({ pool }: Subject) => pool.run(() => 1)
const fail = () => Promise.reject(new Error('a failed call'))

const peerCalls =
  (method: string) =>
  ({ peers }: Subject) =>
    peers.peer.method(method).call(SUBJECT, 'ping', { timeoutMs: 170 })

const publishes =
  (topic: string, ...messages: unknown[]) =>
  ({ peers }: Subject) =>
    Promise.all(messages.map((data) => peers.peer.topic(topic).publish(data)))

async function suspectBystander(s: Subject): Promise<void> {
  const resume = s.world.faults.pause('bystander')
  await eventually(s.world, () => s.cluster.member(BYSTANDER)?.state !== 'alive')
  resume()
}

async function setPeersAside({ pool }: Subject): Promise<void> {
  for (let count = 0; count < 20; count++) await pool.run(fail).catch(() => {})
}

/** Only a call of its own keeps the drain open. */
async function drain(s: Subject): Promise<void> {
  ignore(s.cluster.method('hang').call(PEER, 'ping', { timeoutMs: 900 }))
  ignore(leave(s))
  await s.world.sleep(310)
  s.isDrained = true
}

const AT_START = { from: 'idle', reach: steps(start) } as const
const WITH_TAKEN_NAME = { from: 'idle', options: () => ({ name: BYSTANDER }), isApart: true } as const

/** Longer than the peers take to remove a silent member. */
const REMOVAL_MS = 12_300

const STATES: Record<string, Place> = {
  idle: { from: 'idle', reach: () => {} },
  starting: AT_START,
  'starting, a microtask later': { from: 'idle', reach: async (s) => ignore(start(s)) },
  'starting without a reply': { from: 'idle', reach: steps(cutOff, start, 310), isVirtual: true },
  'loading its keys': { ...AT_START, options: (s) => ({ keys: () => s.world.sleep(110).then(() => KEYS) }) },
  'waiting for its name': {
    ...WITH_TAKEN_NAME,
    reach: steps((s) => s.cluster.start({ waitForPredecessorMs: 1500 }), 310),
  },
  'just started': { from: 'idle', reach: start },
  running: { reach: () => {} },
  alone: { from: 'idle', reach: start, options: () => ({ seeds: [] }), isApart: true },
  observing: { from: 'idle', reach: start, options: () => ({ observe: true }), isApart: true },
  'cut off': { reach: steps(cutOff, 1530), isVirtual: true },
  removed: { reach: steps(cutOff, REMOVAL_MS), isVirtual: true },
  'just healed': { reach: steps(cutOff, REMOVAL_MS, heal), isVirtual: true },
  'after a blocked event loop': { reach: steps(({ world }) => world.faults.block(2100), 5), isVirtual: true },
  'after a hang': {
    reach: steps(({ world }) => world.faults.block(REMOVAL_MS), 5),
    options: () => ({ hungAfterMs: 2000 }),
    isVirtual: true,
  },
  'after a suspend': { reach: steps(({ world }) => world.faults.suspend('subject', REMOVAL_MS), 5), isVirtual: true },
  'beside a stalled peer': { reach: ({ world }) => world.faults.suspend('peer', 2100), isVirtual: true },
  'beside a vanished peer': { reach: ({ world }) => world.faults.vanish('bystander'), isVirtual: true },
  leaving: { reach: steps(leave) },
  'leaving, while its job stops': { reach: steps(leave, 23) },
  drained: { reach: drain, isVirtual: true },
  'leaving for a signal': { reach: steps((s) => s.leave(s.resources.raiseSignal)) },
  closing: { reach: steps(close) },
  closed: { reach: close },
  'closed before its start': { from: 'idle', reach: close },
  'closed by an error': { ...WITH_TAKEN_NAME, reach: (s) => start(s).catch(() => {}) },
}

const HANDLERS: Record<string, Place> = {
  join: { ...AT_START, inside: 'join' },
  'a method': { inside: 'method', reach: steps(peerCalls('echo')) },
  'its own method': { inside: 'method', reach: steps(({ cluster }) => cluster.method('echo').call(SUBJECT, 'ping')) },
  'a method that has waited for the start': {
    from: 'idle',
    inside: 'method',
    reach: steps(start, ({ cluster }) =>
      cluster
        .waitFor(PEER)
        .then(() => Promise.all(['unknown', 'echo'].map((name) => cluster.method(name).call(SUBJECT, 'ping')))),
    ),
  },
  update: { inside: 'update', reach: steps(updatePeer) },
  suspect: { inside: 'suspect', reach: suspectBystander, isVirtual: true },
  recover: { inside: 'recover', reach: suspectBystander, isVirtual: true },
  leave: { inside: 'leave', reach: steps(removeBystander) },
  'message from send()': { inside: 'message', reach: ({ peers }) => peers.peer.send(SUBJECT, 1) },
  'message from ask()': { inside: 'message', reach: steps(({ peers }) => peers.peer.ask(SUBJECT, 'ping')) },
  'message from broadcast()': { inside: 'message', reach: steps(({ peers }) => peers.peer.broadcast(1)) },
  'message from itself': { inside: 'message', reach: steps((s) => s.cluster.ask(SUBJECT, 'ping', { local: true })) },
  'message during a leave': {
    inside: 'message',
    reach: steps(({ peers }) => peers.peer.send(SUBJECT, 1), leave),
    isVirtual: true,
  },
  'a method during a drain': { inside: 'method', reach: steps(leave, 23, peerCalls('echo')), isVirtual: true },
  'update during a drain': { inside: 'update', reach: steps(leave, updatePeer), isVirtual: true },
  'warning at the start': { ...AT_START, inside: 'warning', options: () => ({ seeds: '' }), isApart: true },
  'warning within a call': { inside: 'warning', reach: ({ cluster }) => cluster.keys.add(TEXT_KEY) },
  'warning within close()': {
    inside: 'warning',
    reach: steps(
      ({ cluster }) => cluster.broadcast(1),
      ({ cluster }) => cluster.send(PEER, 1),
      close,
    ),
  },
  error: { ...WITH_TAKEN_NAME, ...AT_START, inside: 'error' },
  close: { inside: 'close', reach: steps(leave) },
  subscriber: { inside: 'subscriber', reach: steps(publishes('in', 1)) },
  'subscriber with concurrency': { inside: 'limited subscriber', reach: steps(publishes('limited', 1, 2, 3)) },
  'subscriber of its own message': { inside: 'subscriber', reach: steps((s) => s.cluster.topic('in').publish(1)) },
  gap: { inside: 'gap', reach: steps(publishes('in', 'unreadable')) },
  'change of a peer': { inside: 'change', reach: setPeerEntry },
  'change before a leave': { inside: 'change', reach: steps(removeBystander) },
  'change of its own': { inside: 'change', reach: ({ cluster }) => cluster.presence.set('new', 1) },
  gain: { ...AT_START, inside: 'gain' },
  holder: { ...AT_START, inside: 'holder' },
  onHandlerError: { inside: 'onHandlerError', reach: steps(publishes('failing', 1)) },
}

const CALLBACKS: Record<string, Place> = {
  'read of a method': { inside: 'read of a method', reach: steps(peerCalls('echo')) },
  readReply: {
    inside: 'readReply',
    reach: steps((s) => s.cluster.method('echo', { readReply: () => s.inCallback('readReply') }).call(PEER, 'ping')),
  },
  'abort of a method': { inside: 'abort of a method', reach: steps(peerCalls('hang')) },
  seeds: { ...AT_START, inside: 'seeds', options: (s) => ({ seeds: () => s.inCallback('seeds', s.peers.seeds) }) },
  keys: { ...AT_START, inside: 'keys', options: (s) => ({ keys: () => s.inCallback('keys', KEYS) }) },
  onShutdown: {
    inside: 'onShutdown',
    reach: steps((s) => s.resources.raiseSignal()),
    options: (s) => ({ onShutdown: () => s.inCallback('onShutdown', s.world.sleep(130)).then(() => s.leave()) }),
  },
  admit: { ...AT_START, inside: 'admit' },
  readMetadata: { inside: 'readMetadata', reach: steps(updatePeer) },
  readMessage: {
    inside: 'readMessage',
    reach: steps(({ cluster }) => cluster.ask(PEER, 'ping', { timeoutMs: 60_000 })),
  },
  readPresence: { inside: 'readPresence', reach: setPeerEntry },
  'read of a topic': { inside: 'read', reach: steps(publishes('in', 1)) },
  toJSON: { inside: 'toJSON', reach: (s) => s.cluster.send(PEER, { toJSON: () => s.inCallback('toJSON', 1) }) },
  'test of waitFor()': {
    inside: 'test',
    reach: steps((s) => s.cluster.waitFor(({ length }) => length < 3 && s.inCallback('test', true)), removeBystander),
  },
  'to of askAll()': {
    inside: 'to',
    reach: steps(async (s) => read(s.cluster.askAll('ping', { to: () => s.inCallback('to', true) }))),
  },
  'load of a lease': { ...AT_START, inside: 'load' },
  'save of a lease': { ...AT_START, inside: 'save' },
  "a term's abort by release()": { inside: 'abort', reach: steps(({ lease }) => lease.release()) },
  "a term's abort by leave()": { inside: 'abort', reach: steps(leave) },
  "a term's abort by close()": { inside: 'abort', reach: steps(close) },
  "a term's abort by expiry": {
    inside: 'abort',
    reach: ({ world }) => world.faults.suspend('subject', 2100),
    isVirtual: true,
  },
  'endpoint of a pool': { inside: 'endpoint', reach: steps(updatePeer) },
  'weight of a pool': { inside: 'weight', reach: steps(updatePeer) },
  'open of a pool': { inside: 'open', reach: steps(callPool) },
  'close of a pool': { inside: 'close client', reach: steps((s) => callPool(s).then(() => s.closePool())) },
  'check of a pool': { inside: 'check', reach: setPeersAside },
  'call of a pool': { inside: 'call', reach: steps((s) => s.pool.run(() => s.inCallback('call'))) },
  'retry of a pool': {
    inside: 'retry',
    reach: steps((s) => s.pool.run(fail, { retry: () => s.inCallback('retry', true) })),
  },
  "a try's abort": {
    inside: 'timeout',
    reach: steps((s) =>
      s.pool.run((_, { signal }) => {
        signal.addEventListener('abort', () => s.inCallback('timeout'))
        return never()
      }),
    ),
  },
}

export const PLACES: Readonly<Record<string, Place>> = { ...STATES, ...HANDLERS, ...CALLBACKS }
