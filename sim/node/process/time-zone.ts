/** A real process has one time zone, which all its simulated hosts share. So a program's `TZ` has no effect, and warns if it should. */
import { warnOnce } from '../../service/guard/warn.ts'
import { runHandler } from '../../service/owner.ts'

/** Two days of each month in the first virtual year, so that zones also differ by when their daylight saving time begins. */
const SAMPLES_MS: readonly number[] = Array.from({ length: 24 }, (_, index) =>
  Date.UTC(2026, index >> 1, index % 2 === 0 ? 1 : 15),
)

export function warnOfTimeZone(host: string, value: string): void {
  if (runHandler(() => value === process.env['TZ'] || agreesWithTest(value))) return
  warnOnce(
    'TZ',
    `${host} sets TZ=${value}, but a simulated program runs in the test's time zone, so its local times differ. Start the test with the same TZ.`,
  )
}

function agreesWithTest(value: string): boolean {
  const name = value.replace(/^:/, '')
  if (name === '/etc/localtime') return true
  // Node takes an unknown name for UTC, unless it is a POSIX rule with an offset, such as CET-1CEST.
  const times = localTimes(name) ?? (/[1-9]/.test(name) ? undefined : localTimes('UTC'))
  return times === localTimes(undefined)
}

function localTimes(timeZone: string | undefined): string | undefined {
  try {
    const { format } = new Intl.DateTimeFormat('en', { timeZone, dateStyle: 'short', timeStyle: 'short' })
    return SAMPLES_MS.map((ms) => format(ms)).join()
  } catch {
    return undefined
  }
}
