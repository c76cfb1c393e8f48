/** Shortens rollcall's own errors for a label. Their advice is for a real deployment, and would crowd out what happened. */
import { errorChain, fieldOf } from '../../src/thrown.ts'
import { errorIn, type ParsedLine } from './log-line.ts'

/** A colon may also introduce what was thrown, such as `send EINVAL`. No such message begins with one of these. */
const PLAIN_VERBS = 'allow|check|correct|give|make|move|raise|set|split|stop|upgrade|use'
const VERBS = `${PLAIN_VERBS}|add|await|broadcast|call|find|keep|list|pass|publish|remove|run|send|subscribe`
/** A remedy is a clause in the imperative, perhaps after a condition. */
const REMEDY = `(?:(?:[;.]|, so) (?:(?:if|unless) [^;.]*?, |otherwise )?(?:${VERBS})|: (?:${PLAIN_VERBS})) `
/** What follows a request's timeout is a list of things to look at. */
const GUESSES = String.raw`(?<=has not replied within [\d.]+ ms): `
/** Parentheses hold what the user's code or the system threw, which stays whole. */
const ADVICE = new RegExp(String.raw`(\((?:[^()]|\([^()]*\))*\))|(?:${REMEDY}|${GUESSES}).*`, 'gi')

/** In a line of text, its class or its code precedes the message. */
const OWN_ERROR = /\b(?:RollcallError|NameConflictError|ROLLCALL_[A-Z_]+)\b[^]*/

/** The cut is marked. */
export function withoutAdvice(message: string): string {
  return message.replaceAll(ADVICE, (_, quoted: string | undefined) => quoted ?? ' …')
}

/** A text that quotes what was thrown, without the advice of those errors within it that are rollcall's. */
export function errorLabel(text: string, thrown: unknown): string {
  return errorChain(thrown).reduce(withoutAdviceOf, text)
}

/** The message of a service's log line, without the advice of an error of rollcall in it. */
export function logLabel(message: string, { fields }: ParsedLine): string {
  return withoutAdviceOf(message, fields && errorIn(fields)).replace(OWN_ERROR, withoutAdvice)
}

/** A logger turns an error into plain data, so this goes by its fields. */
function withoutAdviceOf(text: string, error: unknown): string {
  const [code, message] = [fieldOf(error, 'code'), fieldOf(error, 'message')]
  if (typeof code !== 'string' || !code.startsWith('ROLLCALL_') || typeof message !== 'string') return text
  return text.replace(message, () => withoutAdvice(message))
}
