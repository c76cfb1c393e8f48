import { answer } from './answers.ts'
import type { Hooks } from './native.ts'
import type { Session } from './session.ts'
import { runUtility } from './utilities.ts'

export function hooksOf(session: Session): Hooks {
  return {
    onQuestion: (question) => answer(session, question),
    onTransaction: (event) => session.onTransaction(event),
    onUtility: (statement, run) => runUtility(session, statement, run),
  }
}
