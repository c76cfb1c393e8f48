/** Compiles a file with its project's TypeScript, which gets the whole configuration and sees the types of all files. */
import { findEsbuild } from './esbuild.ts'
import { isFile, readText } from './file-view.ts'
import { findInputs } from './inputs.ts'
import { packageScope } from './packages.ts'
import { withoutHashbang } from './scripts.ts'
import { hasDecorators, hasModuleSyntax } from './stripping.ts'
import { tokenize } from './tokens.ts'
import type { Options, Program, Tsc } from './tsc-api.ts'
import { definesClassFields, type Format, runnableJsx, type Unit } from './unit.ts'

export interface Output {
  readonly text: string
  /** Whether `tsc` writes this very code. */
  readonly isExact: boolean
}

/** These decide only what is checked and which files are written: here, one file with its source map. */
const ONE_OUTPUT: Options = {
  noCheck: true,
  inlineSourceMap: true,
  inlineSources: true,
  ...Object.fromEntries(
    `noEmit noEmitOnError emitDeclarationOnly declaration declarationMap composite incremental outFile sourceMap mapRoot
     sourceRoot emitBOM traceResolution`
      .split(/\s+/)
      .map((name) => [name, null]),
  ),
}

/** For CommonJS, `nodenext` leaves `import()` as it is. */
const FORMATS: Readonly<Record<Format, Options>> = {
  module: { module: 'esnext', moduleResolution: 'bundler' },
  commonjs: { module: 'nodenext', moduleResolution: 'nodenext' },
}

/** How `tsc` marks an ES module that it has turned into CommonJS. */
const CONVERTED = /^Object\.defineProperty\(exports, "__esModule"/m

interface Opened {
  readonly program: Program
  /** The files that programs load although the configuration does not include them. */
  readonly extra: readonly string[]
}

/** By configuration and overrides. Bound: the projects that programs are in. */
const opened = new Map<string, Opened>()

/**
 * Returns what `tsc` writes for the file. If Node could not run that, the project is really run or bundled by another tool, and the
 * few options that such a tool ignores are overridden. Undefined for a file without output.
 */
export function compileInProject(tsc: Tsc, config: string, unit: Unit): Output | undefined {
  const early = overridesOfProject(tsc, unit)
  const text = emit(tsc, config, unit, early)
  if (text === undefined) return undefined
  const overrides = { ...early, ...overridesOfOutput(text, unit) }
  const count = Object.keys(overrides).length
  if (count === Object.keys(early).length) return { text, isExact: count === 0 }
  return { text: emit(tsc, config, unit, overrides) ?? text, isExact: false }
}

/** Whether the configuration includes the file, or one of its files imports it. */
export function isInProject(tsc: Tsc, config: string, path: string): boolean {
  return programOf(tsc, config, {}).textOf(path) !== undefined
}

/** For a file whose configuration TypeScript cannot read, because there is none or a host has written the file. */
export function compileAlone(tsc: Tsc, { path, text, format, project = {} }: Unit): string {
  return tsc.transpile(path, text, {
    ...project,
    ...ONE_OUTPUT,
    ...FORMATS[format],
    ...modernTarget({ project }),
    jsx: runnableJsx(project),
  })
}

function overridesOfProject({ major }: Tsc, { path, format, project = {} }: Unit): Options {
  const { target, module, noEmit, emitDeclarationOnly, esModuleInterop } = project
  const hasOtherCompiler = (): boolean => Boolean(noEmit || emitDeclarationOnly) || findEsbuild(path) !== undefined
  // In ES5, loops skip the items of a Set, and classes cannot extend Node's. No service is built with that default of TypeScript 5.
  const avoidsEs5 =
    target === undefined ? major < 6 && !/^node/i.test(String(module)) : /^es[35]$/i.test(target) && hasOtherCompiler()
  const addsInterop = avoidsEs5 && esModuleInterop === undefined && (module === undefined || hasOtherCompiler())
  return {
    ...(path.endsWith('x') && !/^react(?:$|-jsx)/i.test(String(project['jsx'])) && { jsx: 'react' }),
    ...(/^(?:amd|umd|system)$/i.test(String(module)) && FORMATS[format]),
    ...(avoidsEs5 && modernTarget({ project })),
    ...(addsInterop && { esModuleInterop: true }),
  }
}

function overridesOfOutput(output: string, unit: Unit): Options {
  const { path, format } = unit
  const tokens = tokenize(withoutHashbang(output))
  // Otherwise it is an ES module, as for Node. The loader finds that when CommonJS fails.
  const mustBeCommonJs = (): boolean => packageScope(path)?.type === 'commonjs' || findEsbuild(path) !== undefined
  const hasOtherFormat = format === 'module' ? CONVERTED.test(output) : hasModuleSyntax(tokens) && mustBeCommonJs()
  return { ...(hasOtherFormat && FORMATS[format]), ...(hasDecorators(tokens) && modernTarget(unit)) }
}

/** The first target with class fields and top-level await. Unlike ESNext, it compiles decorators. */
function modernTarget({ project = {} }: Pick<Unit, 'project'>): Options {
  return { target: 'es2022', useDefineForClassFields: definesClassFields(project) }
}

function emit(tsc: Tsc, config: string, unit: Unit, overrides: Options): string | undefined {
  const { path } = unit
  const program = programOf(tsc, config, overrides)
  // A test may rewrite a file between two starts.
  const isCurrent = (file: string): boolean => isFile(file) && program.textOf(file) === readText(file)
  const output = isCurrent(path) && findInputs(program, unit).every(isCurrent) ? program.emit(path) : undefined
  if (output !== undefined) return output
  const reopened = programOf(tsc, config, overrides, path)
  findInputs(reopened, unit)
  return reopened.emit(path)
}

/** With `added`, it reads the project again, and includes that file. */
function programOf(tsc: Tsc, config: string, overrides: Options, added?: string): Program {
  const key = JSON.stringify([config, overrides])
  const known = opened.get(key)
  if (known !== undefined && added === undefined) return known.program
  const extra = [...new Set(known?.extra).union(new Set(added === undefined ? [] : [added]))]
  const program = tsc.open(config, extra, { ...ONE_OUTPUT, ...overrides })
  known?.program.close()
  opened.set(key, { program, extra })
  return program
}
