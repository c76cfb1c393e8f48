/** Runs the survey and the verdict of `rollcall why` on a simulated host. */
import type { Simulation } from '../../../sim/index.ts'
import { reportLines } from '../../../src/cli/why/report.ts'
import { parseSubject } from '../../../src/cli/why/subject.ts'
import { survey } from '../../../src/cli/why/survey.ts'
import { verdict } from '../../../src/cli/why/verdict.ts'
import { resolveOptions } from '../../../src/cluster/options.ts'

/** The host that runs the command. Its own member must stay out of the cluster, with {@link OPERATOR_OPTIONS}. */
export const OPERATOR = 'operator'
export const OPERATOR_OPTIONS = { cluster: OPERATOR, seeds: [] }

export function hostOf(sim: Simulation, name: string): string {
  return sim.memberOf(name)!.machine.address
}

export async function askWhy(sim: Simulation, about: string, seeds: readonly string[], key?: string) {
  const subject = parseSubject(about)!
  const { cluster, keys } = resolveOptions({ keys: key })
  const options = { cluster, keys, patienceMs: 5000, surroundings: sim.surroundingsOf(OPERATOR) }
  const addresses = seeds.map((name) => ({ host: hostOf(sim, name), port: 7390 }))
  const began = sim.now
  const found = await sim.settle(survey(addresses, options, subject))
  const result = verdict(subject, found)
  return { ...result, survey: found, tookMs: sim.now - began, text: reportLines(subject, found, result).join('\n') }
}
