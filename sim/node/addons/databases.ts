/** A native database opens its files without `node:fs`, so they are real. This warns when a host opens one for writing. */
import { resolve } from 'node:path'
import { packageOf } from '../../service/guard/caller.ts'
import { warnOnce } from '../../service/guard/warn.ts'
import { runHandler } from '../../service/owner.ts'
import { presentNode } from '../answers.ts'
import { isCalledByProgram } from '../confinement/direct.ts'

type Given = readonly unknown[]
type Callable = (...given: Given) => unknown

interface Opener {
  /** Set if the export is a class, and this method of it opens the database. */
  readonly method?: string
  /** The path or URL that a call opens for writing. */
  location(given: Given): unknown
  readonly remedy: string
}

const IN_MEMORY = 'Open :memory: instead'
const OWN_PATH = 'Give each host a new temporary folder in each run'
const SQLITE_OPEN_READONLY = 1
const NO_FILE = /^$|^(?:file:)?:memory:|[?&]mode=(?:memory|ro)\b|^(?!file:)\w{2,}:\/\//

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

export function watchDatabases(module: { exports: unknown }, file: string): void {
  const addon = packageOf(file) ?? file
  for (const [name, opener] of Object.entries(OPENERS)) {
    const exports = Object(module.exports) as object
    const exported: unknown = Reflect.get(exports, name)
    if (typeof exported !== 'function') continue
    const value = watched(exported as Callable, opener.method, (given) => warn(addon, opener, given))
    // Node-API makes properties read-only by default.
    if (!Reflect.set(exports, name, value)) {
      const properties = { ...Object.getOwnPropertyDescriptors(exports), [name]: { value, enumerable: true } }
      module.exports = Object.defineProperties({}, properties)
    }
  }
}

function watched(original: Callable, method: string | undefined, onOpen: (given: Given) => void): Callable {
  const proxy: Callable = new Proxy(original, {
    apply(_, self, given): unknown {
      onOpen(given)
      return Reflect.apply(original, self, given)
    },
    construct(_, given, newTarget): object {
      if (method === undefined) onOpen(given)
      const instance = Reflect.construct(original, given, newTarget === proxy ? original : newTarget)
      if (method === undefined || typeof instance[method] !== 'function') return instance
      const value = watched(instance[method], undefined, onOpen)
      return Object.defineProperty(instance, method, { value, configurable: true, writable: true })
    },
  })
  return proxy
}

function warn(addon: string, opener: Opener, given: Given): void {
  const node = presentNode()
  const location = opener.location(given)
  if (typeof location !== 'string' || NO_FILE.test(location)) return
  if (node === undefined && !isCalledByProgram()) return
  // An addon keeps the real working directory.
  const path = runHandler(() => resolve(location.replace(/^file:([^?]*).*/, '$1')))
  warnOnce(
    `the database of ${addon}`,
    `${node?.name ?? 'A program'} opened the real file ${path} with the native addon ${addon}. It is outside the host's disk: other hosts and later runs share it, and no fault reaches it. ${opener.remedy}.`,
  )
}
