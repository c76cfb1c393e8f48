/** Which real files a call of `node:sqlite` would change. SQLite opens them without `node:fs`. */
import { mainProcess, quietly } from '../main-process.ts'
import { patch, type Undo } from './patch.ts'
import { isOld } from './real-files.ts'

interface Database {
  readonly isOpen?: boolean
  location?(): string | null
  createTagStore(): object
}

interface SqliteModule {
  readonly DatabaseSync: { new (path: string): Database; readonly prototype: object }
}

const LITERALS_AND_COMMENTS = /'[^']*'|"[^"]*"|--.*|\/\*[^]*?\*\//g
const OPENS_FILES = /(?:^|;)\s*(?:ATTACH|VACUUM\b[^;]*\bINTO)\b/i
const WRITES = /\b(?:INSERT|UPDATE|DELETE|REPLACE\s+INTO|CREATE|DROP|ALTER|VACUUM|REINDEX|ANALYZE)\b|\bPRAGMA\b[^;]*=/i
const NO_FILE = /^$|^(?:file:)?:memory:|[?&]mode=(?:memory|ro)\b|^(?!file:)\w{2,}:\/\//

/** By statement. */
const databases = new WeakMap<object, Database>()

export function sqliteModule(): SqliteModule | undefined {
  return quietly(() => mainProcess.getBuiltinModule('node:sqlite')) as SqliteModule | undefined
}

/** A statement does not tell its database. */
export function trackStatements(): Undo {
  const sqlite = sqliteModule()
  if (sqlite === undefined) return () => {}
  function apply(prepare: () => object, database: Database, given: unknown[]): object {
    const statement = Reflect.apply(prepare, database, given) as object
    databases.set(statement, database)
    return statement
  }
  return patch(sqlite.DatabaseSync.prototype, 'prepare', (prepare) => new Proxy(prepare as () => object, { apply }))
}

export function databaseOf(statement: unknown): unknown {
  return databases.get(statement as object)
}

/** The text of a tagged template counts too. */
function matches(pattern: RegExp, sql: unknown): boolean {
  const text: unknown = Array.isArray(sql) ? sql.join('?') : sql
  return typeof text === 'string' && pattern.test(text.replace(LITERALS_AND_COMMENTS, ' '))
}

export function opensFiles(sql: unknown): boolean {
  return matches(OPENS_FILES, sql)
}

/** Whether the database is a file that is older than this process, and the SQL, if there is any, writes. */
export function changesOldDatabase(database: unknown, sql: unknown = 'UPDATE'): boolean {
  const path = Object(database).isOpen === true ? (database as Database).location?.() : undefined
  return typeof path === 'string' && matches(WRITES, sql) && isOld(path)
}

/** The file that a path or a URI of SQLite opens for writing, if any. */
export function fileOfLocation(location: unknown): string | undefined {
  const text: unknown = location instanceof URL || Buffer.isBuffer(location) ? String(location) : location
  if (typeof text !== 'string' || NO_FILE.test(text)) return undefined
  return text.replace(/^file:(?:\/\/)?([^?]*).*/, (_, path: string) => quietly(() => decodeURI(path)) ?? path)
}
