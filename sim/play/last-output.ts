/** The lines of a process's output that are most likely to say why it exited. */
import { stripVTControlCharacters } from 'node:util'
import { isUserFrame } from '../kernel/errors.ts'
import { parseLine, summaryOf } from '../report/log-line.ts'
import type { ProcessStatus } from '../service/program.ts'

const SEARCHED_LINES = 1000
const SHOWN_LINES = 10
/** Of stdout, if stderr has lines too. */
const FEW_LINES = 3

const FRAME = /^\s+(?:at .*(?:\)|:\d+|<anonymous>)(?: \{|,)?$|\.\.\. \d+ lines matching cause)/
/** An empty line or a closing bracket. */
const FILLER = /^[\s\]},]*$/
const UNSET_FIELD = /^\s+\S+: undefined,?$/

/** Both streams count, since many loggers write their errors to stdout. */
export function lastOutput({ stdout, stderr }: Pick<ProcessStatus, 'stdout' | 'stderr'>): readonly string[] {
  const errors = excerptOf(stderr, SHOWN_LINES)
  if (errors.length === 0) return excerptOf(stdout, SHOWN_LINES)
  return [...errors, ...excerptOf(stdout, FEW_LINES).map((line) => `stdout: ${line}`)]
}

/** The last lines. The last error and the heading of the last indented block are added, each with its next line. */
function excerptOf(text: string, count: number): readonly string[] {
  const lines = withoutNoise(text.split(/\r?\n/).slice(-SEARCHED_LINES).map(stripVTControlCharacters))
  const isHeading = (line: string): boolean => /^\S/.test(line)
  const isError = (line: string): boolean => isHeading(line) && parseLine(line, false).severity === 'error'
  const starts = [lines.findLastIndex(isError), lines.findLastIndex(isHeading)].filter((index) => index >= 0)
  const isShown = (index: number): boolean =>
    index >= lines.length - count || starts.includes(index) || starts.includes(index - 1)
  return lines.flatMap((line, index) => {
    if (isShown(index)) return summaryOf(parseLine(line, false), line)
    return isShown(index - 1) ? '…' : []
  })
}

/** Of each stack, only the first frame in the program or its packages stays. */
function withoutNoise(lines: readonly string[]): readonly string[] {
  return withoutUnsetFields(lines)
    .filter((line) => !FILLER.test(line) && (!FRAME.test(line) || isUserFrame(line)))
    .filter((line, index, kept) => !FRAME.test(line) || !FRAME.test(kept[index - 1] ?? ''))
}

/** Only those of an error, which follow its stack. Any other may be the setting that is missing. */
function withoutUnsetFields(lines: readonly string[]): readonly string[] {
  let isInError = false
  return lines.filter((line) => {
    isInError = (FRAME.test(line) && line.endsWith('{')) || (isInError && /^\s/.test(line))
    return !isInError || !UNSET_FIELD.test(line)
  })
}
