/** The scenarios that a property ranges over. */
import { normalizeOptions, resolveSettings, settingProblems } from '../../src/cluster/options.ts'
import { type Profile, profileSettings, SETTING_NAMES, type Settings } from '../../src/protocol/settings/settings.ts'
import type { FaultKind } from '../kernel/faults.ts'
import { Dice } from '../scenario/dice.ts'
import { parseScenario } from '../scenario/parse.ts'
import { MIN_PARTIAL_MEMBERS } from '../scenario/partial/turns.ts'
import { withNames } from '../scenario/renaming.ts'
import { firstHosts, type Scenario } from '../scenario/scenario.ts'
import { targetedScenario } from '../scenario/targeted.ts'
import { type Theme, themeOf } from '../scenario/turns.ts'
import type { Simulation } from '../simulation/simulation.ts'
import { applicationOf } from '../play/options.ts'
import { programScenario } from '../play/programs.ts'
import { DEFAULTS, type Property } from './options.ts'

interface Variation {
  /** The settings that programs chose in an earlier run. They cannot be known before one has run. */
  readonly programSettings?: readonly Settings[]
  /** A kind of fault to leave out. */
  readonly without?: FaultKind | undefined
  /** Whether members may compete for a lease, as in a test of rollcall itself. */
  readonly testsLease?: boolean
  /** Which of the seed's scenarios to generate. Default: the one that a swarm plays. */
  readonly theme?: Theme | undefined
}

export function generateScenario<S, M>(
  property: Property<S, M>,
  seed: number,
  { programSettings = [], theme = themeOf(seed, property.faults), ...variation }: Variation = {},
): Scenario {
  const dice = new Dice(seed, 'property')
  const needed =
    theme === 'partial-partition' && property.membersAtMost >= MIN_PARTIAL_MEMBERS ? MIN_PARTIAL_MEMBERS : 1
  const members = dice.whole(Math.max(needed, property.membersAtLeast), property.membersAtMost)
  const profile = dice.one(property.profiles)
  const settings =
    programSettings.length > 0
      ? programSettings
      : firstHosts({ members, names: property.memberNames }).map((host) => settingsOf(property, profile, host))
  const isEncrypted = requiredEncryption(property) ?? seed % DEFAULTS.encryptEvery === 0
  const scenario = parseScenario({
    ...targetedScenario(seed, { ...property, ...applicationOf(property), ...variation, theme, members, settings }),
    settings: profile === 'lan' ? undefined : { profile },
    sealed: isEncrypted ? true : undefined,
  })
  return withNames(property.program === undefined ? scenario : programScenario(scenario), property.memberNames)
}

export function memberSettings<S, M>(sim: Simulation<S, M>): readonly Settings[] {
  return sim.hosts
    .flatMap((host) => sim.memberOf(host) ?? [])
    .map(({ options }) => resolveSettings(normalizeOptions(options)))
}

/** Falls back to the profile if `options` throws or is not valid, which the run then reports. */
function settingsOf<S, M>({ options }: Property<S, M>, profile: Profile, host: string): Settings {
  try {
    const settings = resolveSettings(normalizeOptions({ profile, ...options?.(host) }))
    const problems = settingProblems(Object.fromEntries(SETTING_NAMES.map((name) => [name, settings[name]])))
    return problems.length === 0 ? settings : profileSettings(profile)
  } catch {
    return profileSettings(profile)
  }
}

/** Undefined if scenarios may differ. Without keys, an attacker can forge any member. */
function requiredEncryption<S, M>({ sealed, faults }: Property<S, M>): boolean | undefined {
  return sealed ?? (faults.includes('stranger') ? true : undefined)
}

/** Conditions may rely on the size and settings that were asked for, so a failure outside them is no counterexample. */
export function isInRange<S, M>(property: Property<S, M>, { members, settings, sealed = false }: Scenario): boolean {
  if (members < property.membersAtLeast) return false
  if (property.program !== undefined) return true
  return property.profiles.includes(settings?.profile ?? 'lan') && sealed === (requiredEncryption(property) ?? sealed)
}
