/**
 * What data from outside must look like, put together from small parts: options, arguments, scenarios. A check examines a value and
 * adds what is wrong with it to a list, each problem with its path and the value received, so that people see all of them at once.
 */
import { escaped } from './characters.ts'
import { OVERLONG, RollcallError, withoutKeys } from '../errors.ts'

/** Examines the value at a path, and adds what is wrong to `problems`. */
export type Check = (value: unknown, path: string, problems: string[]) => void

/** A field of an object. */
export interface Field {
  readonly check: Check
  readonly isOptional: boolean
}

/** Key: field, in the order in which fields are written. */
export type Fields = Readonly<Record<string, Field>>

export function required(check: Check): Field {
  return { check, isOptional: false }
}

/** A field that may be left out or undefined. */
export function optional(check: Check): Field {
  return { check, isOptional: true }
}

/** A check of single values: `must` says what is wrong, such as `must be true or false`; undefined if nothing is. */
export function single(must: (value: unknown) => string | undefined): Check {
  return (value, path, problems) => {
    const wrong = must(value)
    if (wrong !== undefined) problems.push(problem(path, wrong, value))
  }
}

/** A problem in the wording common to all: the path, what must be, and what was received. */
export function problem(path: string, must: string, value: unknown): string {
  return `${path === '' ? 'it' : path} ${must}; got ${printed(value)}`
}

/** The numbers that a value may be. */
export interface NumberRange {
  readonly whole: boolean
  readonly atLeast: number
  readonly atMost: number
}

export function number({ whole, atLeast, atMost }: NumberRange): Check {
  return single((value) => {
    const fits = typeof value === 'number' && value >= atLeast && value <= atMost && (!whole || Number.isInteger(value))
    return fits ? undefined : `must be a ${whole ? 'whole number' : 'number'} from ${atLeast} to ${atMost}`
  })
}

/** One of these words. */
export function oneOf(words: readonly string[]): Check {
  return single((value) => (words.some((word) => word === value) ? undefined : `must be one of ${words.map(printed).join(', ')}`))
}

export const flag: Check = single((value) => (typeof value === 'boolean' ? undefined : 'must be true or false'))

export const abortSignal: Check = single((value) => (value instanceof AbortSignal ? undefined : 'must be an AbortSignal'))

export const callable: Check = single((value) => (typeof value === 'function' ? undefined : 'must be a function'))

export function arrayOf(check: Check, what: string, atLeast = 0): Check {
  return (value, path, problems) => {
    if (!Array.isArray(value) || value.length < atLeast) {
      problems.push(problem(path, `must be an array of ${what}${atLeast > 0 ? `, at least ${atLeast}` : ''}`, value))
      return
    }
    // Not `forEach`: that skips holes.
    for (let index = 0; index < value.length; index++) check(value[index], `${path}[${index}]`, problems)
  }
}

/** What to do in place of a field that does not exist, if its name tells. */
export type Advice = (name: string) => string | undefined

/** An object with these fields and no others, examined in the order in which they are written. */
export function objectOf(fields: Fields, adviceFor?: Advice): Check {
  const required = Object.keys(fields).filter((name) => fields[name]?.isOptional === false)
  return (value, path, problems) => {
    if (!isObject(value)) {
      problems.push(problem(path, `must be an object with ${Object.keys(fields).join(', ')}`, value))
      return
    }
    // It has no fields of its own, and so would pass for empty options.
    if (value instanceof AbortSignal) {
      problems.push(`an AbortSignal stands in place of ${path === '' ? 'the options' : path}${'signal' in fields ? '; pass it as { signal }' : ''}`)
      return
    }
    const names = Object.keys(value)
    for (const name of required) if (value[name] === undefined && !Object.hasOwn(value, name)) names.push(name)
    for (const name of names) {
      const field = Object.hasOwn(fields, name) ? fields[name] : undefined
      const told = field === undefined ? escaped(withoutKeys(name)) : name
      const at = path === '' ? told : `${path}.${told}`
      if (field === undefined) problems.push(unknownField(name, at, fields, value[name], adviceFor?.(name)))
      else if (value[name] !== undefined || !field.isOptional) field.check(value[name], at, problems)
    }
  }
}

/**
 * The value of an option that does not exist is not printed where its name suggests a secret, however short, or is a number: then a
 * text or bytes were spread into the options.
 */
const SECRETIVE = /key|kye|secret|pass|psk|token|crypt|^\d+$/i

