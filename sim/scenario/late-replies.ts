/**
 * Generates scenarios in which a member leaves while its large replies are under way, and its caller is briefly paused
 * or unreachable. There is no other fault, so the replies have to arrive.
 */
import type { Profile } from '../../src/protocol/settings/settings.ts'
import { COMMON_FAULTS } from '../kernel/faults.ts'
import type { Dice } from './dice.ts'
import type { Limits } from './heavy-load.ts'
import { firstHosts, type Scenario, type Step } from './scenario.ts'

/** The share of seeds. */
const SHARE = 0.05

/** `wan` is missing: its members take too long to meet. */
const PROFILES: readonly Profile[] = ['lan', 'local']

/** Every step is over by then. */
const LENGTH_MS = 6000

/** Undefined for most seeds, and if the limits allow no such scenario. */
export function drawLateReplies(dice: Dice, limits: Limits): Omit<Scenario, 'seed'> | undefined {
  const { membersAtLeast, membersAtMost, lengthAtMostMs, faults = COMMON_FAULTS } = limits
  const profiles = PROFILES.filter((profile) => limits.profiles?.includes(profile) ?? true)
  const kinds = (['pause', 'cut'] as const).filter((kind) => faults.includes(kind))
  const fits = kinds.length > 0 && profiles.length > 0 && membersAtMost >= 2 && lengthAtMostMs >= LENGTH_MS
  if (!dice.chance(SHARE) || !fits) return undefined
  const members = Math.min(membersAtMost, Math.max(membersAtLeast, dice.whole(2, 8)))
  const hosts = firstHosts({ members })
  const caller = dice.one(hosts)
  const responder = dice.one(hosts.filter((host) => host !== caller))
  const count = Math.round(dice.scaled(1, 200))
  const bytes = Math.ceil(dice.scaled(100_000, 600_000) / count)
  const askMs = dice.whole(4000, 5000)
  // The transfer takes a few round trips.
  const atMs = askMs + dice.whole(2, 8)
  const forMs = dice.scaled(100, 700)
  const [from, to] = dice.chance(0.5) ? [caller, responder] : [responder, caller]
  const outage: readonly Step[] =
    dice.one(kinds) === 'pause'
      ? [{ atMs, do: 'pause', host: caller, forMs }]
      : [
          { atMs, do: 'cut', from: [from], to: [to] },
          { atMs: atMs + forMs, do: 'heal' },
        ]
  const steps: readonly Step[] = [
    { atMs: askMs, do: 'ask', host: caller, to: responder, count, bytes },
    ...outage,
    { atMs: atMs + Math.round(dice.scaled(1, forMs)), do: 'leave', host: responder },
  ]
  const { sealed = faults.includes('stranger') && dice.chance(0.5) } = limits
  return {
    members,
    settings: { profile: dice.one(profiles) },
    ...(sealed ? { sealed } : {}),
    ...(faults.includes('refused') ? {} : { silentPorts: true }),
    steps: steps.toSorted((one, other) => one.atMs - other.atMs),
  }
}
