/** Runs a client's utility statements, such as `SET` and `LISTEN`, so that they affect no other client. */
import { unknownSetting } from './errors.ts'
import { missingExtension, refusalOf, warnOf } from './limits.ts'
import type { Session } from './session.ts'
import type { UtilityStatement } from './utility-statement.ts'

type Handler = (session: Session, statement: UtilityStatement, run: () => void) => void

// From Postgres's parsenodes.h and primnodes.h.
const SET_KIND = { toDefault: '1', several: '3', reset: '4', resetAll: '5' }
const DISCARD_ALL = '0'
const CURSOR_WITH_HOLD = 0x20
const ON_COMMIT_DROP = '3'

const CHARACTERISTICS = ['isolation', 'read_only', 'deferrable'].map((name) => `default_transaction_${name}`)

const HANDLERS: Readonly<Record<string, Handler>> = {
  // PGlite's session listens to every channel that any client has named.
  LISTEN(session, statement, run) {
    run()
    atCommit(session, () => session.channels.add(statement.field('conditionname') ?? ''))
  },
  UNLISTEN(session, statement) {
    const channel = statement.field('conditionname')
    atCommit(session, () => (channel === undefined ? session.channels.clear() : session.channels.delete(channel)))
  },
  VARIABLESET({ settings }, statement, run) {
    run()
    const [kind, name = ''] = [statement.field('kind'), statement.field('name')]
    const isReset = kind === SET_KIND.reset || (kind === SET_KIND.toDefault && statement.field('is_local') === 'false')
    if (kind === SET_KIND.resetAll) settings.reset()
    else if (isReset) settings.reset(name)
    else if (kind !== SET_KIND.several) settings.changed(name)
    else if (name === 'SESSION CHARACTERISTICS') for (const each of CHARACTERISTICS) settings.changed(each)
  },
  VARIABLESHOW({ database, settings }, statement, run) {
    const [{ native }, name = ''] = [database.engine, statement.field('name')]
    if (settings.lacks(name) && native.setting(name) === '') native.raise(unknownSetting(name))
    run()
  },
  DISCARD(session, statement, run) {
    // Within a transaction, Postgres rejects it.
    if (statement.field('target') !== DISCARD_ALL || session.database.engine.pglite.isInTransaction()) run()
    else session.discard()
  },
  DEALLOCATE(session, statement, run) {
    const [{ statements }, name] = [session, statement.field('name')]
    if (
      session.once('deallocate', () => (name === undefined ? statements.closeAll() : statements.close(name))) === false
    )
      run()
  },
  PREPARE(_session, _statement, run) {
    warnOf('sharedName')
    run()
  },
  DECLARECURSOR(_session, statement, run) {
    if ((Number(statement.field('options')) & CURSOR_WITH_HOLD) !== 0) warnOf('sharedName')
    run()
  },
  // PGlite would wait for ever, since no data reaches it during a statement.
  COPY({ database }, statement, run) {
    if (statement.field('is_from') === 'true' && statement.field('filename') === undefined)
      database.engine.native.raise(refusalOf('copy'))
    run()
  },
  CREATEEXTENSION({ database: { engine } }, statement, run) {
    const name = statement.field('extname') ?? ''
    if (!engine.hasExtension(name)) engine.native.raise(missingExtension(name))
    run()
  },
  CREATEDB(_session, statement, run) {
    if (statement.field('dbname') === 'postgres') run()
    else warnOf('secondDatabase')
  },
  ALTERSYSTEM({ database }, _statement, run) {
    const isPreparing = database.engine.log === undefined
    if (!isPreparing) warnOf('alterSystem')
    run()
  },
  ALTERTABLE: changeSchema,
  CREATE: changeSchema,
  CREATETABLEAS: changeSchema,
  INDEX: changeSchema,
  VIEW: changeSchema,
}

export function runUtility(session: Session, statement: UtilityStatement, run: () => void): void {
  // A function may compute the whole statement, so it must be the same when a read is repeated.
  if (statement.kind !== 'VARIABLESHOW') session.step?.output(statement.tree, null)
  const handler = HANDLERS[statement.kind]
  if (handler === undefined) run()
  else handler(session, statement, run)
}

function atCommit(session: Session, act: () => void): void {
  session.once('defer', () => session.defer((isCommitted) => isCommitted && act()))
}

function changeSchema(session: Session, statement: UtilityStatement, run: () => void): void {
  if (statement.field('relpersistence') === 't') {
    const onCommit = statement.field('oncommit') ?? statement.field('onCommit')
    if (statement.kind === 'VIEW' || (onCommit !== undefined && onCommit !== ON_COMMIT_DROP)) warnOf('sharedName')
  } else {
    session.once('schema', () => {
      const change = { atMs: Date.now(), isCommitted: false }
      session.database.lastSchemaChange = change
      session.defer((isCommitted) => (change.isCommitted = isCommitted))
    })
  }
  run()
}
