/** The latest log lines and members' warnings of all hosts, within a bound in bytes. */
import { Queue } from '../../src/protocol/tools/queue.ts'
import { type ParsedLine, parseLine, type Severity } from './log-line.ts'

export const MAX_LOG_BYTES: number = 2 * 1024 * 1024
/** A shorter line counts as this much, since each one takes memory here and a row in the page. */
const MIN_LINE_BYTES = 128

export interface PrintedLine {
  readonly text: string
  readonly isStderr: boolean
}

export interface LogLine extends PrintedLine {
  readonly atMs: number
  readonly host: number
  /** Present if the line is a warning of the host's member, and nothing that its service printed. */
  readonly warningCode?: string
}

export function parseLogLine({ text, isStderr, warningCode }: LogLine): ParsedLine {
  if (warningCode === undefined) return parseLine(text, isStderr)
  return { severity: 'warning', level: warningCode, message: text, fields: undefined }
}

interface Share {
  readonly lines: Queue<{ readonly line: LogLine; readonly sequence: number; readonly bytes: number }>
  bytes: number
}

/**
 * Each host has a share for each severity, and the largest share loses its oldest line. So a flood displaces neither
 * the lines of a quiet host nor the error that came before it.
 */
export class Log {
  /** By host: how many lines were dropped. Bound: the hosts. */
  readonly dropped: Map<number, number> = new Map()
  /** By host: gives what its process has written since the last newline. Bound: the hosts. */
  readonly unfinished: Map<number, () => readonly PrintedLine[]> = new Map()
  /** By host and severity. Bound: {@link MAX_LOG_BYTES} for all together. */
  readonly #shares = new Map<string, Share>()
  #bytes = 0
  #count = 0

  add(line: LogLine, severity: Severity): void {
    const key = `${line.host} ${severity}`
    const share: Share = this.#shares.getOrInsertComputed(key, () => ({ lines: new Queue(), bytes: 0 }))
    const bytes = Math.max(MIN_LINE_BYTES, Buffer.byteLength(line.text))
    share.lines.push({ line: { ...line, text: detached(line.text) }, sequence: this.#count++, bytes })
    share.bytes += bytes
    this.#bytes += bytes
    while (this.#bytes > MAX_LOG_BYTES) this.#dropLine(share)
  }

  /** Oldest first. Unfinished lines come last, with the time `nowMs`. */
  lines(nowMs: number): LogLine[] {
    const kept = [...this.#shares.values()].flatMap(({ lines }) => lines.toArray())
    return [
      ...kept.sort((one, other) => one.sequence - other.sequence).map(({ line }) => line),
      ...[...this.unfinished].flatMap(([host, read]) => read().map((line) => ({ ...line, atMs: nowMs, host }))),
    ]
  }

  #dropLine(candidate: Share): void {
    let largest = candidate
    for (const share of this.#shares.values()) if (share.bytes > largest.bytes) largest = share
    const { line, bytes } = largest.lines.shift() as NonNullable<Share['lines']['first']>
    largest.bytes -= bytes
    this.#bytes -= bytes
    this.dropped.set(line.host, (this.dropped.get(line.host) ?? 0) + 1)
  }
}

/** A slice keeps the whole of its source in memory. Concatenating first makes V8 copy it. */
function detached(slice: string): string {
  return ` ${slice}`.slice(1)
}
