/** The command `merge`: judges the saved results of several swarms, such as shards, as one. It runs no scenario. */
import { isDeepStrictEqual } from 'node:util'
import { blaming, type Command, command, UsageError } from '../../src/cli/command.ts'
import { print, widthOf } from '../../src/cli/text.ts'
import { enumerated } from '../scenario/sentences.ts'
import { hasGrownPreset, isAlike } from './alike.ts'
import { Tally } from './campaign.ts'
import { type Finding, findingLines } from './failure.ts'
import {
  claimSeeds,
  generatorOf,
  rangesOf,
  readFindings,
  readResult,
  type SavedResult,
  type SeedRange,
} from './saved-results.ts'
import { printShared } from './outputs.ts'
import { resultJson, swarmLines } from './swarm-output.ts'

interface Result extends SavedResult {
  readonly findings: readonly Finding[]
}

/** Missing shards that an error names. */
const NAMED_LIMIT = 10

export const merge: Command = command(
  {
    what: 'Judges the saved results of shards as one swarm. It fails if a shard failed or is missing.',
    example: 'shard-1.json shard-2.json',
    operands: {
      form: '<file> ...',
      what: 'the output of swarm --json for each shard, or for disjoint ranges of seeds',
    },
    table: { json: { what: 'prints one JSON object instead of text' } },
  },
  async ({ json }, console, files) => {
    const results = readAll(files).toSorted((one, other) => one.seeds[0] - other.seeds[0])
    const [first] = results
    if (first === undefined)
      throw new UsageError('Give the files with the output of swarm --json, such as shard-*.json.')
    checkShards(results)
    if (results.some(({ version }) => version !== first.version)) {
      print(console.errors, [
        `the results are from rollcall ${enumerated([...new Set(results.map(({ version }) => version))])}, so no version ran all seeds`,
      ])
    }
    const generators = [...new Set(results.map(generatorOf))]
    if (generators.length > 1) {
      print(console.errors, [`the results are from the ${enumerated(generators)} generators, so none tried all seeds`])
    }
    if (results.some((one) => results.some((other) => hasGrownPreset(one, other)))) {
      print(console.errors, [
        'harsh had fewer kinds of faults in some results, so their seeds did not try the newer kinds',
      ])
    }
    const flags = results.find((result) => result.flags !== undefined)?.flags
    const tally = tallyOf(results, first.subject, flags)
    const findings = results.flatMap((result) => result.findings)
    tally.failures.push(...findings.map(({ examined }) => examined))
    const sum = (field: 'tookMs' | 'workers' | 'twice'): number =>
      results.reduce((total, result) => total + result[field], 0)
    tally.twice = sum('twice')
    const course = { tookMs: sum('tookMs'), workers: sum('workers'), interrupted: false }
    if (json) {
      const added = results.flatMap(rangesOf).slice(1)
      print(console.output, [
        resultJson(
          { version: first.version, seeds: first.seeds, added, flags, ...course, wholeMs: course.tookMs },
          tally,
          findings,
        ),
      ])
    } else {
      const width = widthOf(console.output)
      // The shards' files are on other machines, so each scenario is printed.
      const failures = findings.flatMap((finding) => [
        '',
        ...findingLines({ ...finding, file: null, drawn: null, html: null }, console.program, width, flags?.worlds),
      ])
      printShared(console.output, [...swarmLines(tally, course, width, flags?.worlds.kinds), ...failures])
    }
    return tally.status
  },
)

/** Throws a {@link UsageError} for the first file that does not fit those before it. */
function readAll(files: readonly string[]): readonly Result[] {
  const covered: SeedRange[] = []
  const results: Result[] = []
  for (const file of files) {
    blaming(file, () => {
      const result = readResult(file)
      if (result.interrupted && result.failures.length === 0)
        throw new UsageError('was interrupted; run its seeds again')
      if (results.some((other) => !isAlike(result, other)))
        throw new UsageError('was run with other flags than the files before it; run all shards the same way')
      results.push({ ...result, findings: readFindings(result) })
      claimSeeds(result, covered)
    })
  }
  return results
}

/** A lost shard must not turn into a pass. */
function checkShards(results: readonly SavedResult[]): void {
  const shards = results.flatMap(({ shard }) => shard ?? [])
  for (const { count, of } of shards.filter(
    (shard, at) => at === 0 || !isDeepStrictEqual(shard.of, shards[at - 1]?.of),
  )) {
    const present = new Set(
      shards.filter((other) => other.count === count && isDeepStrictEqual(other.of, of)).map(({ index }) => index),
    )
    const missing = Array.from({ length: count }, (_, index) => index + 1).filter((index) => !present.has(index))
    if (missing.length === 0) continue
    const named = missing
      .slice(0, NAMED_LIMIT)
      .map((index) => `${index}/${count}`)
      .join(', ')
    throw new UsageError(
      `seeds ${of.join('..')} lack the result of shard ${named}${missing.length > NAMED_LIMIT ? ' and more' : ''}; pass the files of all shards`,
    )
  }
}

function tallyOf(results: readonly SavedResult[], subject: SavedResult['subject'], flags: SavedResult['flags']): Tally {
  const kinds = [...new Set(results.flatMap((result) => result.kinds.map(({ kind }) => kind)))]
  const replays = Math.max(0, ...results.flatMap((result) => result.kinds.map(({ replayed }) => replayed)))
  const tally = new Tally(kinds, replays, flags?.worlds.runsPrograms === true ? 'program' : subject, flags?.isShort)
  for (const result of results) tally.merge(result)
  return tally
}
