/**
 * Replaces the built-in functions whose result depends on the connection. A replacement asks the server, by reading a file whose
 * path holds the question.
 */
import type { SqlProblem } from './errors.ts'

export type Question =
  | readonly ['lock' | 'tryLock' | 'unlock', key: string, isShared: boolean, endsWithTransaction: boolean]
  | readonly ['cancel' | 'terminate', pid: number]
  | readonly ['output', target: string, value: string | null]
  | readonly ['set', name: string]
  | readonly ['emptySetting', name: string, mayBeMissing: boolean]
  | readonly ['unlockAll' | 'locks' | 'pid' | 'sequence']
  | readonly ['sleep', seconds: number]

/** The function's result, or its error. */
export type Answer = boolean | number | string | null | readonly object[] | SqlProblem

export const QUESTION_PATH = '/question/'

interface Replacement {
  readonly name: string
  readonly parameters: string
  /** The type, and any attributes. */
  readonly returns: string
  /** What follows `SELECT`. The original is called `builtin_NAME`. */
  readonly body: string
}

function ask(kind: Question[0], ...values: readonly (string | boolean)[]): string {
  return `rollcall_ask(json_build_array(${[`'${kind}'`, ...values].join(', ')}))`
}

function replace(name: string, parameters: string, returns: string, body: string): Replacement {
  return { name, parameters, returns, body }
}

/** By parameters: the columns `classid`, `objid` and `objsubid` of `pg_locks`. */
const LOCK_KEYS = { bigint: '($1 >> 32) & 4294967295, $1 & 4294967295, 1', 'int, int': '$1::oid, $2::oid, 2' }

const LOCK_FUNCTIONS = [
  ['pg_advisory_lock', 'lock', 'void'],
  ['pg_advisory_xact_lock', 'lock', 'void'],
  ['pg_try_advisory_lock', 'tryLock', 'bool'],
  ['pg_try_advisory_xact_lock', 'tryLock', 'bool'],
  ['pg_advisory_unlock', 'unlock', 'bool'],
] as const

function* lockFunctions(): Generator<Replacement> {
  for (const [name, kind, type] of LOCK_FUNCTIONS) {
    for (const [parameters, key] of Object.entries(LOCK_KEYS)) {
      for (const isShared of [false, true]) {
        const answer = ask(kind, `concat_ws(' ', ${key})`, isShared, name.includes('xact'))
        yield replace(isShared ? `${name}_shared` : name, parameters, `${type} STRICT`, `${answer}::${type}`)
      }
    }
  }
}

const currentSetting = (mayBeMissing: string): string =>
  `CASE builtin_current_setting($1, ${mayBeMissing}) WHEN '' THEN ${ask('emptySetting', '$1', mayBeMissing)}
    ELSE builtin_current_setting($1, ${mayBeMissing}) END`

/** A transaction that has written has had the session to itself since. */
const sequenceValue = (call: string): string =>
  `${ask('sequence')} WHERE pg_current_xact_id_if_assigned() IS NULL; SELECT builtin_${call}`

const REPLACEMENTS: readonly Replacement[] = [
  ...lockFunctions(),
  replace('pg_advisory_unlock_all', '', 'void', `${ask('unlockAll')}::void`),
  replace('pg_backend_pid', '', 'int STABLE', `${ask('pid')}::int`),
  replace('pg_cancel_backend', 'int', 'bool STRICT', `${ask('cancel', '$1')}::bool`),
  replace('pg_terminate_backend', 'pid int, timeout bigint = 0', 'bool STRICT', `${ask('terminate', '$1')}::bool`),
  replace('pg_notify', 'text, text', 'void', `builtin_pg_notify($1, ${ask('output', '$1', '$2')})`),
  replace(
    'set_config',
    'text, text, bool',
    'text',
    `* FROM builtin_set_config($1, ${ask('output', '$1', '$2')}, $3) WHERE ${ask('set', '$1')}::bool`,
  ),
  replace('current_setting', 'text', 'text STABLE', currentSetting('false')),
  replace('current_setting', 'text, bool', 'text STABLE', currentSetting('$2')),
  replace('lastval', '', 'bigint', sequenceValue('lastval()')),
  replace('currval', 'regclass', 'bigint', sequenceValue('currval($1)')),
  replace('pg_sleep', 'float8', 'void', `${ask('sleep', '$1')}::void`),
  replace('pg_sleep_for', 'interval', 'void', 'pg_sleep(extract(epoch FROM $1))'),
  replace('pg_sleep_until', 'timestamptz', 'void', 'pg_sleep_for($1 - clock_timestamp())'),
]

function definitionOf({ name, parameters, returns, body }: Replacement): string {
  // In plain SQL, `void` would reach the client as null, where a server sends an empty string.
  const code = returns.startsWith('void')
    ? `plpgsql AS $$ BEGIN PERFORM ${body}; END $$`
    : `sql AS $$ SELECT ${body} $$`
  return `CREATE FUNCTION pg_catalog.${name}(${parameters}) RETURNS ${returns} LANGUAGE ${code};`
}

export const REPLACE_FUNCTIONS: string = `
  UPDATE pg_proc SET proname = 'builtin_' || proname WHERE proname = ANY ('{${REPLACEMENTS.map(({ name }) => name).join()}}');
  CREATE FUNCTION pg_catalog.rollcall_ask(json) RETURNS text LANGUAGE plpgsql SECURITY DEFINER AS $$
    DECLARE answer json := pg_read_file('${QUESTION_PATH}' || encode(convert_to($1::text, 'UTF8'), 'hex'));
    BEGIN
      IF answer->>'code' IS NULL THEN RETURN answer #>> '{}'; END IF;
      RAISE USING ERRCODE = answer->>'code', MESSAGE = answer->>'message';
    END $$;
  ${REPLACEMENTS.map(definitionOf).join('\n')}
  CREATE OR REPLACE VIEW pg_catalog.pg_locks AS SELECT * FROM pg_lock_status()
    UNION ALL SELECT * FROM json_populate_recordset(NULL::pg_locks, ${ask('locks')}::json)`
