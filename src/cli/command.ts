/**
 * What the commands of the program have in common. A command is a table of its arguments, from which the parser and the help are
 * made, and a function that runs it. The parser turns text into data, and leaves it to whoever takes the data to check it.
 */
import { parseArgs } from 'node:util'
import { escapedLines } from '../input/characters.ts'
import { nearest, number, problemsOf } from '../input/checks.ts'
import { withoutJoinedKeys, withoutWholeKeys, withShortLines } from '../errors.ts'
import { causeText } from '../input/thrown.ts'
import { parseDuration } from '../input/duration.ts'
import type { Surroundings } from '../runtime/surroundings.ts'
import type { Output } from './text.ts'

export type Status = 'passed' | 'safety' | 'unreached' | 'usage' | 'liveness' | 'crash' | 'unproven' | 'hash' | 'interrupted'

/** The exit status for each result, and when it is given. */
export const STATUSES: Readonly<Record<Status, { readonly code: number; readonly when: string }>> = {
  passed: { code: 0, when: 'success' },
  safety: { code: 1, when: 'a safety property was violated' },
  usage: { code: 2, when: 'invalid arguments; nothing ran' },
  unreached: { code: 1, when: 'no member replied, or a check failed' },
  liveness: { code: 3, when: 'the members did not converge in time' },
  crash: { code: 4, when: 'an unexpected exception, or a worker crashed' },
  unproven: { code: 5, when: 'swarm: a fault never had an effect, or a bound is too loose' },
  hash: { code: 6, when: 'run: the trace hash differs from --trace-hash' },
  interrupted: { code: 130, when: 'swarm: stopped by SIGINT before any failure' },
}

/** What commands use of the real world, so that tests can replace it. */
export interface Console {
  readonly output: Output
  readonly errors: Output
  /** How the program is called; the commands that it prints begin with it. */
  readonly program: string
  /** A real clock, in milliseconds. */
  readonly now: () => number
  /** From this call on, the first SIGINT aborts the signal instead of ending the process; a second one ends it. */
  readonly interruption: () => AbortSignal
  /** The network and the clocks of `check`, `members`, `history` and `why`. Default: the real ones. */
  readonly surroundings?: Surroundings
}

export interface Argument {
  /** What its value looks like; an argument without a form takes no value. */
  readonly form?: string
  readonly what: string
  /** A valid value. */
  readonly example?: string
  readonly repeats?: true
  /** Its value may begin with dashes, because it is passed on to another program. */
  readonly verbatim?: true
  /** A stray word with this ending was probably meant as its value. */
  readonly extension?: string
  /** Turns the text into data; whatever it throws is reported with the argument. Without it, the value is the text. */
  readonly read?: (text: string) => unknown
}

/** Key: argument, without its dashes. */
export type Table = Readonly<Record<string, Argument>>

type One<A extends Argument> = A extends { readonly read: (text: string) => infer Value } ? Value : string

/** What a command line says, by argument. */
export type Values<T extends Table> = {
  readonly [Name in keyof T]: T[Name] extends { readonly form: string }
    ? T[Name] extends { readonly repeats: true } ? readonly One<T[Name]>[] : One<T[Name]> | undefined
    : boolean
}

export interface Command<T extends Table = Table> {
  readonly what: string
  /** Arguments of a typical call. */
  readonly example: string
  readonly table: T
  /** It answers `--help` itself. */
  readonly hasOwnHelp?: true
  /** What the words without dashes are, if it takes any. */
  readonly operands?: { readonly form: string; readonly what: string }
  readonly run: (words: readonly string[], console: Console) => Promise<Status>
}

/** A command whose function gets what the table makes of the words. */
export function command<const T extends Table>(
  about: Omit<Command<T>, 'run'>, run: (values: Values<T>, console: Console, operands: readonly string[]) => Promise<Status>,
): Command {
  return {
    ...about,
    async run(words, console) {
      const operands = about.operands === undefined ? [] : operandsOf(about.table, words)
      return run(parse(about.table, words, about.operands?.form), console, operands)
    },
  }
}

/** A command line that cannot be carried out. Users see only the message, so it names the argument and the value. */
export class UsageError extends Error {
  override readonly name = 'UsageError'

  /** Whoever gives a key in place of an address or a file must not find it in a log. */
  constructor(message: string) {
    super(escapedLines(withShortLines(withoutJoinedKeys(withoutWholeKeys(message)))))
  }
}

/** Does something with an argument, and reports whatever goes wrong with its name and value. */
export function blaming<Result>(argument: string, act: () => Result): Result {
  try {
    return act()
  } catch (error) {
    throw new UsageError(`${argument}: ${causeText(error)}`)
  }
}

