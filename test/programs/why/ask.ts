/** Runs `rollcall why` and `rollcall history` on a simulated host. */
import type { Simulation } from '../../../sim/index.ts'
import { entriesOf } from '../../../src/cli/history/entries.ts'
import { historyLines } from '../../../src/cli/history/report.ts'
import { survey } from '../../../src/cli/survey/survey.ts'
import { reportLines } from '../../../src/cli/why/report.ts'
import { parseSubject, type Subject } from '../../../src/cli/why/subject.ts'
import { inquire } from '../../../src/cli/why/suffix.ts'
import { resolveOptions } from '../../../src/cluster/options.ts'

/** The host that runs the command. Its own member must stay out of the cluster, with {@link OPERATOR_OPTIONS}. */
export const OPERATOR = 'operator'
export const OPERATOR_OPTIONS = { cluster: OPERATOR, seeds: [] }

export function hostOf(sim: Simulation, name: string): string {
  return sim.memberOf(name)!.machine.address
}

function surveyOf(sim: Simulation, seeds: readonly string[], key?: string, subject?: Subject) {
  const { cluster, keys } = resolveOptions({ keys: key })
  const options = { cluster, keys, patienceMs: 5000, surroundings: sim.surroundingsOf(OPERATOR) }
  const addresses = seeds.map((name) => [{ host: hostOf(sim, name), port: 7390 }])
  return sim.settle(survey(addresses, options, subject))
}

export async function askHistory(sim: Simulation, seeds: readonly string[], key?: string) {
  const found = await surveyOf(sim, seeds, key)
  const entries = entriesOf(found)
  return { entries, text: historyLines(entries, found, 80).join('\n') }
}

export async function askWhy(sim: Simulation, about: string, seeds: readonly string[], key?: string) {
  const began = sim.now
  const inquiry = await inquire(parseSubject(about)!, (each) => surveyOf(sim, seeds, key, each))
  const { subject, survey: found, verdict: result } = inquiry!
  return { ...result, survey: found, tookMs: sim.now - began, text: reportLines(subject, found, result).join('\n') }
}
