/** Finds the level and the message of a log line: the JSON of pino, winston and bunyan, or plain text. */
import { abridged, OMISSION, startOf } from '../kernel/long-lines.ts'

export type Severity = 'error' | 'warning' | 'normal'

export interface ParsedLine {
  readonly severity: Severity
  /** Such as `WARN`. Empty for plain text, whose message has it. */
  readonly level: string
  readonly message: string
  /** Undefined for plain text. */
  readonly fields: Fields | undefined
}

type Fields = Readonly<Record<string, unknown>>

const SUMMARY_CHARACTERS = 360
const MOST_CAUSES = 20

/** pino and bunyan number these 10 to 60. */
const LEVELS = ['TRACE', 'DEBUG', 'INFO', 'WARN', 'ERROR', 'FATAL']
const ERROR_LEVEL = /^(?:\w*error|err|fatal|crit|critical|alert|emerg)$/i
const WARNING_LEVEL = /^(?:warn|\w*warning)$/i
/** As in `[12:00] WARN slow`, `warn: slow`, `[warn] slow`, `level=warn` and `TypeError: x`. */
const LEVEL_IN_TEXT =
  /\b(?:TRACE|DEBUG|INFO|WARN|WARNING|ERROR|FATAL)\b|(?<=^|[\d\]Z)] |\[)(?:debug|info|warn|warning|error|fatal|\w*Error|\w*Warning)(?=[:\]])|(?<=\blevel=)\w+/
const LEVEL_WITHIN_CHARACTERS = 80
/** A summary has the level and message already, and stands beside the time and the host. */
const REDUNDANT_FIELDS: ReadonlySet<string> = new Set(['level', 'time', 'timestamp', 'pid', 'hostname', 'v'])
const LONG_INTEGER = /[:,[]-?\d{16}/

/** A line on standard error counts as a warning unless it names its level. */
export function parseLine(text: string, isStderr: boolean): ParsedLine {
  const fields = fieldsOf(text)
  const level = levelName(fields?.['level'] ?? fields?.['severity'])
  const message = fields === undefined ? '' : messageIn(fields)
  if (level !== '' || message !== '')
    return { severity: severityOf(level, isStderr), level, message: withoutColours(message), fields }
  const [named = ''] = LEVEL_IN_TEXT.exec(withoutColours(text.slice(0, LEVEL_WITHIN_CHARACTERS))) ?? []
  return { severity: severityOf(named, isStderr), level: '', message: text, fields: undefined }
}

/** The level and the message, shortened. */
export function headlineOf({ level, message }: ParsedLine): string {
  return abridged(level === '' ? message : `${level} ${message}`.trimEnd(), SUMMARY_CHARACTERS)
}

/** For a terminal: the headline, and as much of the other fields as fits. */
export function summaryOf(line: ParsedLine, text: string): string {
  const headline = headlineOf(line)
  const room = SUMMARY_CHARACTERS - headline.length
  const others = room > 0 ? otherFields(line, text) : ''
  if (others === '') return headline
  return `${headline} ${others.length <= room ? others : `${startOf(others, room)}…`}`
}

/** As JSON; empty if there are none. */
export function otherFields({ fields }: ParsedLine, text: string): string {
  if (fields === undefined) return ''
  // Parsing has rounded it, and a wrong ID would mislead.
  if (LONG_INTEGER.test(text)) return text
  const shown = messageKey(fields)
  const others = Object.entries(fields).filter(([key]) => key !== shown && !REDUNDANT_FIELDS.has(key))
  try {
    return others.length === 0 ? '' : JSON.stringify(Object.fromEntries(others))
  } catch {
    // It is nested too deeply.
    return text
  }
}

/** That of a logged error. */
export function stackIn(fields: Fields): string | undefined {
  const stack = errorIn(fields)['stack'] ?? fields['stack']
  return typeof stack === 'string' ? stack : undefined
}

function withoutColours(text: string): string {
  return text.replaceAll(/[^\P{Cc}\s]\[[\d;]*m/gu, '')
}

function fieldsOf(text: string): Fields | undefined {
  if (!text.startsWith('{')) return undefined
  try {
    return JSON.parse(text) as Fields
  } catch {
    return OMISSION.test(text) ? salvagedFields(text) : undefined
  }
}

/** A line without its middle may no longer be JSON. */
function salvagedFields(text: string): Fields {
  const [, level = ''] = /"level":"?(\w+)/.exec(text) ?? []
  const last = (pattern: RegExp): string | undefined => [...text.matchAll(pattern)].at(-1)?.[1]
  const msg = last(/"msg":"((?:[^"\\]|\\.){0,1000})/g) ?? last(/"message":"((?:[^"\\]|\\.){0,1000})/g)
  return { level: Number(level) || level, msg }
}

function levelName(level: unknown): string {
  if (typeof level === 'number') return LEVELS[Math.min(Math.floor(level / 10), LEVELS.length) - 1] ?? String(level)
  return typeof level === 'string' ? withoutColours(level).slice(0, 20).toUpperCase() : ''
}

function severityOf(level: string, isStderr: boolean): Severity {
  if (ERROR_LEVEL.test(level)) return 'error'
  return WARNING_LEVEL.test(level) || (level === '' && isStderr) ? 'warning' : 'normal'
}

function messageKey(fields: Fields): string | undefined {
  // winston has named levels, and leaves `msg` to the user's own fields.
  const keys = typeof fields['level'] === 'string' && !('time' in fields) ? ['message', 'msg'] : ['msg', 'message']
  return keys.find((key) => typeof fields[key] === 'string')
}

/** With the message of a logged error, which is often the reason. */
function messageIn(fields: Fields): string {
  const key = messageKey(fields)
  const message = key === undefined ? '' : (fields[key] as string)
  const reason = errorIn(fields)['message']
  if (typeof reason !== 'string' || message.includes(reason)) return message
  return message === '' ? reason : `${message}: ${reason}`
}

/** A logged error and its causes, the outermost first. */
export function errorsIn({ fields }: ParsedLine): readonly Fields[] {
  const errors = fields === undefined ? [] : [errorIn(fields)]
  for (const { cause } of errors) {
    if (cause && errors.length <= MOST_CAUSES)
      errors.push(typeof cause === 'object' ? (cause as Fields) : { message: cause })
  }
  return errors
}

function errorIn(fields: Fields): Fields {
  return Object(fields['err'] ?? fields['error']) as Fields
}
