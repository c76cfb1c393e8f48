/** Builds the published releases from git history, with the compiler and dependencies of this checkout. */
import { cpSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { output } from '../package/packed.ts'
import { ROOT } from '../repository.ts'

const COMMITS = {
  '0.1': 'e6f91bfaa02d4f03d79ba76d0a25a2844698b514',
  '0.2': 'c7da9aac4b135d4c77fbbec9f9c96f98d52e54a1',
  '0.3': 'd3608e23ef4cb06febbb0072a6b857d43393beae',
  '0.4': '12052acee72e7c59dbb1a4c6fcafdf52e7b1ef13',
  '0.5': 'cc9e92b2f9af711e538361124d5eb915afb4a995',
  '0.6': 'bec366436ec21216fc454aedc9e03267e1f272e1',
  '0.7': '6ddaed1a6a50fc2bb8f969bd91db3b93f7976f45',
  '0.8': '6382df6b4f7d67e0cbc2a8bd11983b3c0cb3b620',
  '0.9': 'a86616b84602c98430cbae47b4fb36abbb0fd45b',
  '0.10': 'a266299137c9222c8cf9ce603a38b8a1349255c6',
} as const

export type Release = keyof typeof COMMITS
export type Version = Release | 'current'

export const RELEASES = Object.keys(COMMITS) as Release[]
export const TSC = join(ROOT, 'node_modules/typescript/bin/tsc')

/** Inside node_modules, releases resolve this checkout's dependencies and are discarded with them. */
const CACHE = join(ROOT, 'node_modules/.cache/rollcall-releases')

/** A release and all later ones. */
export function since(release: Release): Release[] {
  return RELEASES.slice(RELEASES.indexOf(release))
}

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

/** Extracts a release into an empty folder, and runs the steps of its build there. */
async function compile(release: Release, folder: string): Promise<void> {
  const [archive, modules] = [join(folder, 'source.tar'), join(folder, 'node_modules')]
  await output(ROOT, 'git', 'archive', '--output', archive, COMMITS[release]).catch((cause) => {
    throw new Error(`Cannot read release ${release} from git. In a shallow clone, run: git fetch --unshallow`, {
      cause,
    })
  })
  await output(folder, 'tar', '-xf', 'source.tar')
  symlinkSync(join(ROOT, 'node_modules'), modules, 'junction')
  const compilerOptions = { noCheck: true, paths: {} }
  const config = { extends: './tsconfig.json', compilerOptions, include: ['src', 'sim', 'examples'] }
  writeFileSync(join(folder, 'build.json'), JSON.stringify(config))
  await output(folder, process.execPath, TSC, '--project', 'build.json')
  // Since 0.4, a second step embeds the thread and merges the library's modules.
  if (existsSync(join(folder, '.ci/bundle.mjs'))) await output(folder, process.execPath, '.ci/bundle.mjs')
  for (const path of [archive, modules]) rmSync(path)
}

async function build(release: Release): Promise<void> {
  const root = rootOf(release)
  if (existsSync(root)) return
  mkdirSync(CACHE, { recursive: true })
  // Not in the cache: the bundling step takes every file below a node_modules for part of a dependency.
  const workspace = mkdtempSync(join(tmpdir(), 'rollcall-release-'))
  const staging = mkdtempSync(`${root}-`)
  try {
    await compile(release, workspace)
    // Only a rename within one file system is atomic.
    cpSync(workspace, staging, { recursive: true })
    renameSync(staging, root)
  } catch (error) {
    // Test files run in parallel, and another one may have finished the same build first.
    if (!existsSync(root)) throw error
  } finally {
    for (const folder of [workspace, staging]) rmSync(folder, { recursive: true, force: true })
  }
}

await Promise.all(RELEASES.map(build))
