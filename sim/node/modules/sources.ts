/** Reads and compiles each file once for all processes and runs. It happens outside the simulated host, so a cold cache leaves no trace. */
import { statSync } from 'node:fs'
import Module, { createRequire } from 'node:module'
import { extname, relative, sep } from 'node:path'
import { pathToFileURL } from 'node:url'
import * as socketIoAdapter from '../../../src/adapters/socket.io.ts'
import * as library from '../../../src/index.ts'
import { runHandler } from '../../service/outside.ts'
import { type CommonJsCode, compileCommonJs, compileModule, type ModuleCode } from './compile.ts'
import { loaderError } from './errors.ts'
import { packageScope, readText } from './packages.ts'

export type Code =
  | CommonJsCode
  | ModuleCode
  | { readonly format: 'json'; readonly source: string }
  | { readonly format: 'shared'; readonly exports: object }

/** Programs get the copy of rollcall that runs the simulation, even if a test runner has loaded it or they resolve another one. */
const RUNNING_ROLLCALL = new Map<string, object>([
  ['src/index', library],
  ['src/adapters/socket.io', socketIoAdapter],
  ['sim/node/index', {}],
])

/** The errors by which V8 rejects module syntax in a CommonJS file. */
const MODULE_SYNTAX = /import statement|token 'export'|import\.meta|await is only valid/

/** By path. Bound: the files that programs load. */
const files = new Map<string, { readonly version: string; readonly code: Code }>()

/** Loads with Node's own loader, once for all processes. */
export function requireShared(id: string): object {
  return runHandler(() => createRequire(import.meta.url)(id) as object)
}

export function codeOfFile(path: string): Code {
  return runHandler(() => {
    const version = versionOf(path)
    const known = files.get(path)
    if (known?.version === version) return known.code
    const code = read(path)
    files.set(path, { version, code })
    return code
  })
}

export function codeOfDataUrl(url: string): Code {
  const [, mediaType = '', data = ''] = /^data:([^,]*),(.*)/s.exec(url) ?? []
  const source = Buffer.from(decodeURIComponent(data), mediaType.endsWith(';base64') ? 'base64' : 'utf8').toString()
  if (mediaType.startsWith('application/json')) return { format: 'json', source }
  if (/^(?:text|application)\/javascript/.test(mediaType)) return compileModule(source, url)
  throw loaderError('ERR_UNKNOWN_MODULE_FORMAT', `Unknown module format: ${mediaType} for URL ${url}`)
}

/** A test may rewrite a program between two starts. Installed packages are assumed not to change. */
function versionOf(path: string): string {
  if (path.includes(`${sep}node_modules${sep}`)) return 'installed'
  const { mtimeMs, size } = statSync(path)
  return `${mtimeMs} ${size}`
}

function read(path: string): Code {
  const extension = extname(path)
  if (extension === '.json') return { format: 'json', source: readText(path) }
  if (extension === '.node') return { format: 'shared', exports: requireShared(path) }
  const scope = packageScope(path)
  if (scope?.name === 'rollcall') {
    const name = /^(?:dist\/)?((?:src|sim)\/.*)\.[jt]s$/.exec(relative(scope.directory, path).replaceAll(sep, '/'))?.[1]
    if (name !== undefined) return { format: 'shared', exports: RUNNING_ROLLCALL.get(name) ?? requireShared(path) }
  }
  const source = /^\.[cm]?ts$/.test(extension) ? stripTypes(path) : readText(path)
  let type = scope?.type
  if (/^\.m[jt]s$/.test(extension)) type = 'module'
  if (/^\.c[jt]s$/.test(extension)) type = 'commonjs'
  if (type === 'module') return compileModule(source, pathToFileURL(path).href)
  return type === 'commonjs' ? compileCommonJs(source, path) : detectFormat(source, path)
}

/** As in Node, a file of no declared type is CommonJS unless it compiles only as an ES module. */
function detectFormat(source: string, path: string): Code {
  try {
    return compileCommonJs(source, path)
  } catch (commonJsError) {
    try {
      return compileModule(source, pathToFileURL(path).href)
    } catch (moduleError) {
      throw MODULE_SYNTAX.test(String(commonJsError)) ? moduleError : commonJsError
    }
  }
}

function stripTypes(path: string): string {
  const strip = Reflect.get(Module, 'stripTypeScriptTypes') as ((source: string, options: object) => string) | undefined
  if (strip === undefined) {
    const remedy = 'compile it to JavaScript, or use Node 22.13 or later'
    throw loaderError(
      'ERR_UNKNOWN_FILE_EXTENSION',
      `Node ${process.versions.node} cannot run the TypeScript file ${path}: ${remedy}`,
      TypeError,
    )
  }
  const mode = Reflect.get(process.features, 'typescript') === 'transform' ? 'transform' : 'strip'
  return strip(readText(path), { mode, sourceUrl: pathToFileURL(path).href })
}
