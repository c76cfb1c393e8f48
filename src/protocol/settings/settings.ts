/**
 * The protocol's numbers: one table gives the unit, the bounds, the value in each profile and the reason of each. A setting that is
 * left out comes from the profile; one that is given is checked against the table, never corrected.
 */

/** The numbers that a setting may be. */
export interface NumberRange {
  readonly whole: boolean
  readonly atLeast: number
  readonly atMost: number
}

/** A preset of settings: `lan`, `wan` for very slow links, `local` for one machine, or `fast` for one data centre. */
export type Profile = 'lan' | 'wan' | 'local' | 'fast'

/** The settings that a profile sets. */
export interface ProfileSettings {
  /** Milliseconds between two probes of a member; also the time within which a probe is answered or has failed. */
  readonly probeIntervalMs: number
  /** The longest wait for an ack, in milliseconds, before probing indirectly through other members. */
  readonly probeTimeoutMs: number
  /** How many helpers are asked to probe for this member. */
  readonly indirectProbes: number
  /** The minimum of a suspicion: this times max(1, log10(members)) probe intervals pass before the member is declared failed. */
  readonly suspicionFactor: number
  /** Gossip packets per second, in the long run. The pings that announce a join or leave do not count. */
  readonly gossipPerSecond: number
  /** Gossip packets that may leave at once after a quiet time. */
  readonly gossipBurst: number
  /** Members that one gossip round goes to. */
  readonly gossipFanOut: number
  /** Milliseconds between two gossip rounds while updates have sends left. */
  readonly gossipSpacingMs: number
  /** Milliseconds after which an update is no longer passed on, however rarely it was sent. */
  readonly updateLifetimeMs: number
  /** Milliseconds between two greetings of all seeds once the list is in. */
  readonly seedIntervalMs: number
  /** Milliseconds until an unanswered greeting or request for the list is repeated; the wait doubles up to ten times this. */
  readonly requestTimeoutMs: number
  /** Milliseconds after which lists with differing digests are compared even while they still change. */
  readonly repairIntervalMs: number
}

/**
 * Rules of the protocol that tests switch off, to see one alone or to show what it prevents. Members run with {@link ALL_RULES}.
 */
export interface Rules {
  /** The highest score of local health, which multiplies probe interval and timeout by score + 1 (Lifeguard: S = 8). */
  readonly localHealthMax: number
  /** How many of the members that hear a first suspicion ask the suspect at once. */
  readonly witnesses: number
  /** A helper says so when the target does not answer. */
  readonly nacks: boolean
  /** A suspicion ends the sooner, the more members confirm it. */
  readonly suspicionsShrink: boolean
  /** Only a member whose own probe failed declares a suspect failed, and asks once more before it does. */
  readonly lastQuestion: boolean
  /** A port that refuses, or another life that answers there, shortens a suspicion. */
  readonly refusals: boolean
  /** Every second ping goes to a neighbour that expects it. */
  readonly ring: boolean
  /** When several fail, members search along the ring for more. */
  readonly asksMore: boolean
  /** Helpers are asked as soon as an answer is overdue by that member's own round-trip times. */
  readonly earlyHelp: boolean
  /** A late wake-up is blamed on this member's own event loop. */
  readonly stallGuard: boolean
  /** Failed members are asked now and then whether they are back. */
  readonly asksTheGone: boolean
  /** Another member's `failed` removes nobody who has not been suspected here. */
  readonly ownSuspicion: boolean
  /** A peer is not listed while another is listed at its address. */
  readonly onePerAddress: boolean
  /** A peer is not listed before it has acked, unless it is on a joining member's first list. */
  readonly joinNeedsAck: boolean
}

export const ALL_RULES: Rules = Object.freeze({
  localHealthMax: 8,
  witnesses: 5,
  nacks: true,
  suspicionsShrink: true,
  lastQuestion: true,
  refusals: true,
  ring: true,
  asksMore: true,
  earlyHelp: true,
  stallGuard: true,
  asksTheGone: true,
  ownSuspicion: true,
  onePerAddress: true,
  joinNeedsAck: true,
})

