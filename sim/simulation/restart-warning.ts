/** Warns once of each reason for which a program with `restarts` has failed. */
import { stripVTControlCharacters } from 'node:util'
import { escaped } from '../../src/characters.ts'
import { parseLine, summaryOf } from '../report/log-line.ts'
import { warnOnce } from '../service/guard/warn.ts'
import type { ProcessStatus } from '../service/program.ts'
import type { HostProcess } from './host-process.ts'
import { brief } from './plain-text.ts'

const MAX_REASONS = 100
const MAX_REASON_LENGTH = 300
/** The end of a stream in which the reason is looked for. */
const SEARCHED_LENGTH = 10_000
/** Times, addresses and IDs do not make another reason. */
const INCIDENTAL = /[\w-]*\d[\w-]*/g

/** Bound: {@link MAX_REASONS}. */
const known = new Set<string>()

export function endingText({ exitCode, signal }: ProcessStatus): string {
  return signal === undefined ? `exited with code ${exitCode}` : `ended by ${signal}`
}

export function warnOfFailure<M>(host: string, { program, status, fatalError }: HostProcess<M>, fate: string): void {
  const reason = escaped(brief(fatalError?.split('\n', 1)[0] ?? printedReason(status), MAX_REASON_LENGTH))
  const key = `${program?.entry.href} ${endingText(status)} ${reason.replaceAll(INCIDENTAL, '')}`
  if (known.size < MAX_REASONS) known.add(key)
  if (!known.has(key))
    return warnOnce('more restarts', `Programs failed for over ${MAX_REASONS} reasons. No more are shown.`)
  const finding = `The program of ${host} ${endingText(status)}, ${fate}${reason === '' ? '.' : `: ${reason}`}`
  warnOnce(key, `${finding}\nTo get a report of that failure, remove restarts: true.`)
}

/** The last error of either stream, or else the last line. */
function printedReason({ stdout, stderr }: ProcessStatus): string {
  const lines = [stdout, stderr]
    .flatMap((text) => stripVTControlCharacters(text.slice(-SEARCHED_LENGTH)).split(/\r?\n/))
    .filter((line) => /^[^\s\]}]/.test(line))
  const line = lines.findLast((one) => parseLine(one, false).severity === 'error') ?? lines.at(-1) ?? ''
  return summaryOf(parseLine(line, false), line)
}
