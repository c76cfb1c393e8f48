/**
 * A scenario is one value for each condition. Each is drawn from its own random stream, so all combinations occur, and
 * a new condition leaves the others of a seed as they were. A value that is listed twice is twice as likely.
 * Shrinking takes the first value for the mildest.
 */
import { Dice } from '../../../sim/scenario/dice.ts'

export const CHOICES = {
  members: [2, 3, 3, 4, 4, 6, 6, 12, 20],
  seeds: ['one', 'three', 'all'],
  /** A short name is that of the host, such as `m0`. */
  names: ['short', 'pod', 'pod', 'pod', 'default', 'default'],
  keys: [false, true, true],
  /** members.ts has the sizes. */
  metadata: ['none', 'ordinary', 'ordinary', 'ordinary', 'mixed', 'mixed', 'largest'],
  thread: [false, false, true],
  profile: ['lan', 'lan', 'lan', 'lan', 'lan', 'lan', 'lan', 'lan', 'lan', 'local', 'wan', 'wan', 'fast'],
  suspicionFactor: ['default', 'default', 'default', 20],
  lease: [false, false, false, false, false, false, true],

  /** The CPU time that each datagram costs its receiver. */
  datagramMs: [0, 0, 0, 0.1, 1],
  roundTripMs: [1, 1, 1, 10, 80, 80, 200],
  /** The round trip is 60 ms longer after, or until, a moment early in the load. */
  route: ['constant', 'constant', 'constant', 'slower', 'faster'],
  /** Of every host, for the whole run. */
  uplink: ['fast', 'fast', 'fast', 'fast', 'fast', 'fast', 'fast', '1mbit'],

  /** A newcomer begins its load as soon as it has started. */
  sender: ['member', 'member', 'newcomer'],
  /** A mixed load takes turns to publish, send and ask. */
  call: ['publish', 'publish', 'publish', 'send', 'send', 'ask', 'broadcast', 'mixed', 'mixed'],
  askTimeoutMs: [30_000, 'default'],
  receivers: ['one', 'all'],
  load: ['one-off', 'one-off', 'periodic', 'steady'],
  /** For each receiver, unless that exceeds `megabytes`. */
  messages: [8, 250, 1000],
  bytes: [16, 100, 1000, 5000, 20_000],
  /** The most that the load has over all receivers. Large ones are rare, since they take long to simulate. */
  megabytes: [0.3, 0.3, 1, 1, 1, 1, 4],
  awaited: [false, true],
  /** Whether the first receiver publishes each topic message on to the bystander. */
  relay: [false, false, true],
  /** The time for which each message, or reply, blocks the event loop. */
  handlerMs: [0, 0, 0, 5, 20],
  /** The time for which the final subscriber awaits something on its first message. */
  handlerWaitMs: [0, 0, 0, 300, 8000],
  senderSliceMs: [0, 0, 0, 0, 30, 100],
  receiverSliceMs: [0, 0, 0, 30, 100, 100, 500],
  /** A further call to the first receiver, after the load. The sender awaits its reply. */
  followUp: ['none', 'none', 'ask', 'ask', 'send'],
  followUpAfterMs: [0, 0, 0, 500],
  /** When the sender opens a long request: a second before the load, or right behind the follow-up. */
  poll: ['none', 'before', 'before', 'after'],
  /** What the sender does after its last call. */
  ending: ['stay', 'stay', 'leave', 'leave', 'close'],
  leaveTimeoutMs: ['default', 25_000],
  /** A step of the sender's wall clock, a few seconds into the load. */
  clockStepMs: [0, 0, 0, 0, -8000, 8000],

  /** A firewall lets the victims reach only the first seed. */
  fault: ['none', 'none', 'outage', 'outage', 'firewall', 'one-way', 'pause', 'pause', 'block', 'loss', 'slow-link'],
  /** A `newcomer` is a further host, which starts with the fault. */
  victim: ['sender', 'receiver', 'pair', 'newcomer'],
  /** From the start of the load. */
  faultAfterMs: [0, 0, 20, 2000],
  faultMs: [300, 1500, 1500, 7000, 7000, 75_000],

  /** The fault happens again, the first receiver ends, or three quarters of the members leave. */
  second: ['none', 'again', 'leave', 'crash', 'vanish', 'vanish', 'restart', 'mass-leave'],
  /** From the end of the fault. */
  secondAfterMs: [-1400, -200, 3000, 10_000, 10_000],

  /** At the end, a member asks more often than its peer can answer, perhaps with a cheap `send()` for each request. */
  overload: [...Array<'none'>(21).fill('none'), 'requests', 'with-sends', 'with-sends'],
  /** Then it leaves with several requests open. requests.ts has their timeouts. */
  openRequests: [...Array<'none'>(8).fill('none'), 'equal', 'rising', 'falling', 'with-poll'],
} as const

