/** Checks of the user's arguments. Each throws `ROLLCALL_OPTIONS`. */
import { flag, isObject, number, objectOf, optional, printed, problemList, single } from '../../input/checks.ts'
import { RollcallError } from '../../errors.ts'
import { numeric, optionsOf, trueOrFalse } from '../../input/normalize.ts'
import { nameBytes } from './frames.ts'
import { NAME_BYTES_LIMIT } from './limits.ts'
import type { SubscribeOptions } from './topic.ts'

const LONE_SURROGATE = /\p{Surrogate}/u

export function checkTopic(name: unknown, options: unknown): void {
  if (
    typeof name !== 'string' ||
    name === '' ||
    nameBytes(name).length > NAME_BYTES_LIMIT ||
    LONE_SURROGATE.test(name)
  ) {
    throw invalid(`a topic's name must be a string of 1 to ${NAME_BYTES_LIMIT} bytes in UTF-8`, name)
  }
  if (typeof options !== 'object' || options === null)
    throw invalid('the options of topic() must be an object, { read }', options)
  for (const [key, value] of Object.entries(options)) {
    if (key !== 'read') throw invalid('the only option of topic() is "read"', key)
    if (value !== undefined && typeof value !== 'function') throw invalid('read must be a function', value)
  }
}

const checkSubscribeOptions = objectOf({
  concurrency: optional(number({ whole: true, atLeast: 1, atMost: Number.MAX_SAFE_INTEGER })),
  signal: optional(single((value) => (isObject(value) && 'aborted' in value ? undefined : 'must be an AbortSignal'))),
  local: optional(flag),
})

const normalize = optionsOf({
  concurrency: (value) => (value === Infinity ? Number.MAX_SAFE_INTEGER : numeric(value)),
  local: trueOrFalse,
})

export function subscribeOptionsOf(given: unknown = {}): SubscribeOptions {
  const options = normalize(given) as SubscribeOptions
  const problems: string[] = []
  checkSubscribeOptions(options, 'options', problems)
  if (problems.length > 0)
    throw new RollcallError('ROLLCALL_OPTIONS', problemList('the options of subscribe() have', problems))
  return options
}

export function checkEvent(event: string): string {
  if (event === 'gap') return event
  throw invalid('the only event of a topic is "gap", and messages arrive through subscribe()', event)
}

function invalid(rule: string, value: unknown): RollcallError {
  return new RollcallError('ROLLCALL_OPTIONS', `${rule}; got ${printed(value)}`)
}
