/** Finds the tests that do something else in a full run. The others would only repeat an earlier tier. */
import { importsOf, repositoryFiles } from './repository.ts'

/** These modules give a full run its other seeds and sizes. */
const SOURCES: readonly string[] = ['fast-check', 'test/full.ts', 'test/seeds.ts']

/** The quick and slow files that import one of them, directly or through helpers. The paths start below `test`. */
export function varyingTests(): string[] {
  const files = repositoryFiles().filter((path) => path.startsWith('test/') && path.endsWith('.ts'))
  const importers = Map.groupBy(
    files.flatMap((path) => importsOf(path).map((imported) => ({ path, imported }))),
    ({ imported }) => imported,
  )
  const found = new Set(SOURCES)
  // The loop also visits what it adds.
  for (const module of found) for (const { path } of importers.get(module) ?? []) found.add(path)
  return [...found].filter((path) => /(?<!\.release)\.test\.ts$/.test(path)).map((path) => path.slice('test/'.length))
}
