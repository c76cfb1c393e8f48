/** Writes the files of a failed run, and reads its scenario back. */
import { mkdir, mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { causeText } from '../../src/input/thrown.ts'
import { SimulationError } from '../kernel/errors.ts'
import { parseScenario, sharedScenarioText } from '../scenario/parse.ts'
import type { Scenario } from '../scenario/scenario.ts'
import type { Investigation } from './investigate.ts'
import { isPath } from './options.ts'

/** Where the files of a failure go. */
export interface FailureFiles {
  readonly scenarioFile: string
  readonly originalFile: string
  /** Undefined if there can be no report. */
  readonly reportFile: string | undefined
}

/** Those that were written. */
export interface SavedFiles {
  scenarioFile?: string
  originalFile?: string
  reportFile?: string
  /** Why a file is missing. */
  problem?: string
}

/** Never rejects, since that would hide the failure. */
export async function saveFailure(
  { smallest: { scenario }, original }: Investigation,
  locate: () => Promise<FailureFiles>,
  writeReport: (file: string) => Promise<void>,
): Promise<SavedFiles> {
  const saved: SavedFiles = {}
  try {
    const { scenarioFile, originalFile, reportFile } = await locate()
    await writeFile(scenarioFile, sharedScenarioText(scenario))
    saved.scenarioFile = scenarioFile
    if (original !== undefined) {
      await writeFile(originalFile, sharedScenarioText(original))
      saved.originalFile = originalFile
    }
    if (reportFile !== undefined) {
      await writeReport(reportFile)
      saved.reportFile = reportFile
    }
  } catch (error) {
    saved.problem = causeText(error)
  }
  return saved
}

/** Writes the report that a worker has made, or rejects with why it has made none. */
export async function writeHtml(file: string, html: string | Error): Promise<void> {
  if (typeof html !== 'string') throw html
  await writeFile(file, html)
}

/** Each call makes a new folder, so parallel tests cannot collide. */
export async function propertyFiles(seed: number, directory: string | URL = tmpdir()): Promise<FailureFiles> {
  const parent = typeof directory === 'string' ? resolve(directory) : fileURLToPath(directory)
  await mkdir(parent, { recursive: true })
  const folder = await mkdtemp(join(parent, `rollcall-seed-${seed}-`))
  return {
    scenarioFile: join(folder, 'scenario.json'),
    originalFile: join(folder, 'original.json'),
    reportFile: join(folder, 'report.html'),
  }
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