/** All settings of the protocol. Nothing is optional here. */
export interface Settings extends ProfileSettings {
  readonly rules: Rules
}

export interface SettingRule extends NumberRange {
  readonly unit: 'ms' | 'members' | 'packets' | 'packets/s' | 'factor'
  readonly profiles: Readonly<Record<Profile, number>>
  readonly reason: string
}

function milliseconds(atLeast: number, atMost: number, lan: number, wan: number, local: number, fast: number, reason: string): SettingRule {
  return { unit: 'ms', whole: false, atLeast, atMost, profiles: { lan, wan, local, fast }, reason }
}

function count(unit: SettingRule['unit'], atLeast: number, atMost: number, lan: number, wan: number, local: number, fast: number, reason: string): SettingRule {
  return { unit, whole: unit !== 'factor', atLeast, atMost, profiles: { lan, wan, local, fast }, reason }
}

/** Key: setting. The table in src/docs/tuning.md repeats this one. */
export const SETTING_RULES: Readonly<Record<keyof ProfileSettings, SettingRule>> = {
  probeIntervalMs: milliseconds(10, 600_000, 1000, 5000, 500, 150, 'one ping per member and interval is the steady load; detection time is proportional to it'),
  probeTimeoutMs: milliseconds(5, 300_000, 500, 3000, 200, 60, 'above the round-trip times to be expected, below the probe interval'),
  indirectProbes: count('members', 0, 16, 3, 3, 3, 3, 'with three helpers and 5 % loss, one probe in 1,600 fails by chance (SWIM 3.1)'),
  suspicionFactor: count('factor', 0.1, 100, 2, 4, 2, 2, 'gives a healthy member time to learn of its suspicion and refute it, despite some lost packets'),
  gossipPerSecond: count('packets/s', 1, 100_000, 60, 30, 120, 240, 'bounds the gossip about failures and metadata, however much there is'),
  gossipBurst: count('packets', 1, 10_000, 18, 18, 36, 36, 'one update can have all its sends at once in any cluster of up to some thousand members'),
  gossipFanOut: count('members', 1, 16, 3, 3, 3, 3, 'each round multiplies the members that know by about four, and three packets fit the burst six times'),
  gossipSpacingMs: milliseconds(1, 60_000, 20, 200, 5, 5, 'a little above the round-trip time: updates that arrive meanwhile are piggybacked'),
  updateLifetimeMs: milliseconds(100, 600_000, 60_000, 60_000, 60_000, 60_000, 'older updates are known everywhere, or are found by comparing digests'),
  seedIntervalMs: milliseconds(100, 3_600_000, 30_000, 60_000, 10_000, 10_000, 'finds the other side after a partition in which each side forgot the other'),
  requestTimeoutMs: milliseconds(5, 60_000, 250, 1000, 100, 100, 'a few round-trip times, so that a lost packet costs little'),
  repairIntervalMs: milliseconds(100, 3_600_000, 30_000, 60_000, 10_000, 10_000, 'a cluster that is never idle must repair its differences too'),
}

export const SETTING_NAMES: readonly (keyof ProfileSettings)[] = Object.keys(SETTING_RULES) as (keyof ProfileSettings)[]

export const PROFILES: readonly Profile[] = ['lan', 'wan', 'local', 'fast']

export function profileSettings(profile: Profile): Settings {
  const values = SETTING_NAMES.map((name) => [name, SETTING_RULES[name].profiles[profile]])
  return { ...(Object.fromEntries(values) as unknown as ProfileSettings), rules: ALL_RULES }
}

/** Conflicts between settings that are each valid alone. */
export function settingConflicts(settings: Settings): readonly string[] {
  if (settings.probeTimeoutMs < settings.probeIntervalMs) return []
  return [`probeTimeoutMs (${settings.probeTimeoutMs}) must be below probeIntervalMs (${settings.probeIntervalMs}): indirect probes need the rest of the interval`]
}
