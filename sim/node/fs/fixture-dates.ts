/** Tells a date that the test has given a real file from one that depends on the checkout. */
import type fs from 'node:fs'
import { WALL_CLOCK_AT_START_MS } from '../../machine/clock.ts'
import { TEST_STARTED_MS } from '../../service/guard/real-files.ts'
import { warnOutside } from '../../service/guard/warn.ts'

type Stats = fs.Stats | fs.BigIntStats

/** Some file systems round their times. */
const PRECISION_MS = 2000

/** Undefined unless the test has dated the file, to a time before the simulation's start. A later one may come from the real clock. */
export function givenTimeOf(stats: Stats): number | undefined {
  const timeMs = Math.round('mtimeNs' in stats ? Number(stats.mtimeNs / 1000n) / 1000 : stats.mtimeMs)
  return stats.ctimeMs >= TEST_STARTED_MS && timeMs <= WALL_CLOCK_AT_START_MS ? timeMs : undefined
}

export function warnOfLostTime(stats: Stats, path: string = 'a file'): void {
  if (stats.ctimeMs < TEST_STARTED_MS || givenTimeOf(stats) !== undefined) return
  // A write leaves the time between the file's creation and its last change.
  const timeMs = Number(stats.mtimeMs)
  if (timeMs + PRECISION_MS >= stats.birthtimeMs && timeMs - PRECISION_MS <= stats.ctimeMs) return
  warnOutside(
    "a fixture's date",
    `hosts cannot see, since it lies after the simulation's start. Date ${path} before ${new Date(WALL_CLOCK_AT_START_MS).toISOString()}`,
  )
}
