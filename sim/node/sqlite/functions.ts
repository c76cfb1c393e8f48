/** SQLite's time and random functions on a host's clock and seed. An unmodified database does the computing. */
import { presentNode } from '../answers.ts'
import { fill } from '../crypto/randomness.ts'
import { checkLocalTime } from '../process/time-zone.ts'

type Value = null | number | bigint | string | Uint8Array

export interface Statement {
  setReadBigInts(enabled: boolean): void
  get(...values: readonly Value[]): Record<string, Value>
}

export interface SqlFunction {
  readonly name: string
  /** Indexes and generated columns accept only such functions. */
  readonly deterministic: boolean
  readonly call: (...args: Value[]) => Value
}

/** By function: the positions of its time values. */
const TIME_POSITIONS: Readonly<Record<string, readonly number[]>> = {
  date: [0],
  time: [0],
  datetime: [0],
  julianday: [0],
  unixepoch: [0],
  strftime: [1],
  timediff: [0, 1],
}
const KEYWORDS = { current_date: 'date', current_time: 'time', current_timestamp: 'datetime' } as const

/** `prepare` belongs to the unmodified database. */
export function sqlFunctions(prepare: (sql: string) => Statement): readonly SqlFunction[] {
  /** Bound: the functions above, times SQLite's limit on arguments. */
  const statements = new Map<string, Statement>()
  // Taken before it is patched, since it runs for every row.
  const get = Reflect.get(prepare('SELECT 1'), 'get')
  const builtin = (name: string, args: readonly Value[]): Value => {
    const statement = statements.getOrInsertComputed(`${name} ${args.length}`, () => {
      const prepared = prepare(`SELECT ${name}(${args.map(() => '?').join()}) AS value`)
      // A number would go back to SQLite as a REAL.
      prepared.setReadBigInts(true)
      return prepared
    })
    return get.call(statement, ...args)['value'] ?? null
  }
  const time = (name: string, base: string): SqlFunction => ({
    name,
    deterministic: name === base,
    call: (...args) => {
      const modifier = args.find((arg) => typeof arg === 'string' && /^(?:localtime|utc)$/i.test(arg))
      if (modifier !== undefined) checkLocalTime(`SQLite's modifier '${String(modifier)}'`)
      return builtin(base, withHostTime(base, args))
    },
  })
  const random = (name: string): SqlFunction => ({
    name,
    deterministic: false,
    call: (...args) => seeded(builtin(name, args)),
  })
  return [
    ...Object.keys(TIME_POSITIONS).map((name) => time(name, name)),
    ...Object.entries(KEYWORDS).map(([name, base]) => time(name, base)),
    ...['random', 'randomblob'].map(random),
  ]
}

/** Replaces each way to write the present: `'now'`, `'subsec'`, or no time value at all. */
function withHostTime(name: string, given: readonly Value[]): readonly Value[] {
  // Not the node's own clock, which would take a large insert for an endless loop.
  const nowMs = presentNode()?.host.process.wallClock()
  if (nowMs === undefined) return given
  const takesModifiers = name !== 'timediff'
  const args = [...given]
  for (const position of TIME_POSITIONS[name] ?? []) {
    const value = takesModifiers && position === given.length ? 'now' : given[position]
    const text = String(ArrayBuffer.isView(value) ? Buffer.from(value) : value).toLowerCase()
    if (text !== 'now' && text !== 'subsec' && text !== 'subsecond') continue
    args[position] = new Date(nowMs).toISOString()
    if (text !== 'now' && takesModifiers) args.splice(position + 1, 0, 'subsec')
  }
  return args
}

/** A value of the same type and size from the host's random stream. */
function seeded(real: Value): Value {
  const node = presentNode()
  if (node === undefined) return real
  return ArrayBuffer.isView(real) ? fill(node, real) : fill(node, Buffer.alloc(8)).readBigInt64BE()
}
