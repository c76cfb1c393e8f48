/** The command `swarm`: plays many seeds, each a different world, on all cores. */
import { mkdirSync } from 'node:fs'
import { createRequire } from 'node:module'
import { availableParallelism } from 'node:os'
import { type Again, againOf } from './deprecated/json-output.ts'
import type { FaultKind } from '../kernel/faults.ts'
import { type KindTally, LEAST_WORLDS, runCampaign, Tally } from './campaign.ts'
import { programConstraints } from '../play/programs.ts'
import { enumerated } from '../scenario/sentences.ts'
import { blaming, type Command, command, range, time, UsageError, whole } from '../../src/cli/command.ts'
import { type Finding, findingLines, investigated } from './failure.ts'
import { localReplayer, workerReplayer } from './replayer.ts'
import { rangesOf, readResults } from './saved-results.ts'
import { type Loaded, silence } from './service.ts'
import { columns, counted, duration, grouped, print, shownWhile, widthOf, wrapped } from '../../src/cli/text.ts'
import { WorkerThread } from './thread.ts'
import { loadUserCode, replayArguments, USER_CODE, type UserCode, userCodeOf } from './user-code.ts'
import { hasFault, worldOf, type Worlds } from './worlds.ts'

/** Drawing a world checks what worlds are drawn from. */
function drawable<Part extends Worlds>(worlds: Part): Part {
  worldOf(worlds, { seed: 1 })
  return worlds
}

/** A program's modules can outlive its run, so a worker that runs programs is replaced when its heap reaches this size. */
const RECYCLE_AT_BYTES = 256 * 2 ** 20
/** Keeps a swarm of programs under 2 GiB by default, however many cores there are. */
const PROGRAM_WORKERS = 4

const ARGUMENTS = {
  seeds: { form: '<first>..<last>', what: 'the seeds; each generates one scenario; 1..1000 by default', example: '1..10000', read: range },
  members: {
    form: '<least>..<most>', what: 'the initial number of members; 3..64 by default, 3..5 with a program', example: '3..16',
    read: (text: string) => drawable({ members: range(text) }).members,
  },
  length: {
    form: '<time>', what: 'the latest start of a fault; shorter scenarios run faster; random, up to 10m, by default', example: '20s',
    read: (text: string) => drawable({ constraints: { lengthAtMostMs: time(text) } }).constraints.lengthAtMostMs,
  },
  kinds: {
    form: '<kind>,<kind>...', what: 'the kinds of faults that scenarios may have; all by default', example: 'loss,crash',
    read: (text: string) => drawable({ kinds: text.split(',') as FaultKind[] }).kinds,
  },
  with: {
    form: '<kind>,<kind>...', what: 'runs only the scenarios that have all of these kinds of faults', example: 'stranger',
    read: (text: string) => drawable({ kinds: text.split(',') as FaultKind[] }).kinds,
  },
  ...USER_CODE,
  workers: { form: '<number>', what: 'how many scenarios run in parallel; one per core by default, at most 4 with a program', example: '4', read: whole(1, 1024) },
  'stop-after': { form: '<number>', what: 'stops after this many failures; 1 by default', example: '5', read: whole(1, 1_000_000) },
  replays: {
    form: '<number>', example: '20', read: whole(0, 10_000),
    what: 'the maximum number of reruns without each kind of fault, to show that it changes an outcome; 40 by default, 10 with your code',
  },
  patience: { form: '<time>', what: 'the real time after which a scenario counts as crashed; 10m by default, 2m with your code', example: '2m', read: time },
  out: { form: '<folder>', what: 'where the scenarios of failures are written; a new temporary folder by default', example: 'failures' },
  add: { form: '<file>', what: 'the saved --json output of another range of seeds, to judge all ranges as one', example: 'first.json', repeats: true },
  json: { what: 'prints one JSON object instead of text' },
} as const

/** How a swarm went, besides what it found. */
interface Course {
  /** Real time, in milliseconds. */
  readonly tookMs: number
  readonly workers: number
  readonly interrupted: boolean
}

