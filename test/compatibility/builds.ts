/** Builds the last release from git history on demand, with the compiler and dependencies of this checkout. */
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { output } from '../package/packed.ts'
import { ROOT } from '../repository.ts'
import { digest, lockedDependencies, outputSync, storeFolder } from './store.ts'

const COMMITS = {
  '0.20': '479ea0f9d5662a4be9fc5e2aca79f9032e88ef05',
} as const

export type Release = keyof typeof COMMITS
export type Version = Release | 'current'
type Command = 'rollcall' | 'rollcall-sim'

const RELEASES = Object.keys(COMMITS) as Release[]
export const LAST_RELEASE = RELEASES.at(-1)!
export const TSC = join(ROOT, 'node_modules/typescript/bin/tsc')

/** Inside node_modules, a release resolves this checkout's dependencies. */
const UNPACKED = join(ROOT, 'node_modules/.cache/rollcall-releases')

const roots = new Map<Version, string>([['current', ROOT]])

/**
 * The root folder of a version's built package. The first use of a release blocks for seconds, so it must come before
 * anything that is timed, and before members start in this process.
 */
export function rootOf(version: Version): string {
  const root = roots.get(version) ?? unpack(version as Release)
  roots.set(version, root)
  return root
}

/** The root folder that a program's flag names: a built folder, `current` or a release. */
export function folderOf(flag: string, version: string): string {
  if (version === 'current') return resolve(ROOT)
  if (existsSync(join(version, 'dist/sim'))) return resolve(version)
  const release = RELEASES.find((one) => one === version)
  if (release !== undefined) return rootOf(release)
  throw new Error(`--${flag} must be a built folder, current, or one of ${RELEASES.join(', ')}; got ${version}`)
}

/** Loads an entry point of a version through its `exports`, bypassing the test runner's transforms. */
export function load(version: Version, entry = 'rollcall') {
  return loadFrom(rootOf(version), entry)
}

/** The same for the root folder of a built package. */
export function loadFrom(root: string, entry = 'rollcall') {
  return createRequire(join(root, 'package.json'))(entry)
}

/** Loads a module that the package does not export, such as `sim/cli/worlds`, from the copy for test programs. */
export function loadInternal(root: string, module: string) {
  return loadFrom(root, `./dist/test/rollcall/${module}.js`)
}

/** The entry file of a version's command. */
export function programOf(version: Version, name: Command): string {
  return join(rootOf(version), load(version, './package.json').bin[name])
}

/** Runs a version's command, which must succeed, and returns its standard output. */
export function cli(version: Version, name: Command, ...args: string[]): Promise<string> {
  return output(rootOf(version), process.execPath, programOf(version, name), ...args)
}

/** The name by which git knows a release. */
function commitOf(release: Release): string {
  try {
    return outputSync(ROOT, 'git', 'rev-parse', '--verify', `${COMMITS[release]}^{commit}`).trim()
  } catch (cause) {
    throw new Error(`Cannot read release ${release} from git. In a shallow clone, run: git fetch --unshallow`, {
      cause,
    })
  }
}

/** Copies the sources of a release into a folder: the given paths, or all. It builds nothing. */
export function extract(release: Release, folder: string, ...paths: string[]): void {
  const archive = join(folder, 'source.tar')
  outputSync(ROOT, 'git', 'archive', '--output', archive, commitOf(release), ...paths)
  outputSync(folder, 'tar', '-xf', 'source.tar')
  rmSync(archive)
}

/** Unpacks the stored build of a release into this checkout. Builds it first if no checkout has done so. */
function unpack(release: Release): string {
  const name = `${release}-${digest([COMMITS[release], lockedDependencies()])}`
  return createOnce(join(UNPACKED, name), (root) => {
    const archive = createOnce(join(storeFolder('releases'), `${name}.tar`), (file) => build(release, file))
    mkdirSync(root)
    outputSync(root, 'tar', '-xf', archive)
  })
}

function build(release: Release, archive: string): void {
  // Not in a node_modules: the bundling step takes every file below one for part of a dependency.
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-release-'))
  try {
    extract(release, folder)
    const modules = join(folder, 'node_modules')
    symlinkSync(join(ROOT, 'node_modules'), modules, 'junction')
    outputSync(folder, process.execPath, '.ci/build.mjs')
    rmSync(modules)
    outputSync(folder, 'tar', '-cf', archive, '.')
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

/** Unless the path exists, lets `create` make it under another name, so that nobody sees it unfinished. */
function createOnce(path: string, create: (draft: string) => void): string {
  if (existsSync(path)) return path
  mkdirSync(dirname(path), { recursive: true })
  // Only a rename within one file system is atomic.
  const staging = mkdtempSync(`${path}-`)
  try {
    create(join(staging, 'draft'))
    renameSync(join(staging, 'draft'), path)
  } catch (error) {
    // Test files run in parallel, and another one may have finished first.
    if (!existsSync(path)) throw error
  } finally {
    rmSync(staging, { recursive: true, force: true })
  }
  return path
}