function tokensOf(table: Table, words: readonly string[]) {
  const rows = Object.entries<Argument>(table)
  const options = Object.fromEntries(rows.map(([name, { form }]) => [name, { type: form === undefined ? 'boolean' : 'string', multiple: true } as const]))
  return parseArgs({ args: [...words], options, strict: false, tokens: true })
}

/** The words that belong to no argument. */
function operandsOf(table: Table, words: readonly string[]): readonly string[] {
  return tokensOf(table, words).tokens.flatMap((token) => (token.kind === 'positional' ? [token.value] : []))
}

/** Reads the words behind a command. Throws a {@link UsageError} for the first that is wrong. `operands` is their form, if it takes any. */
export function parse<const T extends Table>(table: T, words: readonly string[], operands?: string): Values<T> {
  const rows = Object.entries<Argument>(table)
  const { tokens, values } = tokensOf(table, words)
  const stray = tokens.find((token) => (token.kind === 'option' ? !Object.hasOwn(table, token.name) : operands === undefined || token.kind !== 'positional'))
  if (stray?.kind === 'positional') {
    const [meant] = rows.find(([, { extension }]) => extension !== undefined && stray.value.endsWith(extension)) ?? []
    if (meant !== undefined) throw new UsageError(`${stray.value}: is not recognized; did you mean --${meant} ${stray.value}?`)
  }
  if (stray !== undefined) throw notKnown(words[stray.index] ?? '', rows.map(([name]) => `--${name}`), operands)
  return Object.fromEntries(rows.map(([name, argument]) => [name, valueOf(name, argument, [values[name] ?? []].flat())])) as Values<T>
}

/** `given`: all texts of the argument, in their order; true stands for one without a text. */
function valueOf(name: string, { form, example, repeats, verbatim, read = String }: Argument, given: readonly (string | boolean)[]): unknown {
  if (given.length > 1 && repeats !== true) throw new UsageError(`--${name}: is given twice`)
  if (form === undefined) {
    if (typeof given[0] === 'string') throw new UsageError(`--${name}=${given[0]}: --${name} takes no value`)
    return given.length > 0
  }
  const values = given.map((text) => {
    if (typeof text !== 'string' || (text.startsWith('--') && verbatim !== true)) throw new UsageError(`--${name}: needs a value, such as --${name} ${example}`)
    return blaming(`--${name} ${text}`, () => read(text))
  })
  return repeats === true ? values : values[0]
}

/** For a word that is none of those there are: with the one that was probably meant, or all. */
export function notKnown(word: string, known: readonly string[], operands?: string): UsageError {
  const typed = word.replace(/=[^]*/, '')
  const near = nearest(typed, known)
  const plain = operands === undefined ? '' : `give ${operands} without a flag, or `
  return new UsageError(`${word}: is not recognized; ${near === undefined ? `${plain}use one of ${known.join(', ')}` : `did you mean ${near}?`}`)
}

/** The data that a text stands for: `5%` is 0.05, `20ms` is 20, `1..5` is both ends; anything else is JSON, or a word. */
export function data(text: string): unknown {
  const ends = text.split('..')
  if (ends.length === 2) return ends.map(data)
  if (/^\d+(?:\.\d+)?%$/.test(text)) return Number(text.slice(0, -1)) / 100
  try {
    return parseDuration(text) ?? (JSON.parse(text) as unknown)
  } catch {
    return text
  }
}

/** Milliseconds. A number alone, other than 0, could mean seconds, so a unit must be there. */
export function time(text: string): number {
  const ms = text.trim() === '0' ? 0 : parseDuration(text)
  if (ms === undefined) throw new UsageError('needs a time with its unit, such as 500ms, 30s, 2m or 1h')
  return ms
}

/** Reads a whole number from `atLeast` to `atMost`. */
export function whole(atLeast: number, atMost: number): (text: string) => number {
  return (text) => {
    const value = data(text)
    const [problem] = problemsOf(value, number({ whole: true, atLeast, atMost }))
    if (problem !== undefined) throw new UsageError(problem.replace(/^it /, ''))
    return value as number
  }
}

/** Reads `3..64`; one number alone is both ends. */
export function range(text: string): readonly [first: number, last: number] {
  const [first, last = first] = [data(text)].flat()
  if (Number.isSafeInteger(first) && Number.isSafeInteger(last) && Number(first) <= Number(last)) return [Number(first), Number(last)]
  throw new UsageError('must be a whole number or a range of them, such as 1..1000')
}
