/** Where the measures of a version are kept, and what they depend on. */
import { join } from 'node:path'
import { profileSettings } from '../../../src/protocol/settings/settings.ts'
import { ResultCache } from '../../compatibility/result-cache.ts'
import { CHOICES } from './conditions.ts'
import type { Measures } from './observations.ts'

const MEASURING_MODULES = [
  '../../rollcall/sim/scenario/dice.js',
  '../../rollcall/sim/scenario/scenario.js',
  'measure.js',
  'members.js',
  'observations.js',
  'requests.js',
  'senders.js',
  'service.js',
  'simulator.js',
]

export class Cache extends ResultCache<Measures> {
  /** `root` is the folder of the built version. */
  constructor(folder: string, root: string) {
    const modules = MEASURING_MODULES.map((name) => join(import.meta.dirname, name))
    // The scenarios of every version are timed by the profiles of this checkout.
    const profiles = CHOICES.profile.map((profile) => profileSettings(profile))
    super(folder, root, modules, profiles)
  }
}
