/** Compiles a file as tsx does, with the project's esbuild. */
import { findInstalled, isPermitted, loadInstalled } from './installed.ts'
import { definesClassFields, runnableJsx, type Unit } from './unit.ts'

interface Esbuild {
  transformSync(text: string, options: object): { readonly code: string }
}

export function findEsbuild(path: string): string | undefined {
  const tsx = findInstalled('tsx/package.json', path)
  // Under pnpm, only tsx itself can resolve its esbuild.
  return findInstalled('esbuild', path) ?? (tsx && findInstalled('esbuild', tsx))
}

/** Returns JavaScript with an inline source map, or undefined without esbuild. */
export function withEsbuild({ path, text, format, project = {} }: Unit): string | undefined {
  const found = isPermitted('worker', 'child') ? findEsbuild(path) : undefined
  if (found === undefined) return undefined
  const { reactNamespace } = project
  const compilerOptions = {
    ...(typeof reactNamespace === 'string' && { jsxFactory: `${reactNamespace}.createElement` }),
    ...project,
    useDefineForClassFields: definesClassFields(project),
    jsx: runnableJsx(project),
  }
  return loadInstalled<Esbuild>(found).transformSync(text, {
    loader: path.endsWith('x') ? 'tsx' : 'ts',
    format: format === 'module' ? 'esm' : 'cjs',
    target: `node${process.versions.node}`,
    // Otherwise `import.meta` would silently be empty in CommonJS.
    logOverride: { 'empty-import-meta': 'error' },
    logLevel: 'silent',
    sourcefile: path,
    sourcemap: 'inline',
    tsconfigRaw: { compilerOptions },
  }).code
}
