/**
 * A native database opens its files without `node:fs`, so they are real. Hosts and conditions may write only to those that the test
 * process has made.
 */
import { createRequire } from 'node:module'
import { types } from 'node:util'
import { mainProcess } from '../main-process.ts'
import { presentOwner } from '../owner.ts'
import { packageOf } from './caller.ts'
import { patch } from './patch.ts'
import { keepForTestFile, refuseEffect } from './protect.ts'
import { isKept, realPath } from './real-files.ts'
import { fileOfLocation, opensFiles, trackStatements } from './sqlite.ts'
import { warnOnce } from './warn.ts'

type Given = readonly unknown[]
type Callable = (...given: Given) => unknown

interface Opener {
  /** Set if the export is a class, and this method of it opens the database. */
  readonly method?: string
  /** The path or URL that a call opens for writing. */
  location(given: Given): unknown
  readonly remedy: string
}

const IN_MEMORY = 'open :memory: instead'
const OWN_PATH = 'give each host a new temporary folder in each run'
const SQLITE_OPEN_READONLY = 1

/** By the name of an addon's export. Forks and relatives of a driver share these. */
const OPENERS: Readonly<Record<string, Opener>> = {
  // The second argument of sqlite3 is its mode, and the fourth of better-sqlite3 is `readonly`.
  Database: {
    location: ([path, mode, , isReadOnly]) =>
      isReadOnly === true || (typeof mode === 'number' && (mode & SQLITE_OPEN_READONLY) !== 0) ? undefined : path,
    remedy: IN_MEMORY,
  },
  // libsql
  databaseOpen: { location: ([path]) => path, remedy: IN_MEMORY },
  databaseOpenWithSync: { location: ([path]) => path, remedy: IN_MEMORY },
  // LevelDB and RocksDB
  db_open: { location: ([, path]) => path, remedy: OWN_PATH },
  // LMDB
  Env: {
    method: 'open',
    location: ([options]) => Object(options).readOnly !== true && Object(options).path,
    remedy: OWN_PATH,
  },
}

interface Driver {
  readonly addon: string
  readonly remedy: string
}

/** By a database that the test's own code has opened, as a service's module does when it loads, and by its statements: the kept file. */
const keptFiles = new WeakMap<object, string>()

export function watchDatabases(): void {
  for (const [file, module] of Object.entries(loadedModules()))
    if (file.endsWith('.node') && module !== undefined) watchAddon(module, file)
  function apply(dlopen: Callable, self: unknown, given: [NodeJS.Module, string]): void {
    Reflect.apply(dlopen, self, given)
    watchAddon(given[0], String(given[1]))
  }
  const undo = patch(mainProcess, 'dlopen', (dlopen) => new Proxy(dlopen as Callable, { apply }))
  keepForTestFile([undo, trackStatements()])
}

/** Jest's `node:module` has a cache of its own. Deno and old versions of Bun lack `getBuiltinModule`. */
function loadedModules(): NodeJS.Require['cache'] {
  const create = mainProcess.getBuiltinModule?.('node:module').createRequire ?? createRequire
  return create(mainProcess.execPath).cache
}

export function watchAddon(module: { exports: unknown }, file: string): void {
  const functions = functionsOf(Object(module.exports) as object)
  const remedy = functions.map(([name]) => openerOf(name)).find(Boolean)?.remedy
  if (remedy === undefined) return
  const driver = { addon: packageOf(file) ?? file, remedy }
  for (const [name, exported] of functions) {
    const [opener, isClass] = [openerOf(name), /^[A-Z]/.test(name)]
    if (isClass) guardMethods(Object(exported.prototype) as object, driver)
    // A class must keep its identity.
    if (isClass && opener === undefined) continue
    const value = opener === undefined ? guarded(exported, name, driver) : watched(exported, opener, driver)
    // Node-API makes properties read-only by default.
    if (!Reflect.set(module.exports as object, name, value)) {
      const properties = { ...Object.getOwnPropertyDescriptors(module.exports), [name]: { value, enumerable: true } }
      module.exports = Object.defineProperties({}, properties)
    }
  }
}

