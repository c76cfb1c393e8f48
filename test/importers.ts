import { importsOf, repositoryFiles } from './repository.ts'

/** The quick and slow files that import one of the modules, directly or through helpers. The paths start below `test`. */
export function testsThatImport(modules: readonly string[]): string[] {
  const files = repositoryFiles().filter((path) => path.startsWith('test/') && path.endsWith('.ts'))
  const importers = Map.groupBy(
    files.flatMap((path) => importsOf(path).map((imported) => ({ path, imported }))),
    ({ imported }) => imported,
  )
  const found = new Set(modules)
  // The loop also visits what it adds.
  for (const module of found) for (const { path } of importers.get(module) ?? []) found.add(path)
  return [...found].filter((path) => /(?<!\.release)\.test\.ts$/.test(path)).map((path) => path.slice('test/'.length))
}