/** The command; `script` is the module that each worker thread runs. */
export function swarmOver(script: URL): Command {
  return command({
    what: 'Generates and runs a scenario for each seed, and checks that each kind of fault happened and made a difference. One scenario in a '
      + 'hundred runs twice, to check determinism. Ranges of seeds are independent, so several machines can share the work.',
    example: '--seeds 1..10000',
    table: ARGUMENTS,
  }, async ({ seeds = [1, 1000] as const, 'stop-after': stopAfter = 1, out, json, ...values }, console) => {
    const code = userCodeOf(values)
    const { options, constraints: own } = await prepared(code)
    const runsPrograms = options?.program !== undefined
    const constraints = values.length === undefined ? own : { ...own, lengthAtMostMs: values.length }
    const { replays = options === undefined ? 40 : 10, patience = options === undefined ? 600_000 : 120_000 } = values
    const worlds: Worlds = { members: values.members, kinds: values.kinds ?? constraints?.faults, ...code, runsPrograms, constraints }
    const total = seeds[1] - seeds[0] + 1
    const subject = options === undefined ? 'protocol' : 'service'
    const { version } = createRequire(import.meta.url)('rollcall/package.json') as { readonly version: string }
    const saved = readResults(values.add, seeds, subject)
    for (const other of saved.filter((result) => result.version !== version)) {
      print(console.errors, [`--add: seeds ${other.seeds.join('..')} were run by rollcall ${other.version}, so they did not test ${version}`])
    }
    if (out !== undefined) blaming(`--out ${out}`, () => mkdirSync(out, { recursive: true }))
    const workers = Math.min(values.workers ?? Math.min(availableParallelism(), runsPrograms ? PROGRAM_WORKERS : Infinity), total)
    const recycleAtBytes = runsPrograms ? RECYCLE_AT_BYTES : Infinity
    const newThread = (): WorkerThread => new WorkerThread({ script, workerData: worlds, patienceMs: patience, recycleAtBytes })
    const threads = Array.from({ length: workers }, newThread)
    const tally = new Tally(worlds.kinds, replays, runsPrograms ? 'program' : subject, values.length !== undefined)
    let leftOut = 0
    const isWanted = (seed: number): boolean => {
      const isPlayed = (values.with ?? []).every((kind) => hasFault(worlds, seed, kind))
      if (!isPlayed) leftOut++
      return isPlayed
    }
    const signal = console.interruption()
    const begunAt = console.now()
    const pace = new Pace()
    const text = (): string => progress(tally, leftOut, total, pace.restMs(leftOut + tally.worlds, total, console.now() - begunAt))
    try {
      await shownWhile(console.errors, text, runCampaign({ seeds, isWanted, stopAfter, signal }, threads.map((thread) => (job) => thread.play(job)), tally))
    } finally {
      await Promise.all(threads.map((thread) => thread.end()))
    }
    for (const result of saved) tally.merge(result)
    const elapsedMs = (): number => Math.round(saved.reduce((sum, { tookMs }) => sum + tookMs, console.now() - begunAt))
    const course = { tookMs: elapsedMs(), workers, interrupted: signal.aborted }
    const width = widthOf(console.output)
    if (!json) print(console.output, swarmLines(tally, course, width))
    const findings: (Finding & { readonly again: Again })[] = []
    for (const examined of tally.failures) {
      const searchedAt = console.now()
      const search = (): string => `seed ${examined.seed} failed; looking for a smaller scenario that fails too, for ${duration(console.now() - searchedAt)} so far`
      const thread = runsPrograms ? newThread() : undefined
      const replayer = thread === undefined ? localReplayer(options, replayArguments(code)) : workerReplayer(thread)
      const finding = await shownWhile(console.errors, search, investigated(examined, worlds, out, signal, replayer)).finally(() => thread?.end())
      findings.push({ ...finding, again: againOf(finding) })
      if (!json) print(console.output, ['', ...findingLines(finding, console.program, width, worlds)])
    }
    const wholeMs = elapsedMs()
    if (!json && findings.length > 0) print(console.output, ['', `In all this took ${duration(wholeMs)}, of which ${duration(wholeMs - course.tookMs)} to find smaller scenarios.`])
    const { convergence, chance, unproven } = tally
    const added = saved.flatMap(rangesOf)
    if (json) print(console.output, [JSON.stringify({ version, seeds, added, ...course, wholeMs, ...tally, convergence, chance, unproven, failures: findings })])
    return signal.aborted && tally.failures.length === 0 ? 'interrupted' : tally.status
  })
}

export const swarm: Command = swarmOver(new URL('worker.js', import.meta.url))

/** Of a module that can be played in worlds that are drawn. */
async function prepared(code: UserCode): Promise<Partial<Loaded>> {
  const service = await loadUserCode(code)
  if (service === undefined) return {}
  const { options: { call, program }, constraints } = service
  const file = code.service
  blaming(`--service ${file}`, () => drawable({ constraints }))
  if (call !== undefined && constraints.calls === undefined) throw new UsageError(`--service ${file}: it has call, so worlds.calls must say what clients may ask for`)
  if (program !== undefined) return { ...service, constraints: programConstraints(constraints) }
  await silence()
  return service
}

/**
 * How long the rest takes, by the pace in the later half of the time so far: at first threads start and code is compiled, and a machine may
 * become busy at any time.
 */
export class Pace {
  /** The time and what was done then, each time a tenth later than before. */
  readonly #known: { readonly ms: number; readonly done: number }[] = [{ ms: 0, done: 0 }]

