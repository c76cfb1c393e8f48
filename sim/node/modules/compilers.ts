/** The compilers that a project may have installed. Each returns JavaScript with an inline source map, or undefined if it is missing. */
import { basename, dirname, resolve } from 'node:path'
import { NodeModule } from '../realms.ts'
import type { CompilerOptions } from './tsconfig.ts'

export type Format = 'module' | 'commonjs'

/** A file to compile. */
export interface Unit {
  readonly path: string
  readonly text: string
  readonly format: Format
  /** Undefined without a `tsconfig.json`. */
  readonly project: CompilerOptions | undefined
}

interface Esbuild {
  transformSync(text: string, options: object): { readonly code: string }
}

interface Transpiler<Diagnostic> {
  transpileModule(text: string, options: object): { readonly outputText: string; readonly diagnostics?: Diagnostic[] }
}

interface Position {
  readonly line: number
}

interface Diagnostic {
  readonly file?: { getLineAndCharacterOfPosition(position: number): Position }
  readonly start?: number
  readonly messageText: unknown
}

interface TypeScript extends Transpiler<Diagnostic> {
  convertCompilerOptionsFromJson(json: object, directory: string): { readonly options: object }
  flattenDiagnosticMessageText(text: unknown, newline: string): string
}

interface NativeTypeScript extends Transpiler<{ readonly text: string; readonly startPosition?: Position }> {
  parseJsonConfigFileContent(json: object, place: { configDirectory: string }): { readonly options: object }
}

/** The options that change what the code of a single file does, and that the compilers get as they are. */
const EMIT_OPTIONS = [
  'alwaysStrict',
  'emitDecoratorMetadata',
  'experimentalDecorators',
  'jsxFactory',
  'jsxFragmentFactory',
  'jsxImportSource',
  'strict',
  'verbatimModuleSyntax',
]

/** By path. Each has a process, which ends with this one. Bound: the installed copies of TypeScript. */
const nativeCompilers = new Map<string, NativeTypeScript>()

export function definesClassFields({ useDefineForClassFields, target }: CompilerOptions): boolean {
  return Boolean(useDefineForClassFields ?? !/^es(?:[356]|201\d|202[01])$/i.test(String(target)))
}

export function withEsbuild({ path, text, format, project }: Unit): string | undefined {
  if (!isPermitted('worker', 'child')) return undefined
  const tsx = locate('tsx/package.json', path)
  // Under pnpm, only tsx itself can resolve its esbuild.
  const found = locate('esbuild', path) ?? (tsx && locate('esbuild', tsx))
  if (found === undefined) return undefined
  return load<Esbuild>(found).transformSync(text, {
    loader: path.endsWith('x') ? 'tsx' : 'ts',
    format: format === 'module' ? 'esm' : 'cjs',
    target: `node${process.versions.node}`,
    // Otherwise `import.meta` would silently be empty in CommonJS.
    logOverride: { 'empty-import-meta': 'error' },
    logLevel: 'silent',
    sourcefile: path,
    sourcemap: 'inline',
    tsconfigRaw: { compilerOptions: emitOptions(project) },
  }).code
}

/** TypeScript 5 and 6. */
export function withTypeScript(unit: Unit): string | undefined {
  const { path, text, project = {} } = unit
  const found = locate('typescript', path)
  const typescript = found === undefined ? undefined : load<TypeScript>(found)
  if (typescript?.transpileModule === undefined) return undefined
  // The default for CommonJS depends on the version.
  const esModuleInterop =
    project['esModuleInterop'] ?? (/^commonjs$/i.test(String(project['module'])) ? undefined : true)
  const { outputText, diagnostics } = typescript.transpileModule(text, {
    fileName: basename(path),
    compilerOptions: typescript.convertCompilerOptionsFromJson({ ...tscOptions(unit), esModuleInterop }, '.').options,
    reportDiagnostics: true,
  })
  const error = diagnostics?.find(({ file }) => file !== undefined)
  if (error?.file === undefined) return outputText
  const message = typescript.flattenDiagnosticMessageText(error.messageText, '\n')
  throw syntaxError(message, path, error.file.getLineAndCharacterOfPosition(error.start ?? 0))
}

/** TypeScript 7.1 and later. */
export function withNativeTypeScript(unit: Unit): string | undefined {
  const { path, text } = unit
  const found = isPermitted('child') ? locate('typescript/sync', path) : undefined
  if (found === undefined) return undefined
  const start = (): NativeTypeScript => new (load<{ API: new () => NativeTypeScript }>(found).API)()
  const typescript = nativeCompilers.getOrInsertComputed(found, start)
  // Without a list of files, it would search the directory.
  const config = { compilerOptions: tscOptions(unit), files: [] }
  const { outputText, diagnostics } = typescript.transpileModule(text, {
    fileName: basename(path),
    compilerOptions: typescript.parseJsonConfigFileContent(config, { configDirectory: dirname(path) }).options,
    reportDiagnostics: true,
  })
  const error = diagnostics?.find(({ startPosition }) => startPosition !== undefined)
  if (error?.startPosition === undefined) return outputText
  throw syntaxError(error.text, path, error.startPosition)
}

function emitOptions(project: CompilerOptions = {}): object {
  const { jsx, reactNamespace } = project
  return {
    ...(typeof reactNamespace === 'string' && { jsxFactory: `${reactNamespace}.createElement` }),
    ...Object.fromEntries(Object.entries(project).filter(([name]) => EMIT_OPTIONS.includes(name))),
    useDefineForClassFields: definesClassFields(project),
    // Node cannot run preserved JSX.
    jsx: /^react-jsx/i.test(String(jsx)) ? String(jsx).toLowerCase() : 'react',
  }
}

function tscOptions({ format, project }: Unit): object {
  const module = format === 'module' ? 'esnext' : 'commonjs'
  return { ...emitOptions(project), module, target: 'es2022', inlineSourceMap: true, inlineSources: true }
}

function syntaxError(message: string, path: string, { line }: Position): SyntaxError {
  return new SyntaxError(`${message} (${path}:${line + 1})`)
}

/** Node's permission model may forbid a compiler's thread or process. */
function isPermitted(...scopes: readonly string[]): boolean {
  return scopes.every((scope) => process.permission?.has(scope) !== false)
}

/** In a workspace, the tools may be installed only where the tests run. */
function locate(name: string, path: string): string | undefined {
  for (const parent of [path, resolve('package.json')]) {
    try {
      return NodeModule.createRequire(parent).resolve(name)
    } catch {
      // Not installed there.
    }
  }
  return undefined
}

function load<Exports>(path: string): Exports {
  return NodeModule.createRequire(path)(path) as Exports
}
