/**
 * Generates the overloaded scenarios of a swarm: every datagram costs its receiver CPU time, and then the cluster scales out,
 * restarts or heals. The members have several times the CPU that they need when idle, so only their own traffic can keep them busy.
 */
import { COMMON_FAULTS, type FaultKind } from '../kernel/faults.ts'
import type { DrawConstraints } from './constraints.ts'
import { Dice } from './dice.ts'
import { IDLE_WINDOW_MS, type InternalScenario } from './internal.ts'
import { firstHosts, type Step } from './scenario.ts'

/** The share of seeds. It is small because each of these scenarios costs as much as several others. */
const SHARE = 0.02

const MEMBERS = [16, 24] as const

/** What one datagram from every member costs. A few slow members then collapse as many faster ones do, and are cheaper to run. */
const ROUND_MS = [650, 900] as const

const IDLE_WITHIN_MS = 30_000

interface Trigger {
  readonly needs: readonly FaultKind[]
  readonly steps: (dice: Dice, hosts: readonly string[], atMs: number) => readonly Step[]
}

const TRIGGERS: readonly Trigger[] = [
  { needs: ['busy'], steps: scaleOut },
  { needs: ['busy', 'restart'], steps: restart },
  { needs: ['busy', 'cut'], steps: splitAndHeal },
]

/** Undefined for most seeds, and if the limits allow no such scenario. */
export function drawOverloaded(seed: number, limits: DrawConstraints): InternalScenario | undefined {
  const { membersAtLeast = 0, membersAtMost = Infinity, lengthAtMostMs = Infinity, faults = COMMON_FAULTS } = limits
  const dice = new Dice(seed, 'overloaded')
  if (!dice.chance(SHARE) || limits.profiles?.includes('lan') === false) return undefined
  const trigger = dice.one(TRIGGERS)
  const [fewest, most] = [Math.max(membersAtLeast, MEMBERS[0]), Math.min(membersAtMost, MEMBERS[1])]
  if (fewest > most || !trigger.needs.every((kind) => faults.includes(kind))) return undefined
  const members = dice.whole(fewest, most)
  const hosts = firstHosts({ members })
  const steps = trigger.steps(dice, hosts, dice.time(1000, 3000))
  const endMs = Math.max(...steps.map(({ atMs }) => atMs)) + IDLE_WITHIN_MS + IDLE_WINDOW_MS
  if (endMs > lengthAtMostMs) return undefined
  const starts = [...hosts.map((host) => ({ atMs: 0, host })), ...steps.filter((step) => step.do === 'add')]
  const load = { lateMs: dice.whole(1, 10), datagramMs: Math.round(dice.whole(...ROUND_MS) / starts.length) }
  const costs = starts.map(({ atMs, host }): Step => ({ atMs, do: 'busy', host, forMs: endMs - atMs, ...load }))
  const { sealed = dice.chance(0.25) && faults.includes('stranger') } = limits
  return {
    seed,
    members,
    warm: true,
    settings: { profile: 'lan' },
    ...(sealed ? { sealed } : {}),
    ...(faults.includes('refused') ? {} : { silentPorts: true }),
    internal: { idleWithinMs: IDLE_WITHIN_MS },
    steps: [...steps, ...costs].toSorted((one, other) => one.atMs - other.atMs),
  }
}

function scaleOut(dice: Dice, { length }: readonly string[], atMs: number): readonly Step[] {
  const everyMs = dice.whole(100, 400)
  const added = firstHosts({ members: length + Math.ceil(length / 4) }).slice(length)
  return added.map((host, index) => ({ atMs: atMs + index * everyMs, do: 'add', host }))
}

function restart(dice: Dice, hosts: readonly string[], atMs: number): readonly Step[] {
  return dice.some(hosts, Math.ceil(hosts.length / 4)).flatMap((host): readonly Step[] => [
    { atMs: atMs + dice.time(0, 300), do: 'leave', host },
    { atMs: atMs + dice.time(3000, 4000), do: 'restart', host },
  ])
}

/** The split lasts until the sides have removed each other. */
function splitAndHeal(dice: Dice, hosts: readonly string[], atMs: number): readonly Step[] {
  const side = dice.some(hosts, dice.whole(Math.ceil(hosts.length / 3), Math.floor(hosts.length / 2)))
  return [
    { atMs, do: 'partition', groups: [side, hosts.filter((host) => !side.includes(host))] },
    { atMs: atMs + dice.time(20_000, 25_000), do: 'heal' },
  ]
}
