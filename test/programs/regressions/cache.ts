/** Keeps the measures of a version on disk. Runs are deterministic, so they hold until the code or its dependencies change. */
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { profileSettings } from '../../../src/protocol/settings/settings.ts'
import { digest, lockedDependencies } from '../../compatibility/store.ts'
import { CHOICES } from './conditions.ts'
import type { Measures } from './observations.ts'

const MEASURING_MODULES = [
  '../../../sim/scenario/dice.js',
  '../../../sim/scenario/scenario.js',
  'measure.js',
  'members.js',
  'observations.js',
  'requests.js',
  'senders.js',
  'service.js',
  'simulator.js',
]

export class Cache {
  readonly #folder: string
  /** The measures that are being taken. Key: file. */
  readonly #pending = new Map<string, Promise<Measures>>()

  /** `root` is the folder of the built version. */
  constructor(folder: string, root: string) {
    const files = [
      ...MEASURING_MODULES.map((name) => join(import.meta.dirname, name)),
      ...['src', 'sim'].flatMap((part) => modulesIn(join(root, 'dist', part))),
    ]
    const code = files.map((file) => readFileSync(file, 'utf8'))
    // The scenarios of every version are timed by the profiles of this checkout.
    const profiles = CHOICES.profile.map((profile) => profileSettings(profile))
    this.#folder = join(folder, digest([code, profiles, lockedDependencies(), process.version]))
    mkdirSync(this.#folder, { recursive: true })
  }

  async get(key: unknown, measure: () => Promise<Measures>): Promise<Measures> {
    const file = join(this.#folder, `${digest(key)}.json`)
    if (existsSync(file)) return JSON.parse(readFileSync(file, 'utf8'))
    const pending = this.#pending.get(file) ?? measure().then((measures) => this.#store(file, measures))
    this.#pending.set(file, pending)
    return pending
  }

  #store(file: string, measures: Measures): Measures {
    writeFileSync(`${file}.${process.pid}`, JSON.stringify(measures))
    renameSync(`${file}.${process.pid}`, file)
    this.#pending.delete(file)
    return measures
  }
}

function modulesIn(folder: string): string[] {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => /\.[cm]?js$/.test(name))
  return names.toSorted().map((name) => join(folder, name))
}
