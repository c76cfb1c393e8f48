/** Reduces each logged error to its first line and its causes, so that its stack does not crowd the timeline. */
import { headingLabel, type KnownErrors, withoutAdvice } from './advice.ts'
import { errorsIn, type ParsedLine } from './log-line.ts'
import type { LogLine } from './log.ts'

/** It ends in a line and a column that are no time of day, or in what V8 prints in their place. */
const FRAME =
  /^\s+at .*(?:(?<![\sT(]\d+):\d+:\d+\)?|<anonymous>\)?|\((?:native|index \d+)\)|\]:0x[\da-f]+\)?)(?:,| \{)?$/
const OMITTED_FRAMES = /^\s+\.\.\. \d+ lines matching cause stack trace/
/** As in `failed: TypeError: x` and `AssertionError [ERR_ASSERTION]: x`. */
const HEADING = /(?:error|exception|warning|trace)\w*(?: \[\w+\])?(?::|$)/i
/** How Node prints an error that has fields but no frames. */
const STACKLESS = /\[\w*Error\b.*\] \{$/
const CAUSE = /^\s+\[cause\]: (.*?)(?:,| \{)?$/

/** What a host has written to one stream at one time. */
interface Burst {
  readonly atMs: number
  /** The first line of its latest error. */
  heading?: LogLine | undefined
  /** The lines since the heading of an error. They are the rest of its message if a frame follows. */
  message?: LogLine[] | undefined
  /** While the fields of an error are printed: their indentation, or 0 before the first. */
  fieldsIndent?: number | undefined
}

interface ReducedLine extends LogLine {
  /** Those of the error that it begins, the outermost first. Undefined if no stack followed it. */
  readonly causes: readonly string[] | undefined
}

export function withoutErrorDetails(lines: readonly LogLine[]): ReducedLine[] {
  /** By host and stream. */
  const bursts = new Map<string, Burst>()
  /** By the first line of an error. */
  const causes = new Map<LogLine, string[]>()
  const details = new Set(
    lines.flatMap((line) => {
      if (line.warningCode !== undefined) return []
      const key = `${line.host} ${line.isStderr}`
      const last = bursts.get(key)
      const burst = last?.atMs === line.atMs ? last : { atMs: line.atMs }
      bursts.set(key, burst)
      const found = advance(burst, line)
      const [, cause] = (found.includes(line) ? CAUSE.exec(line.text) : null) ?? []
      if (found.length > 0 && burst.heading !== undefined)
        causes.set(burst.heading, (causes.get(burst.heading) ?? []).concat(cause ?? []))
      return found
    }),
  )
  return lines.filter((line) => !details.has(line)).map((line) => ({ ...line, causes: causes.get(line) }))
}

/** The message of a line, with the causes of its error and without rollcall's advice. */
export function messageOf({ warningCode, causes }: ReducedLine, line: ParsedLine, known: KnownErrors): string {
  const first = withoutStack(line.message)
  if (warningCode !== undefined) return withoutAdvice(first)
  const errors = errorsIn(line)
  const unquoted = errors
    .slice(1)
    .flatMap(({ message }) => (typeof message === 'string' && !first.includes(message) ? [message] : []))
  const hasStack = causes !== undefined || first !== line.message
  const all = [...(causes ?? []).map(headingLabel), ...unquoted]
  return known.label(
    `${hasStack ? headingLabel(first) : first}${all.length === 0 ? '' : ` (${all.join('; ')})`}`,
    errors,
  )
}

/** For a message that holds a whole stack, as that of a JSON logger may. */
function withoutStack(message: string): string {
  const [first = '', ...rest] = message.trimStart().split('\n')
  return rest.some((line) => FRAME.test(line)) ? first : message
}

/** Returns the lines that this one shows to be details of an error. */
function advance(burst: Burst, line: LogLine): readonly LogLine[] {
  const { text } = line
  if (burst.fieldsIndent !== undefined) {
    const indent = text.length - text.trimStart().length
    burst.fieldsIndent ||= Math.max(1, indent)
    if (indent >= burst.fieldsIndent) return [line]
    burst.fieldsIndent = undefined
    if (/^\s*\},?$/.test(text)) return [line]
  }
  if (FRAME.test(text) || OMITTED_FRAMES.test(text)) {
    const { message = [] } = burst
    burst.message = undefined
    if (text.endsWith('{')) burst.fieldsIndent = 0
    return [...message, line]
  }
  if (STACKLESS.test(text)) burst.fieldsIndent = 0
  if (HEADING.test(text)) Object.assign(burst, { heading: line, message: [] })
  else burst.message?.push(line)
  return []
}
