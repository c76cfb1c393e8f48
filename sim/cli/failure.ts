/** A failure as people need it: what failed, the smallest scenario that still fails, and the command that plays it again. */
import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { causeText } from '../../src/errors.ts'
import { replayCommand, scenarioFile, scenarioText } from '../scenario/parse.ts'
import type { Scenario } from '../scenario/scenario.ts'
import { NOTHING_EXERCISED, refusalLines } from '../play/exercised.ts'
import type { RunOptions } from '../play/options.ts'
import { isLike, shrink } from '../play/shrink.ts'
import { DETERMINISM } from './campaign.ts'
import { localReplayer, type Replayer } from './replayer.ts'
import { failureLines, hintLines, sentencesOf } from './report.ts'
import { counted, wrapped } from '../../src/cli/text.ts'
import { replayArguments } from './user-code.ts'
import { type Examined, worldOf, type Worlds } from './worlds.ts'

/** A failure that was investigated. */
export interface Finding {
  readonly examined: Examined
  /** The smallest that was found. */
  readonly scenario: Scenario
  /** What playing it again showed. */
  readonly note: string
  /** The file of the scenario; null if it could not be written. */
  readonly file: string | null
  /** That of the scenario as it was drawn, next to that; null if it is the smallest. */
  readonly drawn: string | null
  /** The file of its report, next to those; null if there is none. */
  readonly html: string | null
}

/**
 * Plays a failed world again, makes it smaller while it still fails, and writes it to a file in the folder: by default a
 * new one. An interruption ends the search, with what it has found by then.
 */
export async function investigated(
  examined: Examined, worlds: Worlds, folder?: string, signal?: AbortSignal, replayer: Replayer = localReplayer(), code?: RunOptions<unknown>,
): Promise<Finding> {
  const { calmMs } = examined
  const whole = { ...worldOf(worlds, examined, code), ...(calmMs === undefined ? {} : { calmMs }) }
  const { scenario, note } = await smaller(examined, whole, signal, replayer, fewestMembers(worlds))
  try {
    const file = join(folder ?? mkdtempSync(join(tmpdir(), 'rollcall-')), scenarioFile(scenario))
    writeFileSync(file, scenarioText(scenario))
    const drawn = scenario === whole ? null : file.replace(/\.json$/, '-drawn.json')
    if (drawn !== null) writeFileSync(drawn, scenarioText(whole))
    const html = examined.traceHash === '' ? null : file.replace(/\.json$/, '.html')
    if (html !== null) writeFileSync(html, await replayer.report(scenario))
    return { examined, scenario, note, file, drawn, html }
  } catch (error) {
    // The finding of a night must not be lost because a disk is full.
    return { examined, scenario, note: `${note}\nIt could not be written to a file: ${causeText(error)}`, file: null, drawn: null, html: null }
  }
}

/** The conditions of a property may rely on the size that it asks for. */
function fewestMembers({ isProperty, members, constraints }: Worlds): number {
  return isProperty === true ? members?.[0] ?? constraints?.membersAtLeast ?? 1 : 1
}

async function smaller(
  { outcome, traceHash }: Examined, scenario: Scenario, signal: AbortSignal | undefined, replayer: Replayer, fewest: number,
): Promise<Pick<Finding, 'scenario' | 'note'>> {
  // What ended its worker would end this thread too.
  if (outcome.ok || traceHash === '') return { scenario, note: 'Not replayed, as it killed its worker.' }
  const report = outcome.checker === DETERMINISM ? undefined : await replayer.play(scenario)
  if (report?.traceHash !== traceHash || !isLike(report.outcome, outcome)) {
    return { scenario, note: `NOT DETERMINISTIC: the same seed gives different runs. ${await replayer.compare(scenario)}` }
  }
  if (signal?.aborted === true) return { scenario, note: 'Not shrunk, as the swarm was interrupted.' }
  const fails = async (candidate: Scenario): Promise<boolean> => isLike((await replayer.play(candidate)).outcome, outcome)
  const shrunk = await shrink(scenario, (one) => one === scenario || (signal?.aborted !== true && one.members >= fewest && fails(one)))
  const [before, after] = [scenario, shrunk.scenario].map(({ members, steps }) => `${counted(members, 'member')} and ${counted(steps.length, 'step')}`)
  return { scenario: shrunk.scenario, note: `Shrunk from ${before} to ${after}; it still fails.` }
}

/** `program`: how the program is called. */
export function findingLines(
  { examined: { outcome, seed, without, exercised = NOTHING_EXERCISED }, scenario, note, file, drawn, html }: Finding, program: string, width: number, worlds: Worlds = {},
): readonly string[] {
  if (outcome.ok) return []
  const command = (played: string | null): string => replayCommand(scenario, played ?? undefined, program) + replayArguments(worlds)
  return [
    ...failureLines(`seed ${seed}${without === undefined ? '' : ` without ${without}`}, `, outcome, width),
    ...hintLines(outcome, worlds, width),
    ...refusalLines(exercised).flatMap((line) => ['', ...wrapped(line, width)]),
    '',
    ...wrapped(note, width, 2),
    ...sentencesOf(scenario, worlds.runsPrograms).flatMap((sentence) => wrapped(`  ${sentence}`, width, 2)),
    '',
    // Not wrapped, as both are meant to be copied.
    ...(file === null ? [`Write this to ${scenarioFile(scenario)}, and replay it with the command below:`, '', scenarioText(scenario)] : ['To replay it:']),
    command(file),
    ...(drawn === null ? [] : ['', 'The original scenario, in case the shrunk one shows a different bug:', command(drawn)]),
    ...(html === null ? [] : ['', 'To see it, open this in a browser:', html]),
  ]
}
