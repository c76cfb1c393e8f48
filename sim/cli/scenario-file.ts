/** Reads the file of `--scenario`. */
import { readUpTo } from '../../src/cli/read-file.ts'
import { MAX_SCENARIO_BYTES } from '../scenario/json.ts'
import { parseScenario } from '../scenario/parse.ts'
import type { Scenario } from '../scenario/scenario.ts'

export function readScenarioFile(file: string): Scenario {
  return parseScenario(readUpTo(file, MAX_SCENARIO_BYTES))
}