function unknownField(name: string, path: string, fields: Fields, value: unknown, advice: string | undefined): string {
  if (advice !== undefined) return `${path} is not an option; ${advice}`
  const names = Object.keys(fields)
  const meant = nearest(name, names)
  const hint = meant !== undefined ? `, did you mean ${meant}?` : `, only ${names.join(', ')}`
  return SECRETIVE.test(name) ? `${path} is not an option${hint}` : problem(path, `is not an option${hint}`, value)
}

/** All problems with a value; empty if there are none. */
export function problemsOf(value: unknown, check: Check): string[] {
  const problems: string[] = []
  check(value, '', problems)
  return problems
}

/** A wrong list can have a problem for each entry, and its error must still fit a log. */
const LISTED_PROBLEMS = 50

/** How many problems there are, and a line for each of the first ones. */
export function problemList(begin: string, problems: readonly string[]): string {
  const count = problems.length === 1 ? 'a problem' : `${problems.length} problems`
  const rest = problems.length > LISTED_PROBLEMS ? `\n  and ${problems.length - LISTED_PROBLEMS} more` : ''
  return `${begin} ${count}:\n  ${problems.slice(0, LISTED_PROBLEMS).join('\n  ')}${rest}`
}

/** `whose` says whose options they are if they are not the cluster's: ` of leave()`. */
export function refused(problems: readonly string[], whose = ''): RollcallError {
  return new RollcallError('ROLLCALL_OPTIONS', problemList(`the options${whose} have`, problems))
}

/** A value as it would be written in code, shortened if it is long. Of what may be a key it shows only the length. */
export function printed(value: unknown): string {
  if (typeof value === 'string' && value.length > OVERLONG) return `a text of ${value.length} characters`
  const text = withoutKeys(typeof value === 'string' ? JSON.stringify(value) : printedObject(value))
  return escaped(text.length <= 120 ? text : `${text.slice(0, 117)}...`)
}

function printedObject(value: unknown): string {
  if (typeof value === 'function') return 'a function'
  if (typeof value !== 'object' || value === null) return String(value)
  try {
    return JSON.stringify(value, withoutBytes) ?? 'an object'
  } catch {
    return 'an object'
  }
}

/** For `JSON.stringify`, which calls it with the object that holds the value. Bytes tell people nothing, and may be a key. */
function withoutBytes(this: unknown, name: string, value: unknown): unknown {
  const written = (this as Readonly<Record<string, unknown>>)[name] // before `toJSON`
  return ArrayBuffer.isView(written) ? `${written.byteLength} bytes` : value
}

/** The word that was probably meant: the shortest that starts with `typed`, or else the first that is one or two letters off. */
export function nearest(typed: string, words: readonly string[]): string | undefined {
  const completions = /\w/.test(typed) ? words.filter((word) => word.startsWith(typed)) : []
  const [shortest] = completions.sort((one, other) => one.length - other.length)
  return shortest ?? [1, 2].flatMap((wrong) => words.filter((word) => word.length > wrong && isNear(typed, word, wrong)))[0]
}

/** Whether one word becomes the other with so many letters added, left out or replaced. */
function isNear(typed: string, word: string, wrong: number): boolean {
  if (typed === '' || word === '') return typed.length + word.length <= wrong
  const [typedRest, wordRest] = [typed.slice(1), word.slice(1)]
  if (typed[0] === word[0]) return isNear(typedRest, wordRest, wrong)
  return wrong > 0 && [[typedRest, word], [typed, wordRest], [typedRest, wordRest]].some(([one = '', other = '']) => isNear(one, other, wrong - 1))
}

export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !ArrayBuffer.isView(value)
}

export interface Thenable {
  then(done: (() => void) | undefined, failed: (error: unknown) => void): unknown
}

export function isThenable(value: unknown): value is Thenable {
  return typeof value === 'object' && value !== null && 'then' in value && typeof value.then === 'function'
}

/**
 * What a function of the user has returned that must answer at once. Throws `ROLLCALL_OPTIONS` if that is a promise, which would pass for
 * any answer; and if it rejects, perhaps at what a stranger has sent, that must not end the process.
 */
export function atOnce<Value>(returned: Value, whose: string): Value {
  if (!isThenable(returned)) return returned
  returned.then(undefined, () => {})
  throw new RollcallError('ROLLCALL_OPTIONS', `${whose} returned a promise, but must be synchronous`)
}
