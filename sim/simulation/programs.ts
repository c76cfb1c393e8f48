/** Validates what the `program` option returns. */
import { statSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import {
  arrayOf,
  type Check,
  isObject,
  objectOf,
  optional,
  printed,
  problem,
  required,
  single,
} from '../../src/checks.ts'
import { refuseIf } from '../kernel/errors.ts'
import type { ResolvedProgram } from '../service/node.ts'
import type { ProgramFactory } from '../service/program.ts'

const text: Check = single((value) => (typeof value === 'string' ? undefined : 'must be a string'))

const entry: Check = (value, path, problems) => {
  if (typeof value !== 'string' && !(value instanceof URL))
    problems.push(problem(path, 'must be a path or a file: URL', value))
  else if (!isFile(value)) problems.push(`${path} must be an existing file; got ${String(value)}`)
}

const env: Check = (value, path, problems) => {
  if (!isObject(value)) return void problems.push(problem(path, 'must be an object of strings', value))
  for (const [name, each] of Object.entries(value)) {
    if (each !== undefined) text(each, `${path}.${name}`, problems)
  }
}

const program: Check = objectOf({
  entry: required(entry),
  env: optional(env),
  argv: optional(arrayOf(text, 'strings')),
})

/** Throws `SIMULATION_OPTIONS` with all problems. */
export function resolveProgram(host: string, factory: ProgramFactory | undefined): ResolvedProgram | undefined {
  const given = factory?.(host)
  if (given === undefined) return undefined
  const problems: string[] = []
  program(given, `program(${printed(host)})`, problems)
  refuseIf(problems, 'the options have')
  return { entry: urlOf(given.entry), env: given.env ?? {}, argv: given.argv ?? [] }
}

function urlOf(file: URL | string): URL {
  return typeof file === 'string' && !file.startsWith('file:') ? pathToFileURL(file) : new URL(file)
}

function isFile(file: URL | string): boolean {
  try {
    return statSync(urlOf(file)).isFile()
  } catch {
    return false
  }
}
