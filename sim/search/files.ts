/** Writes the files of a failed run, and reads its scenario back. */
import { mkdir, mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { causeText } from '../../src/errors.ts'
import { SimulationError } from '../kernel/errors.ts'
import { parseScenario, scenarioText } from '../scenario/parse.ts'
import type { Scenario } from '../scenario/scenario.ts'
import type { Run } from '../play/run.ts'
import { isPath } from './options.ts'

export interface SavedFiles {
  scenarioFile?: string
  reportFile?: string
  /** Why a file is missing. */
  problem?: string
}

/** Never rejects, since that would hide the failure. Each call makes a new folder, so parallel tests cannot collide. */
export async function saveRun<S, M>(
  { scenario, sim }: Run<S, M>,
  directory: string | URL = tmpdir(),
): Promise<SavedFiles> {
  const saved: SavedFiles = {}
  try {
    const parent = typeof directory === 'string' ? resolve(directory) : fileURLToPath(directory)
    await mkdir(parent, { recursive: true })
    const folder = await mkdtemp(join(parent, `rollcall-seed-${scenario.seed}-`))
    const [scenarioFile, reportFile] = [join(folder, 'scenario.json'), join(folder, 'report.html')]
    await writeFile(scenarioFile, scenarioText(scenario))
    saved.scenarioFile = scenarioFile
    await sim.report(reportFile)
    saved.reportFile = reportFile
  } catch (error) {
    saved.problem = causeText(error)
  }
  return saved
}

export async function loadScenario(replay: Scenario | string | URL): Promise<Scenario> {
  if (!isPath(replay)) return parseScenario(replay)
  const bytes = await readFile(replay).catch((cause: unknown) => {
    throw new SimulationError(
      'SIMULATION_OPTIONS',
      `replay must be a scenario or a readable scenario file: ${causeText(cause)}`,
      { cause },
    )
  })
  return parseScenario(bytes)
}
