/** The payload of a `failure` frame. It is a map, so that later releases can add fields and reasons. */
import { escaped } from '../../../input/characters.ts'
import { messageOf, type RemoteFailure, RollcallError } from '../../../errors.ts'
import { fieldOf } from '../../../input/thrown.ts'
import { decodeDirectPayload } from '../../shared/payload/message.ts'
import { encodedDirect } from '../../shared/payload/values.ts'

const CODE_LIMIT = 64

const PROBLEMS: Readonly<Record<RemoteFailure['reason'], string>> = {
  threw: 'has failed to handle',
  refused: 'has refused',
  'no-handler': 'has no handler for',
}

/** Services pass a caller's `error.message` on to their clients, and an unexpected error's text can hold a password. */
const NOT_EXPOSED = 'see the log of that member, or remote.message'

/** Takes only the message, the code and `expose` of what was thrown. Never throws. */
export function encodeFailure(reason: RemoteFailure['reason'], thrown: unknown): Uint8Array {
  const message = messageOf(fieldOf(thrown, 'message') ?? thrown)
  return encodedDirect({ reason, message, code: codeOf(thrown), expose: isExposed(thrown) || undefined })
}

/** An unknown reason counts as `threw`, so that `mayHaveRun` errs on the safe side. */
export function remoteError(name: string, method: string | undefined, bytes: Uint8Array): RollcallError {
  const decoded = decodeDirectPayload(bytes)
  const given = Object(decoded.ok ? decoded.value : undefined) as { reason?: unknown; message?: unknown }
  const reason = given.reason === 'refused' || given.reason === 'no-handler' ? given.reason : 'threw'
  const sentCode = codeOf(given)
  const code = typeof sentCode === 'string' ? escaped(sentCode) : sentCode
  // Not frozen: pino marks each object that has a `message`, and would throw.
  const remote: RemoteFailure = { reason, message: messageOf(given.message ?? ''), code }
  const isHidden = reason === 'threw' && !isExposed(given)
  const request = method === undefined ? 'the request' : `"${method}"`
  const message = `${JSON.stringify(name)} ${PROBLEMS[reason]} ${request}: ${isHidden ? NOT_EXPOSED : remote.message}`
  const error = Object.assign(new RollcallError('ROLLCALL_REMOTE', message), { remote, mayHaveRun: reason === 'threw' })
  if (!isHidden) return error
  // pino reads the `message` of each enumerable field, so hiding only the text is not enough.
  return Object.defineProperties(error, {
    remote: { value: withHiddenText(remote), enumerable: false },
    toJSON: { value: hiddenErrorToJSON, writable: true, configurable: true },
  })
}

/** The text is an inherited getter, so nothing that copies or prints fields has it. */
function withHiddenText({ reason, code, message }: RemoteFailure): RemoteFailure {
  const prototype = Object.defineProperty({}, 'message', { get: () => message })
  return Object.assign(Object.create(prototype) as RemoteFailure, { reason, code })
}

/** Keeps `reason` and `code` in JSON. Some loggers take this in place of the error, so it has the error's own message. */
function hiddenErrorToJSON(this: RollcallError): object {
  const { message, stack, remote } = this
  const fields = { ...(this as object), message, remote: { reason: remote?.reason, code: remote?.code } }
  // As on any error, the stack appears only if a list of keys names it.
  return Object.defineProperty(fields, 'stack', { value: stack })
}

/** Whether the handler has declared that error to be an answer, as with the package http-errors. */
export function isExposed(thrown: unknown): boolean {
  return fieldOf(thrown, 'expose') === true
}

/** The `code` of what was thrown, if it is a number or a short string. */
export function codeOf(thrown: unknown): string | number | undefined {
  const code = fieldOf(thrown, 'code')
  return typeof code === 'number' || (typeof code === 'string' && code.length <= CODE_LIMIT) ? code : undefined
}
