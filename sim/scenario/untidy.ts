/**
 * Generates the untidy scenarios of a swarm: clusters as production has them, with default names, a past, neighbours
 * and no seed. Each has one or more situations and no other fault, so little excuses a failure.
 */
import { type Profile, profileSettings } from '../../src/protocol/settings/settings.ts'
import { COMMON_FAULTS, type FaultKind } from '../kernel/faults.ts'
import { firstAddress } from '../machine/machine.ts'
import type { DrawConstraints } from './constraints.ts'
import { Dice } from './dice.ts'
import { type InternalScenario, needsFixedNames } from './internal.ts'
import { firstHosts, type Scenario, SEEDS, type Step } from './scenario.ts'

/** The share of seeds. */
const SHARE = 0.12

/** The share of the other scenarios whose members have default names, if they can. */
const DEFAULT_NAMES = 0.25

/** `wan` is missing: its scenarios would have to be five times as long. */
const PROFILES: readonly Profile[] = ['lan', 'local']

/** Two members must outlive the seeds. */
const FEWEST = SEEDS + 2

/** Every situation has begun by then. */
const LENGTH_MS = 12_000

/** The chance of each situation beside the main one. */
const BESIDES = 0.2

/** What the situations of a scenario share. */
interface Stage {
  readonly hosts: readonly string[]
  readonly intervalMs: number
  /** The longest one-way delay. */
  readonly latencyMs: number
}

interface Situation {
  readonly name: string
  readonly kinds: readonly FaultKind[]
  /** A process that starts must find the others. */
  readonly needsSeeds?: boolean
  readonly steps: (dice: Dice, stage: Stage) => readonly Step[]
}

const FOREIGN_HOST = 'foreign'

const SEEDLESS: Situation = { name: 'seedless', kinds: ['vanish', 'cut'], steps: partitionWithoutSeeds }

const SITUATIONS: readonly Situation[] = [
  SEEDLESS,
  { name: 'restarts', kinds: ['crash', 'restart'], needsSeeds: true, steps: restartsInPlace },
  { name: 'joiners', kinds: ['vanish'], needsSeeds: true, steps: deathsDuringJoins },
  { name: 'hidden death', kinds: ['vanish', 'cut'], needsSeeds: true, steps: deathBehindPartition },
  { name: 'neighbour', kinds: ['vanish', 'readdressed', 'address-reuse'], steps: addressToForeignCluster },
  { name: 'slow member', kinds: ['spike', 'pause'], steps: slowMember },
]

/** Undefined for most seeds, and if the limits allow no such scenario. */
export function drawUntidy(seed: number, limits: DrawConstraints): InternalScenario | undefined {
  const {
    membersAtLeast = FEWEST,
    membersAtMost = Infinity,
    lengthAtMostMs = LENGTH_MS,
    faults = COMMON_FAULTS,
  } = limits
  const dice = new Dice(seed, 'untidy')
  const profiles = PROFILES.filter((profile) => limits.profiles?.includes(profile) ?? true)
  const isAllowed = ({ kinds }: Situation): boolean => kinds.every((kind) => faults.includes(kind))
  const fits =
    SITUATIONS.some(isAllowed) && profiles.length > 0 && membersAtMost >= FEWEST && lengthAtMostMs >= LENGTH_MS
  if (!dice.chance(SHARE) || !fits) return undefined
  const profile = dice.one(profiles)
  const members = Math.min(membersAtMost, Math.max(membersAtLeast, dice.whole(FEWEST, 12)))
  const latencyMs = dice.one([1, 5, 12])
  const main = dice.one(SITUATIONS)
  const hasSeeds = main !== SEEDLESS
  const stage = { hosts: firstHosts({ members }), intervalMs: profileSettings(profile).probeIntervalMs, latencyMs }
  const goesWithMain = (other: Situation): boolean => (hasSeeds ? other !== SEEDLESS : other.needsSeeds !== true)
  const situations = SITUATIONS.filter((one) => (dice.chance(BESIDES) && goesWithMain(one)) || one === main)
  const steps = situations.filter(isAllowed).flatMap((one) => one.steps(new Dice(seed, 'untidy', one.name), stage))
  const history = { count: dice.whole(100, 600), everyMs: dice.scaled(1000, 300_000) }
  const hasHistory = dice.chance(0.3) || !hasSeeds
  const hasForeign = steps.some((step) => step.do === 'add' && step.host === FOREIGN_HOST)
  const { sealed = dice.chance(0.5) && faults.includes('stranger') } = limits
  return {
    seed,
    members,
    warm: true,
    settings: { profile },
    ...(sealed ? { sealed } : {}),
    network: { latencyMs: [latencyMs / 2, latencyMs] },
    ...(faults.includes('refused') ? {} : { silentPorts: true }),
    internal: {
      defaultNames: true,
      ...(hasHistory ? { history } : {}),
      ...(hasForeign ? { foreign: [FOREIGN_HOST] } : {}),
    },
    steps: steps.toSorted((one, other) => one.atMs - other.atMs),
  }
}

