/**
 * `tsc` copies the values of enums, and with decorator metadata the meaning of type aliases, into the files that use them. The program may
 * never load the file that declares them, so the loader must follow it in another way.
 */
import { isAbsolute, normalize } from 'node:path'
import { isFile, readText } from './file-view.ts'
import type { Program } from './tsc-api.ts'
import type { Unit } from './unit.ts'

const ENUM = /(?<=\benum )[\w$]+/g
const ENUM_OR_ALIAS = /(?<=\benum )[\w$]+|(?<=\btype )[\w$]+(?= ?[=<])/g

/** The project's own files that declare each name. */
const declarations = new WeakMap<Program, ReadonlyMap<string, readonly string[]>>()
/** By path. Bound: the files that programs load. */
const inputs = new Map<string, readonly string[]>()

/** The other files on which the latest output for `path` depends. */
export function inputsOf(path: string): readonly string[] {
  return inputs.get(path) ?? []
}

/** Finds and records them by the names in the file's text. */
export function findInputs(program: Program, { path, text, project }: Unit): readonly string[] {
  const pattern = project?.['emitDecoratorMetadata'] === true ? ENUM_OR_ALIAS : ENUM
  const declared = declarations.getOrInsertComputed(program, () => declarationsIn(program, pattern))
  const found = new Set([...new Set(text.match(/[\w$]+/g))].flatMap((name) => declared.get(name) ?? []))
  found.delete(path)
  inputs.set(path, [...found])
  return inputsOf(path)
}

function declarationsIn(program: Program, pattern: RegExp): ReadonlyMap<string, readonly string[]> {
  const declared = new Map<string, string[]>()
  for (const path of program.paths()) {
    if (path.includes('/node_modules/') || !isAbsolute(path) || !isFile(path)) continue
    for (const name of readText(path).match(pattern) ?? []) declared.getOrInsert(name, []).push(normalize(path))
  }
  return declared
}
