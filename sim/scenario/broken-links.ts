/**
 * Generates scenarios in which links stay broken for longer than the progress checkers wait, while messages, presence
 * and a lease need them. The other links are good, so little excuses a delay.
 */
import { type Profile, profileSettings } from '../../src/protocol/settings/settings.ts'
import { COMMON_FAULTS, type FaultKind } from '../kernel/faults.ts'
import type { Dice } from './dice.ts'
import type { Limits } from './heavy-load.ts'
import { firstHosts, type Scenario, type Step } from './scenario.ts'

/** The share of seeds. */
const SHARE = 0.12

/** `wan` is missing: its members take too long to meet. */
const PROFILES: readonly Profile[] = ['lan', 'local']

/** Longer than the bound for a lease, also when the bound begins again with a later fault. */
const LASTS_MS = 25_000

/** Undefined for most seeds, and if the limits allow no such scenario. */
export function drawBrokenLinks(dice: Dice, limits: Limits): Omit<Scenario, 'seed'> | undefined {
  const { membersAtLeast, membersAtMost, lengthAtMostMs, faults = COMMON_FAULTS } = limits
  const profiles = PROFILES.filter((profile) => limits.profiles?.includes(profile) ?? true)
  const kinds = (['cut', 'cut', 'mtu'] as const).filter((kind) => faults.includes(kind))
  if (!dice.chance(SHARE) || kinds.length === 0 || profiles.length === 0 || membersAtMost < 2) return undefined
  const profile = dice.one(profiles)
  const members = Math.min(membersAtMost, Math.max(membersAtLeast, 2, dice.whole(2, 8)))
  const hosts = firstHosts({ members })
  const atMs = Math.min(lengthAtMostMs, 4 * profileSettings(profile).probeIntervalMs)
  const soon = (): number => Math.min(lengthAtMostMs, atMs + dice.time(0, 4000))
  const host = dice.one(hosts)
  const others = hosts.filter((other) => other !== host)
  // The host loses one peer, all but one, or all.
  const spared = dice.one(others)
  const allButOne = others.length > 1 ? others.filter((other) => other !== spared) : others
  const peers = dice.one([[dice.one(others)], allButOne, allButOne, others])
  const kind = peers === others && kinds.includes('mtu') ? 'mtu' : dice.one(kinds)
  const peer = dice.one(peers)
  const lease = { voters: Math.min(members, dice.one([3, 5])), leaseMs: dice.one([2000, 4000]) }
  const [from, to] = dice.chance(0.5) ? [host, peer] : [peer, host]
  const burst = (): { readonly count: number; readonly bytes: number } => ({
    count: dice.whole(1, 3),
    bytes: dice.one([20, 1500, 3000]),
  })
  const steps: readonly Step[] = [
    ...breaks(dice, kind, atMs, host, peers),
    { atMs: soon(), do: 'send', host: from, to, ...burst() },
    { atMs: soon(), do: 'ask', host: to, to: from, ...burst() },
    { atMs, do: 'publish', host: from, ...burst(), fanOut: { via: 'publish', forMs: LASTS_MS, everyMs: 5000 } },
    { atMs, do: 'publish', host: to, ...burst(), fanOut: { via: 'presence', forMs: LASTS_MS, everyMs: 8000 } },
    { atMs: soon(), do: 'call', host, with: 'acquire', lease },
    ...(dice.chance(0.3) ? [{ atMs: soon(), do: 'call', host: peer, with: 'acquire', lease } as const] : []),
    ...mishap(dice, faults, soon(), dice.one(hosts)),
  ]
  const { sealed = faults.includes('stranger') && dice.chance(0.5) } = limits
  return {
    members,
    settings: { profile },
    ...(sealed ? { sealed } : {}),
    ...(faults.includes('refused') ? {} : { silentPorts: true }),
    steps: steps.toSorted((one, other) => one.atMs - other.atMs),
  }
}

/** Outwards, inwards or both. */
function breaks(dice: Dice, kind: 'cut' | 'mtu', atMs: number, host: string, peers: readonly string[]): Step[] {
  const outwards = { from: [host], to: peers }
  const inwards = { from: peers, to: [host] }
  const options = { mtu: dice.round(600, 1200, 100) }
  return dice.one([[outwards], [inwards], [outwards, inwards]]).flatMap((sides): Step[] => {
    if (kind === 'cut') return [{ atMs, do: 'cut', ...sides }]
    return sides.from.flatMap((from) => sides.to.map((to) => ({ atMs, do: 'link', from, to, options })))
  })
}

/** Now and then an end, a relay or a voter is suspended or restarts. */
function mishap(dice: Dice, faults: readonly FaultKind[], atMs: number, host: string): Step[] {
  const kind = dice.one([undefined, undefined, 'pause', 'restart'] as const)
  const forMs = dice.time(500, 8000)
  if (kind === undefined || !faults.includes(kind)) return []
  return [kind === 'pause' ? { atMs, do: 'pause', host, forMs, suspend: true } : { atMs, do: 'restart', host }]
}