function openerOf(name: string): Opener | undefined {
  return Object.hasOwn(OPENERS, name) ? OPENERS[name] : undefined
}

function functionsOf(holder: object): readonly (readonly [name: string, value: Callable])[] {
  return Object.entries(Object.getOwnPropertyDescriptors(holder)).flatMap(([name, { value }]) =>
    typeof value === 'function' && name !== 'constructor' ? [[name, value as Callable] as const] : [],
  )
}

function guardMethods(holder: object, driver: Driver, methods: object = holder): void {
  for (const [name, method] of functionsOf(methods))
    Reflect.defineProperty(holder, name, { value: guarded(method, name, driver), configurable: true, writable: true })
}

/** A database or a statement is the receiver or the first argument. */
function guarded(original: Callable, name: string, driver: Driver): Callable {
  return new Proxy(original, {
    apply(_, self, given): unknown {
      const path = keptFiles.get(self) ?? keptFiles.get(given[0])
      if (path !== undefined) refuseFile(path, driver)
      if (/exec|prepare/i.test(name) && opensFiles(given[0]))
        refuseEffect(`ATTACH or VACUUM INTO through the native addon ${driver.addon}`, 'use one database', false)
      return noted(Reflect.apply(original, self, given), path, driver)
    },
  })
}

function watched(original: Callable, opener: Opener, driver: Driver): Callable {
  const proxy: Callable = new Proxy(original, {
    apply(_, self, given): unknown {
      const path = checkOpening(opener.location(given), driver)
      // LMDB opens its receiver, and LevelDB a handle that it has made before.
      noted(opener.method === undefined ? given[0] : self, path, driver)
      return noted(Reflect.apply(original, self, given), path, driver)
    },
    construct(_, given, newTarget): object {
      const { method } = opener
      const path = method === undefined ? checkOpening(opener.location(given), driver) : undefined
      const instance = Reflect.construct(original, given, newTarget === proxy ? original : newTarget)
      if (method === undefined || typeof instance[method] !== 'function') return noted(instance, path, driver)
      const value = watched(instance[method], opener, driver)
      return Object.defineProperty(instance, method, { value, configurable: true, writable: true })
    },
  })
  return proxy
}

function noted<Result>(handle: Result, path: string | undefined, driver: Driver): Result {
  if (path === undefined || typeof handle !== 'object' || handle === null) return handle
  if (types.isPromise(handle)) return handle.then((result) => noted(result, path, driver)) as Result
  if (keptFiles.has(handle)) return handle
  keptFiles.set(handle, path)
  // The methods of Node-API's classes are read-only, so the instance gets its own.
  const prototype = Object(Object.getPrototypeOf(handle)) as object
  if (Object.values(Object.getOwnPropertyDescriptors(prototype)).some(({ configurable }) => !configurable))
    guardMethods(handle, driver, prototype)
  return handle
}

/** Returns the path if it is a file that must be kept. */
function checkOpening(location: unknown, driver: Driver): string | undefined {
  const file = fileOfLocation(location)
  if (file === undefined) return undefined
  const path = realPath(file)
  const owner = presentOwner()
  if (isKept(path)) {
    refuseFile(path, driver)
    return path
  }
  if (owner === undefined) return undefined
  warnOnce(
    `the database of ${driver.addon}`,
    `${owner.name} opened the real file ${path} with the native addon ${driver.addon}. It is outside the host's disk, so no fault ` +
      `reaches it. If other hosts or later runs would share it, ${driver.remedy}.`,
  )
  return undefined
}

function refuseFile(path: string, { addon, remedy }: Driver): void {
  const what = `the real file ${path} through the native addon ${addon}`
  refuseEffect(what, `${remedy}, or let the test copy the file to a new temporary folder`, true)
}
