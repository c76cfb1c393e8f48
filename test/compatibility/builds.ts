/** Builds the published releases from git history, with the compiler and dependencies of this checkout. */
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { output } from '../package/packed.ts'
import { ROOT } from '../repository.ts'

const COMMITS = {
  '0.1': 'e6f91bfaa02d4f03d79ba76d0a25a2844698b514',
  '0.2': 'c7da9aac4b135d4c77fbbec9f9c96f98d52e54a1',
  '0.3': 'd3608e23ef4cb06febbb0072a6b857d43393beae',
} as const

export type Release = keyof typeof COMMITS
export type Version = Release | 'current'

export const RELEASES = Object.keys(COMMITS) as Release[]
export const TSC = join(ROOT, 'node_modules/typescript/bin/tsc')

/** Inside node_modules, releases resolve this checkout's dependencies and are discarded with them. */
const CACHE = join(ROOT, 'node_modules/.cache/rollcall-releases')

/** The root folder of a version's built package. */
export function rootOf(version: Version): string {
  return version === 'current' ? ROOT : join(CACHE, COMMITS[version])
}

/** Loads an entry point of a version through its `exports`, bypassing the test runner's transforms. */
export function load(version: Version, entry = 'rollcall') {
  return createRequire(join(rootOf(version), 'package.json'))(entry)
}

/** Runs a version's command, which must succeed, and returns its standard output. */
export function cli(version: Version, name: 'rollcall' | 'rollcall-sim', ...args: string[]): Promise<string> {
  return output(rootOf(version), process.execPath, load(version, './package.json').bin[name], ...args)
}

async function build(release: Release): Promise<void> {
  const root = rootOf(release)
  if (existsSync(root)) return
  mkdirSync(CACHE, { recursive: true })
  const staging = mkdtempSync(`${root}-`)
  try {
    await output(ROOT, 'git', 'archive', '--output', join(staging, 'source.tar'), COMMITS[release]).catch((cause) => {
      throw new Error(`Cannot read release ${release} from git. In a shallow clone, run: git fetch --unshallow`, {
        cause,
      })
    })
    await output(staging, 'tar', '-xf', 'source.tar')
    const compilerOptions = { noCheck: true, paths: {} }
    const config = { extends: './tsconfig.json', compilerOptions, include: ['src', 'sim', 'examples'] }
    writeFileSync(join(staging, 'build.json'), JSON.stringify(config))
    await output(staging, process.execPath, TSC, '--project', 'build.json')
    renameSync(staging, root)
  } catch (error) {
    // Test files run in parallel, and another one may have finished the same build first.
    if (!existsSync(root)) throw error
  } finally {
    rmSync(staging, { recursive: true, force: true })
  }
}

await Promise.all(RELEASES.map(build))
