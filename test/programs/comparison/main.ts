/**
 * Prints the comparison table of src/docs/benchmarks.md. After a build:
 *
 *     node dist/test/programs/comparison/main.js [--rounds 5] [--idle 30] [--wait 80] [--cache FOLDER] [LIBRARY...]
 *
 * The libraries are rollcall, fast, serf, serf-local, erlang, moleculer and swim; the default is all.
 * Needs Debian 12, npm, `ip` and `unshare`.
 */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { cpus, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { median } from '../bench/figures.ts'
import { launchNode } from '../../processes/launch.ts'
import { HEAD, type Load, type Round, rowOf } from './figures.ts'
import { type Other, OTHERS } from './libraries.ts'
import { UNSHARE } from './linux.ts'

const CLUSTER = fileURLToPath(new URL('cluster.js', import.meta.url))
const NETWORK =
  'hostname localhost && ip link set lo up multicast on && ip route add 224.0.0.0/4 dev lo && exec "$0" "$@"'
/** By then a cluster's processes have loaded, and any remaining wait is for timers. */
const STARTUP_MS = 5000
/** Caps `--wait` for clusters that run alone, since their waits add up. */
const ALONE_WAIT_MS = 20_000

const { values, positionals: names } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: 'string', default: '5' },
    /** Seconds of idle load to sample: rollcall and serf have tasks that run every 30. */
    idle: { type: 'string', default: '30' },
    /** Seconds until something counts as never noticed: Erlang may take 75. */
    wait: { type: 'string', default: '80' },
    /** Keeps the installed libraries for the next run. */
    cache: { type: 'string' },
  },
})
const [rounds, idleMs, waitMs] = [Number(values.rounds), Number(values.idle) * 1000, Number(values.wait) * 1000]
if (!(Number.isInteger(rounds) && rounds > 0 && idleMs > 0 && waitMs > 0)) {
  throw new Error('--rounds must be a positive integer, and --idle and --wait positive numbers of seconds')
}
const known = OTHERS.map(({ name }) => name)
const unknown = names.find((name) => !known.includes(name))
if (unknown !== undefined) throw new Error(`${unknown} is not one of the libraries: ${known.join(', ')}`)
const chosen = OTHERS.filter(({ name }) => names.length === 0 || names.includes(name))

const cache = values.cache ?? mkdtempSync(join(tmpdir(), 'others-'))
if (values.cache === undefined) process.once('exit', () => rmSync(cache, { recursive: true, force: true }))

/** The profiles of one library share an installation. */
function folderOf(library: Other): string {
  const { title } = OTHERS.find((other) => other.install === library.install) ?? library
  return join(cache, title.replaceAll(/\W+/g, '-'))
}

function install(library: Other): boolean {
  const cwd = folderOf(library)
  if (existsSync(join(cwd, 'installed'))) return true
  mkdirSync(cwd, { recursive: true })
  const { status, stderr } = spawnSync('sh', ['-c', library.install], { cwd, encoding: 'utf8' })
  if (status === 0) writeFileSync(join(cwd, 'installed'), '')
  else fail(`${library.title} cannot be installed: ${stderr}`)
  return status === 0
}

function fail(message: string): void {
  console.error(message)
  process.exitCode = 1
}

const waitOf = ({ runsAlone }: Other): number => (runsAlone ? Math.min(waitMs, ALONE_WAIT_MS) : waitMs)
const atMost = (ms: number, work: Promise<unknown>): Promise<unknown> =>
  Promise.race([work, sleep(ms, undefined, { ref: false })])

type Result = Round & Load

/** The phases of one cluster. Once it has failed, each resolves at once, without a result. */
interface Run {
  readonly library: Other
  readonly formed: Promise<unknown>
  sample(): Promise<unknown>
  /** Kills, removes and pauses a member. Clusters take turns at this: side by side they delay each other's detection. */
  detect(): Promise<unknown>
  /** What remains is waiting: for blocked event loops, and for a pause that the library waits out. */
  finish(): Promise<Result | undefined>
}

function start(library: Other, sampleMs: number): Run {
  const child = launchNode(CLUSTER, [library.title, `${sampleMs}`, `${waitOf(library)}`], {
    cwd: folderOf(library),
    wrapper: [...UNSHARE, 'sh', '-c', NETWORK],
  })
  const exited = once(child, 'exit').then(([code]) => {
    if (code !== 0) fail(`a cluster of ${library.title} failed`)
  })
  const reply = (): Promise<unknown> => Promise.race([exited, once(child, 'message').then(([message]) => message)])
  const nextPhase = (): Promise<unknown> => {
    child.send('next', () => {}) // `exited` reports a cluster that is gone
    return reply()
  }
  return {
    library,
    formed: reply(),
    sample: nextPhase,
    detect: nextPhase,
    async finish() {
      const result = (await nextPhase()) as Result | undefined
      if (child.connected) child.disconnect()
      return result
    },
  }
}

function printRow(library: Other, results: readonly (Result | undefined)[]): void {
  const own = results.filter((result) => result !== undefined)
  if (own.length === 0) return console.log(`| ${library.title} | failed |`)
  const title = own.length === rounds ? library.title : `${library.title} (${own.length} of ${rounds} clusters)`
  const load = (of: keyof Load): number => median(own.map((result) => result[of]))
  console.log(
    rowOf(title, { packets: load('packets'), bytes: load('bytes'), cpuMs: load('cpuMs') }, own, waitOf(library)),
  )
}

async function measureAlone(library: Other): Promise<void> {
  const results: (Result | undefined)[] = []
  while (results.length < rounds) {
    const run = start(library, idleMs / 10)
    await run.formed
    await run.sample()
    await run.detect()
    results.push(await run.finish())
  }
  printRow(library, results)
}

async function measureTogether(libraries: readonly Other[]): Promise<void> {
  // Startup is CPU-bound, so clusters start one at a time.
  const runs: Run[] = []
  for (let round = 0; round < rounds; round++) {
    for (const library of libraries) {
      const run = start(library, idleMs)
      runs.push(run)
      await atMost(STARTUP_MS, run.formed)
    }
  }
  await Promise.all(runs.map(({ formed }) => formed))
  await Promise.all(runs.map((run) => run.sample()))

  // The long waits begin first, and pass during the other clusters' turns.
  const waitsLong = ({ library }: Run): number => Number(library.waitsOutPause === true)
  const results = new Map<Run, Promise<Result | undefined>>()
  for (const run of runs.toSorted((one, other) => waitsLong(other) - waitsLong(one))) {
    await run.detect()
    results.set(run, run.finish())
  }
  for (const library of libraries) {
    const own = [...results].filter(([run]) => run.library === library)
    printRow(library, await Promise.all(own.map(([, result]) => result)))
  }
}

const installed = chosen.filter(install)
console.log(HEAD)
await measureTogether(installed.filter(({ runsAlone }) => !runsAlone))
for (const library of installed.filter(({ runsAlone }) => runsAlone)) await measureAlone(library)

const hardware = `${cpus()[0]?.model}, ${cpus().length} cores, Node ${process.versions.node}`
console.log(`\nMedian (maximum) of ${rounds} clusters each on ${hardware}.`)
