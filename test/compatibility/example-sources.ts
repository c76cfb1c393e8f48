/** Finds the releases in which an example is the same program. It reads git, and builds nothing. */
import { posix } from 'node:path'
import { ROOT } from '../repository.ts'
import { commitOf, newestOfEach, type Release } from './builds.ts'
import { outputSync } from './store.ts'

interface Source {
  readonly hash: string
  /** The files that it names in a string: its imports, and the programs that it starts. */
  readonly references: string[]
}

const QUOTED_PATH = `['"\`][[:alnum:]_./-]+\\.[[:alpha:]]+['"\`]`

const sourcesByRelease = new Map<Release, Map<string, Source>>()

/** A compiled file has the name of its source. */
function sourceName(path: string): string {
  return path.replace(/\.js$/, '.ts')
}

/** Key: the path below `examples`. */
function readSources(release: Release): Map<string, Source> {
  const tree = `${commitOf(release)}:examples`
  const sources = new Map<string, Source>()
  for (const [, hash, path] of outputSync(ROOT, 'git', 'ls-tree', '-r', tree).matchAll(/(\w+)\t(.+)/g)) {
    sources.set(sourceName(path), { hash, references: [] })
  }
  const flags = ['-zoIE', '--no-color', '--no-line-number', '--no-column']
  const found = outputSync(ROOT, 'git', 'grep', ...flags, QUOTED_PATH, tree)
  for (const [, path, reference] of found.matchAll(/:examples:(.+)\0.(.+)./g)) {
    sources.get(sourceName(path))!.references.push(sourceName(posix.join(posix.dirname(path), reference)))
  }
  return sources
}

/** Is equal in two releases if the example and all files that it reaches are. A path that ends in `/` is a whole folder. */
export function fingerprintOf(release: Release, path: string): string {
  const sources = sourcesByRelease.get(release) ?? readSources(release)
  sourcesByRelease.set(release, sources)
  const isEntry = (name: string): boolean => (path.endsWith('/') ? name.startsWith(path) : name === sourceName(path))
  const reached = new Set([...sources.keys()].filter(isEntry))
  if (reached.size === 0) throw new Error(`Release ${release} has no examples/${path}`)
  for (const name of reached) for (const reference of sources.get(name)?.references ?? []) reached.add(reference)
  return [...reached].map((name) => `${name} ${sources.get(name)?.hash}`).join('\n')
}

/** One release for each form of an example. */
export function distinct(releases: readonly Release[], path: string): Release[] {
  return newestOfEach(releases, (release) => fingerprintOf(release, path))
}