export type Condition = keyof typeof CHOICES
export type Conditions = { readonly [Name in Condition]: (typeof CHOICES)[Name][number] }

export const CONDITIONS = Object.keys(CHOICES) as Condition[]

export const MILDEST = Object.fromEntries(CONDITIONS.map((name) => [name, CHOICES[name][0]])) as Conditions

type Theme = { readonly [Name in Condition]?: readonly Conditions[Name][] }

/** Ordinary programs that need so many conditions at once that independent draws would rarely produce them. */
const THEMES: readonly Theme[] = [
  // A request follows a burst to a slow handler.
  {
    call: ['publish', 'publish', 'publish', 'send', 'mixed'],
    messages: [250],
    bytes: [16, 100],
    awaited: [true, true, true, false],
    handlerMs: [5, 20, 20],
    followUp: ['ask'],
    askTimeoutMs: ['default', 'default', 30_000],
  },
  // A job starts, tells everybody, and ends.
  {
    members: [4, 6, 12],
    seeds: CHOICES.seeds,
    sender: ['newcomer'],
    call: ['publish', 'send', 'broadcast', 'mixed'],
    receivers: ['all'],
    followUp: ['none'],
    followUpAfterMs: [0],
    ending: ['close', 'close', 'leave'],
  },
  // A worker leaves while it polls.
  {
    members: [3, 4, 6],
    call: CHOICES.call,
    followUp: ['none', 'ask', 'ask'],
    poll: ['before', 'after', 'after'],
    ending: ['leave'],
    leaveTimeoutMs: CHOICES.leaveTimeoutMs,
  },
  // A member leaves just after its peer has ended.
  {
    members: [2, 2, 3, 6],
    second: ['vanish', 'vanish', 'vanish', 'crash', 'leave'],
    secondAfterMs: [-1400],
    followUp: ['none', 'send', 'send'],
    followUpAfterMs: [500],
    ending: ['leave'],
    leaveTimeoutMs: ['default', 25_000, 25_000],
  },
]

/** Every theme draws these, because their mildest values are rare in production. */
const MEMBERS: Theme = { names: CHOICES.names, keys: CHOICES.keys, metadata: CHOICES.metadata }

/** Every theme draws these too, because they come after its program and cannot disturb it. */
const LAST_PHASES: Theme = { overload: CHOICES.overload, openRequests: CHOICES.openRequests }

/** In a scenario with a theme, the chance that another condition is drawn at all. Otherwise it is at its mildest. */
const VARIED = 0.1

/** Every second seed has a theme. */
export function draw(seed: number, fixed: Partial<Conditions> = {}): Conditions {
  const theme = seed % 2 === 0 ? { ...MEMBERS, ...LAST_PHASES, ...THEMES[(seed / 2) % THEMES.length] } : CHOICES
  const drawn = CONDITIONS.map((name) => {
    const dice = new Dice(seed, 'regressions', name)
    return [name, dice.one<unknown>(theme[name] ?? (dice.chance(VARIED) ? CHOICES[name] : [MILDEST[name]]))]
  })
  return { ...Object.fromEntries(drawn), ...fixed }
}

/** Something that the conditions of a scenario may have in common with others, such as `members>=12`. */
export interface Trait {
  readonly text: string
  holds(conditions: Conditions): boolean
}

export const TRAITS: readonly Trait[] = CONDITIONS.flatMap((name): Trait[] => {
  const values = [...new Set<Conditions[Condition]>(CHOICES[name])]
  if (!values.every((value) => typeof value === 'number')) {
    return values.map((value) => ({ text: `${name}=${value}`, holds: (given) => given[name] === value }))
  }
  values.sort((a, b) => a - b)
  return values.slice(1).flatMap((value, below): Trait[] => [
    { text: `${name}>=${value}`, holds: (given) => Number(given[name]) >= value },
    { text: `${name}<=${values[below]}`, holds: (given) => Number(given[name]) < value },
  ])
})
