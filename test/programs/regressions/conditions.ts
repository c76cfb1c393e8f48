/**
 * A scenario is one value for each condition. Each is drawn from its own random stream, so all combinations occur, and
 * a new condition leaves the others of a seed as they were. A value that is listed twice is twice as likely.
 * Shrinking takes the first value for the mildest.
 */
import { Dice } from '../../../sim/scenario/dice.ts'

export const CHOICES = {
  members: [2, 3, 3, 4, 4, 6, 6, 12, 20],
  seeds: ['one', 'three', 'all'],
  keys: [false, false, false, false, false, true],
  thread: [false, false, true],
  profile: ['lan', 'lan', 'lan', 'lan', 'lan', 'lan', 'lan', 'lan', 'lan', 'local', 'wan', 'wan', 'fast'],
  suspicionFactor: ['default', 'default', 'default', 20],
  lease: [false, false, false, false, false, false, true],

  /** The CPU time that each datagram costs its receiver. */
  datagramMs: [0, 0, 0, 0.1, 1],
  roundTripMs: [1, 1, 1, 10, 80, 80, 200],
  /** The round trip is 60 ms longer after, or until, a moment early in the load. */
  route: ['constant', 'constant', 'constant', 'slower', 'faster'],

  /** A newcomer begins its load as soon as it has started. */
  sender: ['member', 'member', 'newcomer'],
  call: ['publish', 'publish', 'publish', 'send', 'send', 'ask', 'broadcast'],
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

  /** The fault happens again, or the first receiver ends. */
  second: ['none', 'again', 'leave', 'crash', 'vanish', 'vanish', 'restart'],
  /** From the end of the fault. */
  secondAfterMs: [-1400, -200, 3000, 10_000, 10_000],
} as const

export type Condition = keyof typeof CHOICES
export type Conditions = { readonly [Name in Condition]: (typeof CHOICES)[Name][number] }

export const CONDITIONS = Object.keys(CHOICES) as Condition[]

export function draw(seed: number, fixed: Partial<Conditions> = {}): Conditions {
  const drawn = CONDITIONS.map((name) => [name, new Dice(seed, 'regressions', name).one<unknown>(CHOICES[name])])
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
