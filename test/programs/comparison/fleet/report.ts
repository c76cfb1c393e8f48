/** The result of a phase, and how it is printed. The usage text in settings.ts defines the columns. */
import type { Load } from '../figures.ts'

/** The load is per member. A time is null if the phase was given up first. */
export interface Result extends Load {
  readonly phase: string
  readonly rightMs: number | null
  readonly quietMs: number | null
  readonly durationMs: number
  readonly falseLeaves: number
  readonly rate: number
  readonly harnessCpuMs: number
  readonly warnings: Readonly<Record<string, number>>
}

const POD_NAME = /[a-z-]+-[\da-f]{10}-\w{5}/g

/** The warning in a line from rollcall or serf. Names and numbers are masked, so that similar warnings are counted together. */
export function warningIn(line: string): string | undefined {
  return /\[(?:WARN|ERR|ERROR)\] (.*)/
    .exec(line)?.[1]
    ?.replaceAll(POD_NAME, 'pod')
    .replaceAll(/\d+([.:,]\d+)*/g, '#')
    .slice(0, 110)
}

export const row = (title: string, cells: readonly string[]): string =>
  title.padEnd(8) + cells.map((cell) => cell.padStart(10)).join('')

export const HEAD = row('Phase', ['Right, s', 'Quiet, s', 'False', 'CPU, ms', 'Packets', 'kB', 'Rate', 'Harness'])

export function linesOf(result: Result): string[] {
  const seconds = (ms: number | null): string =>
    ms === null ? `>${seconds(result.durationMs)}` : (ms / 1000).toFixed(1)
  const cells = [
    seconds(result.rightMs),
    seconds(result.quietMs),
    ...[result.falseLeaves, result.cpuMs, result.packets, result.bytes / 1000].map((value) => value.toFixed(0)),
    result.rate.toFixed(1),
    `${((100 * result.harnessCpuMs) / result.durationMs).toFixed(1)}%`,
  ]
  const warnings = Object.entries(result.warnings).toSorted(([, one], [, other]) => other - one)
  return [row(result.phase, cells), ...warnings.map(([text, count]) => `    ${count} x ${text}`)]
}
