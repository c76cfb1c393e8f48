/** One interface to the API of TypeScript 5 and 6, and to that of 7.1 and later. TypeScript 7.0 has none that emits. */
import { basename, dirname } from 'node:path'
import { findInstalled, isPermitted, loadInstalled } from './installed.ts'

/** Compiler options, as `tsconfig.json` has them. */
export type Options = Readonly<Record<string, unknown>>

/** Both ways of compiling throw a `SyntaxError` with the file and line. */
export interface Tsc {
  /** From version 7 on, it runs in a process of its own. */
  readonly major: number
  /** The project of the file `config`, and the files `extra`. */
  open(config: string, extra: readonly string[], overrides: Options): Program
  /** Compiles one file, without the types of others. */
  transpile(path: string, text: string, options: Options): string
}

export interface Program {
  /** With all that its files import. */
  paths(): readonly string[]
  /** The text that it has read. Undefined for a file that is not part of it. */
  textOf(path: string): string | undefined
  /** Undefined for a file that has no output. */
  emit(path: string): string | undefined
  close(): void
}

interface Position {
  readonly line: number
}

interface Parsed {
  readonly fileNames: readonly string[]
  readonly options: Options
}

interface Transpiler<Diagnostic> {
  transpileModule(text: string, options: object): { readonly outputText: string; readonly diagnostics?: Diagnostic[] }
}

interface SourceFile {
  readonly text: string
}

interface ClassicDiagnostic {
  readonly file?: { getLineAndCharacterOfPosition(position: number): Position }
  readonly start?: number
  readonly messageText: unknown
}

interface ClassicHost {
  readFile(path: string): string | undefined
  getSourceFile(path: string, settings: object, ...rest: unknown[]): SourceFile | undefined
}

interface ClassicProgram {
  getSourceFiles(): readonly { readonly fileName: string }[]
  getSourceFile(path: string): SourceFile | undefined
  getSyntacticDiagnostics(file: SourceFile): readonly ClassicDiagnostic[]
  emit(file: SourceFile, write: (path: string, text: string) => void): unknown
}

interface ClassicApi extends Transpiler<ClassicDiagnostic> {
  readonly version: string
  readonly sys: object
  readonly JSDocParsingMode?: { readonly ParseForTypeErrors: number }
  convertCompilerOptionsFromJson(json: object, directory: string): Pick<Parsed, 'options'>
  getParsedCommandLineOfConfigFile(path: string, overrides: undefined, host: object): Parsed
  createCompilerHost(options: object): ClassicHost
  createProgram(files: readonly string[], options: object, host: object): ClassicProgram
  flattenDiagnosticMessageText(text: unknown, newline: string): string
}

interface NativeDiagnostic {
  readonly text: string
  readonly startPosition?: Position
}

interface NativeProgram {
  getSourceFileNames(): readonly string[]
  getSourceFile(path: string): SourceFile | undefined
  getSyntacticDiagnostics(path: string): readonly NativeDiagnostic[]
  getJavaScriptEmit(paths: readonly string[]): { readonly outputFiles: ReadonlyMap<string, SourceFile> }
  dispose(): void
}

interface NativeApi extends Transpiler<NativeDiagnostic> {
  parseConfigFile(path: string): Parsed
  parseJsonConfigFileContent(json: object, place: { configDirectory: string }): Parsed
  createProgram(files: readonly string[], options: object): NativeProgram
}

/** By path. A native one has a process, which ends with this one. Bound: the installed copies of TypeScript. */
const compilers = new Map<string, Tsc | undefined>()

/** The TypeScript of the project that has the file `path`. */
export function findTsc(path: string): Tsc | undefined {
  const main = findInstalled('typescript', path)
  return main === undefined ? undefined : compilers.getOrInsertComputed(main, startTsc)
}

function startTsc(main: string): Tsc | undefined {
  const api = loadInstalled<ClassicApi>(main)
  const major = Number.parseInt(api.version)
  if (major < 7) return classicTsc(api, major)
  // Only this copy counts. In version 7.0, the search would go on to another one.
  const native = isPermitted('child') ? findInstalled('typescript/sync', main) : undefined
  return native?.startsWith(dirname(dirname(main))) ? nativeTsc(native, major) : undefined
}

