/**
 * Saturates a topic, and fails on a suspicion, a gap, a message out of sequence, a starved subscriber or growing memory.
 *
 *     node dist/test/programs/bench/topics/soak.js [--seconds 60] [--load small|large|slow|sliced] [--thread]
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { ROOT } from '../../../repository.ts'
import { printHeader, printRow } from './table.ts'
import { type Remote, Trio } from './trio.ts'

interface Load {
  readonly name: string
  readonly title: string
  readonly bytes: number
  /** Applied to one subscriber while the streams run at full speed. */
  readonly hinder?: (subscriber: Remote) => Promise<void>
}

const LOADS: readonly Load[] = [
  { name: 'small', title: '100 B', bytes: 100 },
  { name: 'large', title: '5 kB', bytes: 5000 },
  {
    name: 'slow',
    title: '100 B, 5 ms handlers',
    bytes: 100,
    hinder: (subscriber) => subscriber.call('slowHandlers', 5),
  },
  {
    name: 'sliced',
    title: '5 kB, 250 ms slices',
    bytes: 5000,
    hinder: (subscriber) => subscriber.call('workInSlices', 250),
  },
]

const MIB = 1024 * 1024
/** Queues are sampled at different levels, and compiled code accumulates. */
const MEMORY_TOLERANCE = 1.15

async function sample(trio: Trio): Promise<Record<'received' | 'live' | 'resident', number>> {
  const { received } = await trio.subscribers[0].call('report')
  const resident = (await trio.total('residentBytes')) / MIB
  let live = 0
  for (const remote of trio.all) live += (await remote.call('liveBytes')) / MIB
  return { received, live, resident }
}

/** Prints the load's row, and returns whether it passed. */
async function soak({ title, bytes, hinder }: Load, ms: number, thread: boolean): Promise<boolean> {
  const trio = new Trio()
  await trio.open({ kind: 'rollcall', root: ROOT, thread })
  // It publishes until it is stopped. An earlier exit fails the next sample.
  trio.publisher.call('flood', bytes, Number.MAX_SAFE_INTEGER).catch(() => {})
  const [tenth, whole] = [sleep(ms / 10), sleep(ms)]
  await sleep(ms / 20)
  await hinder?.(trio.subscribers[0])
  const early = await tenth.then(() => sample(trio))
  const late = await whole.then(() => sample(trio))
  const faults = await Promise.all([trio.total('suspicions'), trio.total('gaps'), trio.total('outOfSequence')])
  await trio.stop()
  const growth = (figure: 'live' | 'resident'): string => `${early[figure].toFixed(1)} → ${late[figure].toFixed(1)}`
  printRow(title, late.received, ...faults, growth('live'), growth('resident'))
  return (
    faults.every((count) => count === 0) && late.received > early.received && late.live <= MEMORY_TOLERANCE * early.live
  )
}

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '60' },
    load: { type: 'string' },
    thread: { type: 'boolean', default: false },
  },
})
const seconds = Number(values.seconds)
const loads = LOADS.filter(({ name }) => name === (values.load ?? name))
if (!Number.isFinite(seconds) || seconds <= 0) throw new Error('--seconds must be a positive number')
if (loads.length === 0) throw new Error(`--load must be one of ${LOADS.map(({ name }) => name).join(', ')}`)

printHeader('Load', 'Messages', 'Suspicions', 'Gaps', 'Out of sequence', 'Live memory, MiB', 'Resident, MiB')
for (const load of loads) {
  if (await soak(load, 1000 * seconds, values.thread)) continue
  console.error(`Failed: ${load.title}`)
  process.exitCode = 1
}
