/** Tells the reader of a failed deployment what "ready" meant, since the default may be all that is wrong. */
import { LOG_START } from '../kernel/journal.ts'
import type { PlayFailure } from './report.ts'

/** It has a line of its own, because shrinking compares the first lines of crashes. */
const NOTE =
  '\nThe deployment counted a process as ready once its service was up and its member had started. ' +
  'If yours needs longer, such as to copy data or warm up, give its readiness check as rollout.ready.'

export function hasReadinessNote({ message }: PlayFailure): boolean {
  return message.includes(NOTE)
}

/** The note of this failure, for a message that shows it elsewhere. */
export function readinessLines(failure: PlayFailure): readonly string[] {
  return hasReadinessNote(failure) ? [NOTE.trimStart()] : []
}

/** Adds the note before the log of the failure, or removes it. */
export function withReadinessNote(failure: PlayFailure, applies: boolean): PlayFailure {
  if (applies === hasReadinessNote(failure)) return failure
  return applies ? withNote(failure, NOTE) : { ...failure, message: failure.message.replace(NOTE, '') }
}

/** Adds any text before the log of the failure. */
export function withNote(failure: PlayFailure, note: string): PlayFailure {
  const { message } = failure
  const end = LOG_START.exec(message)?.index ?? message.length
  return { ...failure, message: message.slice(0, end) + note + message.slice(end) }
}