function classicTsc(api: ClassicApi, major: number): Tsc {
  const convert = (json: Options): object => api.convertCompilerOptionsFromJson(json, '.').options
  const check = (path: string, diagnostics: readonly ClassicDiagnostic[] = []): void => {
    const { file, start = 0, messageText } = diagnostics.find((each) => each.file !== undefined) ?? {}
    if (file === undefined) return
    const message = api.flattenDiagnosticMessageText(messageText, '\n')
    throw syntaxError(message, path, file.getLineAndCharacterOfPosition(start))
  }
  /** By path and settings. Bound: the declaration files of the projects. */
  const declarations = new Map<string, WeakRef<SourceFile>>()
  // Parsing the types of packages is most of the work, and the projects of a workspace have the same ones.
  const sharingDeclarations = (host: ClassicHost): ClassicHost => ({
    ...host,
    getSourceFile(path, settings, ...rest) {
      if (!/\.d\.[cm]?ts$/.test(path)) return host.getSourceFile(path, settings, ...rest)
      const key = JSON.stringify([path, settings], ['languageVersion', 'impliedNodeFormat'])
      const known = declarations.get(key)?.deref()
      if (known !== undefined && known.text === host.readFile(path)) return known
      const file = host.getSourceFile(path, settings, ...rest)
      if (file !== undefined) declarations.set(key, new WeakRef(file))
      return file
    },
  })
  return {
    major,
    open(config, extra, overrides) {
      const parsed = api.getParsedCommandLineOfConfigFile(config, undefined, api.sys)
      const options = {
        ...merged(parsed.options, overrides, convert),
        // Nothing is written, so an output may have the path of an input.
        suppressOutputPathCheck: true,
        // The built-in types reach the output only as metadata.
        ...(parsed.options['emitDecoratorMetadata'] !== true && { noLib: true }),
      }
      const jsDocParsingMode = api.JSDocParsingMode?.ParseForTypeErrors
      const host = { ...sharingDeclarations(api.createCompilerHost(options)), jsDocParsingMode }
      // It can take hundreds of megabytes of the test's heap, and is rarely needed once a program has started.
      let held: WeakRef<ClassicProgram> | undefined
      const current = (): ClassicProgram => {
        const program = held?.deref() ?? api.createProgram([...parsed.fileNames, ...extra], options, host)
        held = new WeakRef(program)
        return program
      }
      return {
        paths: () =>
          current()
            .getSourceFiles()
            .map(({ fileName }) => fileName),
        textOf: (path) => current().getSourceFile(path)?.text,
        emit(path) {
          const program = current()
          const file = program.getSourceFile(path)
          if (file === undefined) return undefined
          check(path, program.getSyntacticDiagnostics(file))
          let output: string | undefined
          program.emit(file, (_, text) => (output = text))
          return output
        },
        close() {},
      }
    },
    transpile(path, text, options) {
      const given = { fileName: basename(path), compilerOptions: convert(options), reportDiagnostics: true }
      const { outputText, diagnostics } = api.transpileModule(text, given)
      check(path, diagnostics)
      return outputText
    },
  }
}

function nativeTsc(entry: string, major: number): Tsc {
  let started: NativeApi | undefined
  const api = (): NativeApi => (started ??= new (loadInstalled<{ API: new () => NativeApi }>(entry).API)())
  // Without a list of files, it would search the directory.
  const convert = (compilerOptions: Options, path: string): object =>
    api().parseJsonConfigFileContent({ compilerOptions, files: [] }, { configDirectory: dirname(path) }).options
  const check = (path: string, diagnostics: readonly NativeDiagnostic[] = []): void => {
    const error = diagnostics.find(({ startPosition }) => startPosition !== undefined)
    if (error?.startPosition !== undefined) throw syntaxError(error.text, path, error.startPosition)
  }
  return {
    major,
    open(config, extra, overrides) {
      const parsed = api().parseConfigFile(config)
      const options = merged(parsed.options, overrides, (json) => convert(json, config))
      const program = api().createProgram([...parsed.fileNames, ...extra], options)
      return {
        paths: () => program.getSourceFileNames(),
        textOf: (path) => program.getSourceFile(path)?.text,
        emit(path) {
          check(path, program.getSyntacticDiagnostics(path))
          return program.getJavaScriptEmit([path]).outputFiles.values().next().value?.text
        },
        close: () => program.dispose(),
      }
    },
    transpile(path, text, options) {
      const given = { fileName: basename(path), compilerOptions: convert(options, path), reportDiagnostics: true }
      const { outputText, diagnostics } = api().transpileModule(text, given)
      check(path, diagnostics)
      return outputText
    },
  }
}

/** As in `tsconfig.json`, null unsets an option. */
function merged(parsed: object, overrides: Options, convert: (json: Options) => object): object {
  const kept = Object.entries(parsed).filter(([name]) => overrides[name] !== null)
  return { ...Object.fromEntries(kept), ...convert(overrides) }
}

function syntaxError(message: string, path: string, { line }: Position): SyntaxError {
  return new SyntaxError(`${message} (${path}:${line + 1})`)
}
