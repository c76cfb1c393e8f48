/** Words the warning about a request's handler that has failed. Only its own member has the stack. */
import { escaped } from '../../input/characters.ts'
import { messageOf, RollcallError, withoutWholeKeys } from '../../errors.ts'
import { fieldOf, nestedMessages, summaryOf } from '../../input/thrown.ts'

/** As many as V8 records by default. */
const FRAMES_LIMIT = 10

const PROBLEMS = {
  threw: ['has failed', '; if that error is an answer, give it expose: true'],
  late: ['has failed after its caller had gone', ''],
  reply: ['has returned a reply that cannot be sent', ''],
} as const

export type HandlerProblem = keyof typeof PROBLEMS

/** The message has the causes and the stack, because most services log nothing else of a warning. */
export function handlerWarning(name: string, problem: HandlerProblem, cause: unknown): RollcallError {
  const [what, hint] = PROBLEMS[problem]
  // The error says itself that it is no answer, as those of an object's database do.
  const remedy = fieldOf(cause, 'expose') === false ? '' : hint
  const lines = [
    `the handler of "${name}" ${what}: ${messageOf(summaryOf(cause))}${remedy}`,
    ...nestedMessages(cause).map(({ relation, message }) => `  [${relation}] ${messageOf(message)}`),
  ]
  const warning = new RollcallError('ROLLCALL_REMOTE', lines.join('\n'), { cause })
  // The constructor would take long paths for keys. The stack of an invalid reply is the encoder's.
  if (problem !== 'reply') warning.message = [warning.message, ...framesOf(cause)].join('\n')
  return warning
}

function framesOf(thrown: unknown): readonly string[] {
  const stack = fieldOf(thrown, 'stack')
  const frames = typeof stack === 'string' ? (stack.match(/^ {4}at .{1,1000}/gm) ?? []) : []
  return frames.slice(0, FRAMES_LIMIT).map((frame) => escaped(withoutWholeKeys(frame)))
}
