/** Finds the programs: every module in `subjects/` exports `programs`, an object of functions by title. */
import { readdirSync } from 'node:fs'
import { inspect } from 'node:util'

/** Returns what it observed: order and values, never real durations or ephemeral ports. Uses loopback only and closes what it opens. */
export type Program = () => unknown

const SUBJECTS = new URL('subjects/', import.meta.url)

/** The programs whose name, `subject: title`, contains all the words. */
export async function findPrograms(words: readonly string[]): Promise<Map<string, Program>> {
  const found = new Map<string, Program>()
  for (const file of readdirSync(SUBJECTS)
    .filter((name) => name.endsWith('.js'))
    .sort()) {
    const { programs } = await import(new URL(file, SUBJECTS).href)
    for (const [title, program] of Object.entries<Program>(programs)) {
      const name = `${file.slice(0, -'.js'.length)}: ${title}`
      if (words.every((word) => name.includes(word))) found.set(name, program)
    }
  }
  return found
}

export interface Outcome {
  /** A program that throws fails even if it throws on both sides, since it has not observed what it was written for. */
  readonly threw: boolean
  readonly text: string
}

export async function outcomeOf(program: Program): Promise<Outcome> {
  try {
    const text = inspect(await program(), {
      depth: null,
      maxArrayLength: null,
      maxStringLength: null,
      breakLength: Infinity,
      compact: true,
    })
    return { threw: false, text }
  } catch (error) {
    return { threw: true, text: `threw ${inspect(error)}` }
  }
}
