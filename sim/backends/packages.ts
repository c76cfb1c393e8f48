/** Finds the package that a backend runs, in the user's project. */
import { existsSync, readFileSync, realpathSync } from 'node:fs'
import { dirname, isAbsolute, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { SimulationError } from '../kernel/errors.ts'
import { callLocation } from '../service/guard/caller.ts'
import { type Installable, installCommands } from './install-commands.ts'

export interface Requirement extends Installable {
  /** The versions that work. */
  readonly accepts: RegExp
}

export interface InstalledPackage {
  /** A real path. */
  readonly directory: string
  readonly version: string
  /** The `node_modules` in which it was found. */
  readonly nodeModules: string
}

/**
 * Looks from the calling file, and then from the working directory, so it must be called before the first `await`.
 * Throws `SIMULATION_OPTIONS` with the commands that install the package.
 */
export function findPackage(backend: string, requirement: Requirement): InstalledPackage {
  const { name, version, accepts } = requirement
  const searches = [callingDirectory() ?? [], process.cwd()].flat().map(withAncestors)
  const found = searches.flatMap((directories) => nearest(name, directories) ?? [])
  const usable = found.find((each) => accepts.test(each.version))
  if (usable !== undefined) return usable

  const [other] = found
  const problem = other === undefined ? 'it is not installed' : `${other.directory} has version ${other.version}`
  const project = searches.flat().find((directory) => existsSync(join(directory, 'package.json'))) ?? process.cwd()
  const commands = installCommands(requirement, withAncestors(project))
  const headline = `${backend}() needs the package ${name} ${version}, but ${problem}. Run this in ${project}:`
  throw new SimulationError('SIMULATION_OPTIONS', [headline, ...commands].join('\n  '))
}

/** Node's resolver also follows `NODE_PATH`, where pnpm puts the packages of the whole workspace. */
function nearest(name: string, directories: readonly string[]): InstalledPackage | undefined {
  for (const parent of directories) {
    const nodeModules = join(parent, 'node_modules')
    try {
      const directory = realpathSync(join(nodeModules, name))
      const { version } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8')) as { version: string }
      return { directory, version, nodeModules }
    } catch {
      // It is missing or damaged there.
    }
  }
  return undefined
}

function callingDirectory(): string | undefined {
  const file = callLocation().replace(/:\d+$/, '')
  const path = file.startsWith('file:') ? fileURLToPath(file) : file
  return isAbsolute(path) && !/[\\/]node_modules[\\/]/.test(path) ? dirname(path) : undefined
}

function withAncestors(directory: string): readonly string[] {
  return dirname(directory) === directory ? [directory] : [directory, ...withAncestors(dirname(directory))]
}
