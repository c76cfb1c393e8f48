/** Describes what the user's own code has thrown, with the errors within it. */
import { MESSAGE_LIMIT, type RollcallError } from '../errors.ts'
import { isError, isPlainObject } from './realm.ts'

/** How many errors within an error are shown. */
const MAX_NESTED = 20
/** Far more than any client nests. Causes can form a cycle. */
const MAX_ABORT_ERRORS = 1024
/** Those of the platform and most clients, of axios, of the OpenAI and Anthropic clients, and of Elasticsearch's. */
const ABORT_NAMES: ReadonlySet<unknown> = new Set([
  'AbortError',
  'CanceledError',
  'APIUserAbortError',
  'RequestAbortedError',
])
/** The messages of these errors already say as much of their cause as is safe to print. */
const OWN_CODE = /^(?:ROLLCALL|SIMULATION)_/

/**
 * The whole message of what the user's own code or system threw, with its causes and its aggregated and suppressed errors on further
 * lines. The first line stays its own, because shrinking tells failures apart by it. What strangers may have worded goes through
 * `messageOf`.
 */
export function causeText(cause: unknown): string {
  const lines = nestedMessages(cause).map(({ relation, message }) => `  [${relation}] ${message}`)
  return [outerText(cause), ...lines].join('\n')
}

/** Those of the errors within an error, each on one line. */
export function nestedMessages(thrown: unknown): readonly NestedMessage[] {
  const { nested, omitted } = nestedErrors(thrown)
  const all: NestedMessage[] = []
  for (const [error, relation] of nested) {
    const text = isOwn(error) ? nestedText(error).split('\n', 1).join() : nestedText(error)
    // A wrapper often quotes its cause.
    if (text === '' || (relation === 'cause' && outerText(thrown).includes(text))) continue
    const line = text
      .slice(0, MESSAGE_LIMIT)
      .trim()
      .replace(/\s*\n\s*/g, ' ')
    all.push({ relation, message: text.length > MESSAGE_LIMIT ? `${line}...` : line })
  }
  return omitted === 0 ? all : [...all, { relation: 'error', message: `and at least ${omitted} more` }]
}

/** The stacks of an error and of those within it, as `stackOf` gives them. */
export function thrownText(
  thrown: unknown,
  stackOf: (error: Error) => string = ({ stack, message }) => stack ?? message,
): string {
  const textOf = (error: unknown): string =>
    readOr(() => (isError(error) && stackOf(error)) || nestedText(error), outerText(error))
  return [
    textOf(thrown),
    ...[...nestedErrors(thrown).nested].map(([error, relation]) => `[${relation}] ${textOf(error)}`),
  ].join('\n')
}

/** The message alone, without the errors within. */
export function outerText(thrown: unknown): string {
  return readOr(() => String(isError(thrown) ? thrown.message : thrown), 'the thrown value cannot be read')
}

/** What was thrown, and then the errors within it. */
export function errorChain(thrown: unknown): readonly unknown[] {
  return [thrown, ...nestedErrors(thrown).nested.keys()]
}

/** Whether each innermost error of what was thrown is that reason of a signal, or an abort error that gives no reason. */
export function isOnlyAbort(thrown: unknown, reason: unknown): boolean {
  const errors = [thrown]
  for (const error of errors) {
    if (error === reason) continue
    const within = readOr(() => causesOf(error), [])
    if (errors.length + within.length > MAX_ABORT_ERRORS || (within.length === 0 && !hasAbortName(error))) return false
    errors.push(...within)
  }
  return true
}

/** Unlike {@link errorsWithin}, also those of plain data and of this library's errors. */
function causesOf(outer: unknown): readonly unknown[] {
  const { cause, errors, error, suppressed } = outer as Readonly<Record<string, unknown>>
  // The abort error of got has the cause `{}`, and gaxios keeps what it wraps in `error`.
  const isBlank = cause === null || (isPlainObject(cause) && Object.keys(cause).length === 0)
  const wrapped = [
    isBlank ? undefined : cause,
    isError(error) || suppressed !== undefined ? error : undefined,
    suppressed,
  ]
  return [...wrapped.filter((each) => each !== undefined), ...(Array.isArray(errors) ? errors : [])]
}

/** Some clients name only the class. */
function hasAbortName(error: unknown): boolean {
  return [error, fieldOf(error, 'constructor')].some((named) => ABORT_NAMES.has(fieldOf(named, 'name')))
}

/** The message of one error, or else its code. Plain data without a message is shown whole. */
export function summaryOf(error: unknown): string {
  const message = fieldOf(error, 'message')
  if (typeof message !== 'string') return nestedText(error)
  return message.trim() || outerText(fieldOf(error, 'code') ?? fieldOf(error, 'name'))
}

/** Undefined if it has none, or if it cannot be read. */
export function fieldOf(thrown: unknown, name: string): unknown {
  return readOr(() => (thrown as Readonly<Record<string, unknown>> | undefined)?.[name], undefined)
}

/** A cause or a rejection is often plain data. */
function nestedText(thrown: unknown): string {
  return readOr(() => (isPlainObject(thrown) ? String(JSON.stringify(thrown)) : outerText(thrown)), outerText(thrown))
}

type Relation = 'cause' | 'error' | 'suppressed'

interface NestedMessage {
  readonly relation: Relation
  readonly message: string
}

/** Each once, and the outer ones first. */
function nestedErrors(thrown: unknown): { readonly nested: ReadonlyMap<unknown, Relation>; readonly omitted: number } {
  const nested = new Map<unknown, Relation>([[thrown, 'error']])
  let omitted = 0
  for (const outer of nested.keys()) {
    for (const [error, relation] of readOr(() => errorsWithin(outer), [])) {
      if (error === undefined || nested.has(error)) continue
      if (nested.size > MAX_NESTED) omitted++
      else nested.set(error, relation)
    }
  }
  nested.delete(thrown)
  return { nested, omitted }
}

/** By their fields, because compilers bring a `SuppressedError` of their own. */
function errorsWithin(outer: unknown): readonly (readonly [unknown, Relation])[] {
  if (!isError(outer) || isOwn(outer)) return []
  const { name, cause, errors, error, suppressed } = outer as Error &
    Readonly<Record<'errors' | 'error' | 'suppressed', unknown>>
  // Validation libraries use `errors` for plain data.
  const aggregated: unknown[] = Array.isArray(errors)
    ? errors.filter((each) => name === 'AggregateError' || isError(each))
    : []
  const disposal =
    'suppressed' in outer
      ? ([
          [error, 'error'],
          [suppressed, 'suppressed'],
        ] as const)
      : []
  return [...disposal, [cause, 'cause'], ...aggregated.map((each) => [each, 'error'] as const)]
}

function isOwn(error: unknown): boolean {
  return readOr(() => OWN_CODE.test((error as RollcallError).code), false)
}

/** Anything can be thrown, such as an object whose getters throw. */
function readOr<Value>(read: () => Value, otherwise: Value): Value {
  try {
    return read()
  } catch {
    return otherwise
  }
}
