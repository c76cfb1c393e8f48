/** Where the error that failed a run was thrown. */
import { relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { causeText } from '../../src/input/thrown.ts'
import { causeChain, userFrames } from '../kernel/errors.ts'

const MAX_ERRORS = 4
/** Node's default, which test runners raise. */
const MAX_FRAMES = 10
const FRAME_WITH_PATH = /^( +at (?:async )?(?:[^(\n]*\()??)((?:file:\/\/|[A-Za-z]:)?[/\\].*)(:\d+:\d+\)?)$/gm

/** The user's frames of an error and of its causes. Empty if there are none, as for a thrown string. */
export function thrownLines(thrown: unknown): readonly string[] {
  return causeChain(thrown)
    .slice(0, MAX_ERRORS)
    .flatMap((error, depth) => {
      const frames = typeof error.stack === 'string' ? userFrames(error).slice(0, MAX_FRAMES) : []
      if (depth === 0 || frames.length === 0) return frames
      return [`Caused by: ${causeText(error).split('\n', 1).join()}`, ...frames]
    })
    .map(withRelativePaths)
}

/** Makes the paths of stack frames relative to the working directory, since reports are passed on. */
export function withRelativePaths(text: string): string {
  return text.replaceAll(
    FRAME_WITH_PATH,
    (_, before: string, file: string, after: string) => before + relativePath(file) + after,
  )
}

function relativePath(file: string): string {
  try {
    return relative('.', file.startsWith('file:') ? fileURLToPath(file) : file).replaceAll(sep, '/')
  } catch {
    // The URL is malformed, or the working directory is gone.
    return file
  }
}
