/** The object that `Cluster.method` returns. */
import { callable, objectOf, optional, printed, problemList, problemsOf } from '../../../input/checks.ts'
import { withCaller } from '../../../cluster/client/caller.ts'
import { refuseExtra } from '../../../cluster/client/ignored-arguments.ts'
import { RollcallError } from '../../../errors.ts'
import type { WithText } from '../../../input/normalize.ts'
import type { MethodHandler, MethodHandlers } from './method-handlers.ts'
import type { CallOptions, Method, MethodOptions } from './method.ts'
import { consumeCallPayload, disposableCallPayload, readingOf } from '../../shared/payload/values.ts'
import type { RequestKind, Requests } from './requests.ts'

/** The name is also a label in Prometheus, and a key in `stats()`. */
const NAME = /^[A-Za-z][\w.:/-]{0,63}$/

const OPTIONS = objectOf({ read: optional(callable), readReply: optional(callable) })

export type CheckCallOptions = (options: WithText<CallOptions>) => CallOptions

interface Parts<M> {
  readonly requests: Requests<M>
  readonly handlers: MethodHandlers<M>
  readonly checkOptions: CheckCallOptions
}

export function methodHandle<In, Out, M>(
  name: string,
  options: MethodOptions<In, Out>,
  { requests, handlers, checkOptions }: Parts<M>,
): Method<In, Out, M> {
  checkMethod(name, options)
  const { read, readReply } = options
  const kind: RequestKind<M> = {
    method: name,
    encode: disposableCallPayload,
    readReply: (bytes) => readingOf(consumeCallPayload(bytes), readReply, 'readReply'),
  }
  return {
    name,
    handle(handler, ...extra: unknown[]) {
      refuseExtra(
        'handle(handler)',
        handler,
        extra,
        'pass read to method(), and stop with the function that handle() returns',
      )
      return handlers.add(name, handler as MethodHandler<M>, read)
    },
    async call(member, data, given = {}) {
      try {
        return (await requests.call(kind, member, data, () => checkOptions(given))) as Out
      } catch (error) {
        throw withCaller(error, given?.signal)
      }
    },
  }
}

function checkMethod(name: unknown, options: unknown): void {
  if (typeof name !== 'string' || !NAME.test(name)) {
    const rule = 'must be a letter, followed by up to 63 letters, digits and _.:/-'
    throw new RollcallError('ROLLCALL_OPTIONS', `the name of a method ${rule}; got ${printed(name)}`)
  }
  const problems = problemsOf(options, OPTIONS)
  if (problems.length > 0)
    throw new RollcallError('ROLLCALL_OPTIONS', problemList('the options of method() have', problems))
}
