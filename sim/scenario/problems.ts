/** Keeps the refusal of a scenario quick and short, however much is wrong with it. */
import { escaped } from '../../src/input/characters.ts'
import { type Check, problemList } from '../../src/input/checks.ts'
import { SimulationError } from '../kernel/errors.ts'

const MAX_PROBLEMS = 20
const MAX_PROBLEM_LENGTH = 450

/** Runs a check until it has found more problems than an error lists. */
export function firstProblems(value: unknown, check: Check): readonly string[] {
  const problems: string[] = []
  // Checks have no way to stop early, so the list interrupts them.
  problems.push = (...found): number => {
    if (problems.length > MAX_PROBLEMS) throw new RangeError('too many problems')
    return Array.prototype.push.apply(problems, found)
  }
  try {
    check(value, '', problems)
  } catch (error) {
    if (problems.length <= MAX_PROBLEMS) throw error
  }
  return [...problems]
}

export function invalidScenario(problems: readonly string[]): SimulationError {
  const subject = problems.length > MAX_PROBLEMS ? 'the scenario has more than' : 'the scenario has'
  return new SimulationError('SIMULATION_OPTIONS', problemList(subject, problems.slice(0, MAX_PROBLEMS).map(abridge)))
}

/** A problem begins with a path made of the file's own keys, which can be of any length and hold any character. */
function abridge(problem: string): string {
  const text = escaped(problem)
  const half = MAX_PROBLEM_LENGTH / 2
  return text.length <= MAX_PROBLEM_LENGTH ? text : `${text.slice(0, half)}...${text.slice(-half)}`
}