/** Lets default names meet every other kind of fault. */
export function sometimesWithDefaultNames(scenario: Scenario): InternalScenario {
  const isChosen = new Dice(scenario.seed, 'default names').chance(DEFAULT_NAMES) && !needsFixedNames(scenario)
  return isChosen ? { ...scenario, internal: { defaultNames: true } } : scenario
}

/** The seeds go for good, and then a partition lasts until both sides have removed each other. */
function partitionWithoutSeeds(dice: Dice, { hosts, intervalMs }: Stage): readonly Step[] {
  const others = hosts.slice(SEEDS)
  const atMs = dice.time(3000, LENGTH_MS)
  return [
    ...hosts.slice(0, SEEDS).map((host): Step => ({ atMs: dice.time(0, 3000), do: 'vanish', host })),
    { atMs, do: 'partition', groups: [dice.some(others, dice.whole(1, Math.floor(others.length / 2)))] },
    { atMs: atMs + dice.time(20 * intervalMs, 40 * intervalMs), do: 'heal' },
  ]
}

/** A supervisor restarts killed processes at their addresses, some in a crash loop. */
function restartsInPlace(dice: Dice, { hosts }: Stage): readonly Step[] {
  // The two that are left out are the victims of other situations.
  return dice.some(hosts.slice(0, -1).toSpliced(SEEDS, 1), dice.whole(1, 2)).flatMap((host) => {
    let atMs = dice.time(0, 3000)
    return Array.from({ length: dice.whole(1, 3) }).flatMap((): readonly Step[] => {
      const crashMs = (atMs += dice.delay(1, 1500))
      return [
        { atMs: crashMs, do: 'crash', host },
        { atMs: (atMs += dice.delay(1, 1500)), do: 'restart', host },
      ]
    })
  })
}

/** A join takes some round trips, so only a part of the cluster has validated these newcomers. */
function deathsDuringJoins(dice: Dice, { latencyMs }: Stage): readonly Step[] {
  return Array.from({ length: dice.whole(2, 5) }).flatMap((_, index): readonly Step[] => {
    const [host, atMs] = [`joiner${index}`, dice.time(0, LENGTH_MS - 1000)]
    return [
      { atMs, do: 'add', host },
      { atMs: atMs + dice.time(3 * latencyMs, 9 * latencyMs), do: 'vanish', host },
    ]
  })
}

/** A member changes its metadata behind a partition, and dies so late that its side still vouches for it. */
function deathBehindPartition(dice: Dice, { hosts, intervalMs }: Stage): readonly Step[] {
  const host = hosts.at(-1) as string
  const atMs = dice.time(0, 3000)
  const healMs = atMs + dice.time(15 * intervalMs, 25 * intervalMs)
  return [
    { atMs, do: 'partition', groups: [[...dice.some(hosts.slice(0, -1), dice.whole(1, 2)), host]] },
    { atMs: healMs - 4 * intervalMs, do: 'metadata', host, metadata: 'changed' },
    { atMs: healMs - dice.delay(1, 2 * intervalMs), do: 'vanish', host },
    { atMs: healMs, do: 'heal' },
  ]
}

/**
 * A dead member's address passes to another cluster, before or after its peers have noticed the death.
 * Replies to its last datagrams have arrived by then.
 */
function addressToForeignCluster(dice: Dice, { hosts, intervalMs }: Stage): readonly Step[] {
  const diedMs = dice.time(0, 2000)
  const atMs = diedMs + dice.delay(2 * intervalMs, 10_000)
  return [
    { atMs: diedMs, do: 'vanish', host: hosts[SEEDS] as string },
    { atMs, do: 'add', host: FOREIGN_HOST },
    { atMs, do: 'addresses', host: FOREIGN_HOST, addresses: [firstAddress(SEEDS)] },
  ]
}

/** All that one member sends is delayed by a varying amount, while others stall for less than a suspicion lasts. */
function slowMember(dice: Dice, { hosts, intervalMs, latencyMs }: Stage): readonly Step[] {
  const slow = dice.one(hosts)
  const others = hosts.filter((host) => host !== slow)
  // Later than the replies to a dead member, which must not reach the next occupant of its address.
  const atMs = dice.time(3000, 4000)
  const mostMs = dice.time(intervalMs / 2, 2 * intervalMs)
  const options = { latencyMs: [latencyMs, mostMs], spikes: { chance: 0.05, ms: mostMs } } as const
  return [
    ...others.map((to): Step => ({ atMs, do: 'link', from: slow, to, options })),
    ...dice.some(others, 2).map((host): Step => {
      return {
        atMs: dice.time(LENGTH_MS / 2, LENGTH_MS),
        do: 'pause',
        host,
        forMs: dice.time(intervalMs, 2.5 * intervalMs),
      }
    }),
  ]
}
