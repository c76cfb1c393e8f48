/** The protocol settings of the user's members, to which a search fits its outages. */
import { normalizeOptions, resolveSettings, settingProblems } from '../../src/cluster/options.ts'
import {
  type Profile,
  PROFILES,
  profileSettings,
  SETTING_NAMES,
  type Settings,
} from '../../src/protocol/settings/settings.ts'
import type { RunOptions } from '../play/options.ts'
import { MOST as MOST_DRAWN_MEMBERS } from '../scenario/draw.ts'
import { firstHosts } from '../scenario/scenario.ts'
import { ownOptions } from '../simulation/options.ts'
import type { Simulation } from '../simulation/simulation.ts'
import type { OpenLimits } from './options.ts'

/** By profile: the settings of each host that a scenario may start with. Empty if the code sets no options. */
export type HostSettings = Readonly<Partial<Record<Profile, readonly Settings[]>>>

export function hostSettings<S, M>(
  { options }: RunOptions<S, M>,
  { profiles = PROFILES, membersAtMost = MOST_DRAWN_MEMBERS, memberNames }: OpenLimits,
): HostSettings {
  if (options === undefined) return {}
  const hosts = firstHosts({ members: membersAtMost, names: memberNames })
  return Object.fromEntries(
    profiles.map((profile) => [profile, hosts.map((host) => settingsOf<S, M>(options, profile, host))]),
  )
}

export function memberSettings<S, M>(sim: Simulation<S, M>): readonly Settings[] {
  return sim.hosts
    .flatMap((host) => sim.memberOf(host) ?? [])
    .map(({ options }) => resolveSettings(normalizeOptions(options)))
}

/** Falls back to the profile if `options` throws or is not valid, which the run then reports. */
function settingsOf<S, M>(options: RunOptions<S, M>['options'], profile: Profile, host: string): Settings {
  try {
    const settings = resolveSettings(normalizeOptions({ profile, ...ownOptions(options, host) }))
    const problems = settingProblems(Object.fromEntries(SETTING_NAMES.map((name) => [name, settings[name]])))
    return problems.length === 0 ? settings : profileSettings(profile)
  } catch {
    return profileSettings(profile)
  }
}