  /** Called now and then, with the time since the beginning. Undefined while nothing gets done. */
  restMs(done: number, total: number, ms: number): number | undefined {
    const { ms: sinceMs, done: before } = this.#known.findLast((one) => one.ms <= ms / 2) ?? { ms: 0, done: 0 }
    if (ms >= 1.1 * (this.#known.at(-1)?.ms ?? 0)) this.#known.push({ ms, done })
    return done === before ? undefined : ((total - done) * (ms - sinceMs)) / (done - before)
  }
}

function progress({ worlds, failures, kinds }: Tally, leftOut: number, total: number, restMs: number | undefined): string {
  const replayed = kinds.reduce((sum, kind) => sum + kind.replayed, 0)
  const rest = leftOut + worlds === total ? `${counted(replayed, 'scenario')} rerun without a fault` : restMs === undefined ? 'none done for a while' : `${duration(restMs)} to go, then some rerun without a fault`
  return `${grouped(leftOut + worlds)} of ${counted(total, 'seed')}, ${counted(failures.length, 'failure')}, ${worlds === 0 ? 'starting' : rest}`
}

/** What a swarm found, for people. */
export function swarmLines(tally: Tally, { tookMs, workers, interrupted }: Course, width: number): readonly string[] {
  const { worlds, twice, virtualMs, kinds, failures, convergence, chance } = tally
  // What a user's worlds leave out on purpose would fill the screen.
  const rows = kinds.filter((kind) => tally.subject === 'protocol' || kind.worlds > 0).map((kind) =>
    [kind.kind, grouped(kind.worlds), grouped(kind.times), kind.replayed === 0 ? '-' : `${kind.changed} of ${kind.replayed}`])
  const lines = [
    ...wrapped(`${interrupted ? 'Interrupted. ' : ''}${counted(worlds, 'scenario')} in ${duration(tookMs)} by ${counted(workers, 'worker')}, ${grouped(twice)} of `
      + `them run twice; ${duration(virtualMs)} of virtual time. ${counted(failures.length, 'failure')}.`, width),
    ...(rows.length === 0 ? [] : ['', ...columns([['fault', 'scenarios', 'times', 'mattered'], ...rows])]),
    ...waiverLines(tally, width),
  ]
  if (failures.length > 0) return lines
  if (tally.subject === 'service') return interrupted ? lines : [...lines, '', ...serviceVerdict(tally).flatMap((line) => wrapped(line, width, 2))]
  const judged = [
    convergence === undefined ? 'No scenario converged.' : `Convergence took ${convergence.median.toFixed(3)} of its bound in the median, up to `
      + `${convergence.nearlyMost.toFixed(3)} in 99 of 100 scenarios, and ${convergence.most.toFixed(3)} at most.`,
    `Loss alone removed ${counted(chance.falseRemovals, 'running member')} in ${counted(chance.probes, 'probe')}; up to ${grouped(chance.allowed)} can be chance.`,
    ...(interrupted ? [] : verdict(tally)),
  ]
  return [...lines, '', ...judged.flatMap((line) => wrapped(line, width, 2))]
}

function waiverLines({ waivers, subject }: Tally, width: number): readonly string[] {
  // The checkers judge the protocol, so their waivers say nothing about a service.
  if (waivers.worlds === 0 || subject === 'service') return []
  const rows = waivers.checkers.map(({ checker, worlds, times }) => [checker, grouped(worlds), grouped(times)])
  return [
    '',
    ...wrapped(`Rules waived because of a fault, in ${counted(waivers.worlds, 'scenario')}:`, width),
    ...columns([['checker', 'scenarios', 'times'], ...rows]),
  ]
}

function serviceVerdict({ kinds, unproven }: Tally): readonly string[] {
  const told = (what: string, which: (kind: KindTally) => boolean): readonly string[] => {
    const names = kinds.filter(which).map(({ kind }) => kind)
    return names.length === 0 ? [] : [`${what}: ${enumerated(names)}.`]
  }
  return [
    ...told('Made a difference', ({ changed }) => changed > 0),
    ...told('Made no difference', ({ worlds, changed }) => worlds > 0 && changed === 0),
    ...told('Never happened', ({ worlds }) => worlds === 0),
    ...(unproven.length > 0 ? unproven.map((text) => `NOT PROVEN: ${text}.`) : ['Passed.']),
  ]
}

function verdict({ worlds, kinds, status, unproven }: Tally): readonly string[] {
  if (status === 'safety') return ['FAILED: safety. Packet loss caused more false positives than chance explains.']
  if (unproven.length > 0) return unproven.map((text) => `NOT PROVEN: ${text}.`)
  if (worlds < LEAST_WORLDS) return [`Passed. Fewer than ${LEAST_WORLDS} scenarios do not show that every kind of fault matters.`]
  if (kinds.some(({ changed }) => changed === 0)) return ['Passed. Every kind of fault happened; --replays 0 does not show that each matters.']
  return ['Passed. Every kind of fault happened and mattered: without it, a scenario had another outcome.']
}
