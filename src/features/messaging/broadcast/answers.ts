/** The outcome of one `askAll()`: the replies, and then an error if they are incomplete. */
import type { Member } from '../../../cluster/view/member.ts'
import { ItemStream } from '../../../cluster/client/stream.ts'
import { RollcallError } from '../../../errors.ts'

/** The members that an error names. */
const NAMED_LIMIT = 5

interface AnswersContext {
  readonly settled: () => void
  readonly onEnd: () => void
}

export class Answers<Answer extends { readonly from: Member }> {
  readonly stream: ItemStream<Answer>
  /** The names of those whose reply is awaited. Bound: the members at the time of the call, as for the failures. */
  readonly silent: Set<string>
  readonly #failures = new Map<string, RollcallError>()
  /** Whether each departed member has left gracefully, which excuses a missing reply. Key: name. Bound: the same. */
  readonly #departures = new Map<string, boolean>()

  constructor(names: readonly string[], { settled, onEnd }: AnswersContext) {
    this.silent = new Set(names)
    this.stream = new ItemStream<Answer>({ beginning: [], mostUnread: Infinity, settled, onEnd })
  }

  onReply(answer: Answer): void {
    if (this.silent.has(answer.from.name)) this.stream.push(answer)
    this.onGone(answer.from.name)
  }

  onFailure(name: string, error: RollcallError): void {
    if (this.silent.has(name)) this.#failures.set(name, error)
    this.onGone(name)
  }

  /** Only the first departure of a name counts, since a successor was not asked. */
  onDeparture(name: string, isGraceful: boolean): void {
    if (this.silent.has(name) || this.#failures.has(name)) this.#departures.getOrInsert(name, isGraceful)
  }

  hasLeft(name: string): boolean {
    return this.#departures.get(name) === true
  }

  /** Nothing more is expected of that member. */
  onGone(name: string): void {
    if (this.silent.delete(name) && this.silent.size === 0) this.end()
  }

  /** `cause` is why those that are still silent can no longer reply, unless the time is up. */
  end(cause?: RollcallError): void {
    if (this.stream.ended) return
    const failures = [...this.#failures].filter(([name, error]) => !this.hasLeft(name) || hasRun(error))
    const silent = [...this.silent].filter((name) => !this.hasLeft(name))
    const names = [...failures.map(([name]) => name), ...silent]
    this.stream.end(names.length === 0 ? undefined : incompleteError(names, failures[0]?.[1] ?? cause))
  }
}

/** Such a failure counts even if its member has left since. */
function hasRun({ code, remote }: RollcallError): boolean {
  return code === 'ROLLCALL_MESSAGE' || remote?.reason === 'threw'
}

function incompleteError(names: readonly string[], cause: RollcallError | undefined): RollcallError {
  const named = names.slice(0, NAMED_LIMIT).map((name) => JSON.stringify(name))
  const more = names.length > NAMED_LIMIT ? ` and ${names.length - NAMED_LIMIT} more` : ''
  const reason = cause === undefined ? 'within its timeout' : `(${cause.message})`
  const remedy = 'select the members that reply with the option "to", or catch this error if some replies are enough'
  const message = `askAll() has no reply from ${named.join(', ')}${more} ${reason}; ${remedy}`
  return new RollcallError(cause?.code ?? 'ROLLCALL_TIMEOUT', message, cause && { cause })
}
