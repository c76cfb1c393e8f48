/**
 * Checks that `fast` keeps busy members and removes a hung one on time. src/docs/benchmarks.md has the method.
 *
 *     node dist/test/programs/soak/blocked.js [--seconds 600] [--burning 2] [--hung-after 30] [--tolerance 1] [--inline]
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { podName } from '../../ordinary.ts'
import { machineMs } from '../../processes/clock.ts'
import { startFastFleet, until } from './fast-fleet.ts'
import type { Told } from './fleet.ts'

const LONGEST_BURST_MS = 10_000
const HUNG = podName(7)

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '600' },
    /** How many members burn CPU while blocked. */
    burning: { type: 'string', default: '2' },
    'hung-after': { type: 'string', default: '30' },
    /** Seconds by which the hung member's removal may miss `hungAfterMs`. */
    tolerance: { type: 'string', default: '1' },
    /** The control: without the thread, the run must fail. */
    inline: { type: 'boolean', default: false },
  },
})

function msOf(flag: 'seconds' | 'hung-after' | 'tolerance'): number {
  const ms = 1000 * Number(values[flag])
  if (!Number.isFinite(ms) || ms <= 0) throw new Error(`--${flag} must be a positive number of seconds`)
  return ms
}

const [totalMs, hungAfterMs, toleranceMs] = [msOf('seconds'), msOf('hung-after'), msOf('tolerance')]
if (!/^[0-8]$/.test(values.burning)) throw new Error('--burning must be an integer from 0 to 8')
if (hungAfterMs <= Math.min(LONGEST_BURST_MS, totalMs / 4))
  throw new Error('--hung-after must exceed the longest burst')

const fleet = await startFastFleet(values.inline ? { thread: false } : { hungAfterMs })

function removalsSince(fromMs: number): readonly Told[] {
  return fleet.events.filter(({ what, atMs }) => what === 'leave' && atMs >= fromMs)
}

function check(passed: boolean, text: string): void {
  console.log(`${passed ? 'ok' : 'FAILED'}: ${text}`)
  if (!passed) process.exitCode = 1
}

async function checkBursts(): Promise<void> {
  const fromMs = machineMs()
  for (const [index, name] of fleet.names.entries()) {
    fleet.blockInBursts(name, {
      totalMs,
      longestMs: LONGEST_BURST_MS,
      burnsCpu: index < Number(values.burning),
    })
  }
  await sleep(totalMs)
  await until('the bursts to end', () => fleet.finishedBursts === fleet.names.length)
  const removals = removalsSince(fromMs)
  check(removals.length === 0, `${removals.length} false removals in ${totalMs / 1000} s`)
  for (const line of await fleet.explainRemovals(fromMs)) console.log(`  ${line}`)
}

async function checkHang(): Promise<void> {
  await until('all members to be listed', () => fleet.isWhole)
  const fromMs = machineMs()
  fleet.block(HUNG, hungAfterMs + toleranceMs)
  await sleep(hungAfterMs + toleranceMs)
  await until('the hung member to return', () => fleet.isWhole)
  const removals = removalsSince(fromMs)
  const hung = removals.filter(({ about }) => about === HUNG)
  const times = hung.map(({ atMs }) => Math.round(atMs - fromMs))
  const peers = new Set(hung.map(({ observer }) => observer)).size
  check(
    peers === fleet.names.length - 1 && times.every((ms) => Math.abs(ms - hungAfterMs) <= toleranceMs),
    `${peers} peers removed the hung member, after ${times.join(', ')} ms (hungAfterMs: ${hungAfterMs})`,
  )
  check(removals.length === hung.length, `it is listed again, with ${removals.length - hung.length} other removals`)
  for (const line of await fleet.explainRemovals(fromMs, HUNG)) console.log(`  ${line}`)
}

await checkBursts()
if (!values.inline) await checkHang()
process.exit()
