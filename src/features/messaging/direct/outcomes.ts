/** Counts requests by method and outcome. Only this member's own code adds names, so peers cannot add labels. */
import type { RemoteFailure, RollcallError } from '../../../errors.ts'
import type { CallCounts, HandledCounts, MessagingStats } from './stats.ts'

/** Methods with counts of their own, for calls and for handlers each. */
export const NAMES_LIMIT = 256

/** No method can have these names. */
const ASK = '(ask)'
const OTHER = '(other)'

type Counts<Public> = Record<keyof Public, number>

/** The calls of one method. */
export interface Calls {
  readonly counts: Counts<CallCounts>
  open: number
  /** Of those that have ended. */
  totalMs: number
}

const NO_CALLS: CallCounts = {
  ok: 0,
  threw: 0,
  refused: 0,
  noHandler: 0,
  timeout: 0,
  noMember: 0,
  aborted: 0,
  other: 0,
}
const NONE_HANDLED: HandledCounts = { ok: 0, threw: 0, refused: 0, noHandler: 0, cancelled: 0 }

export const FAILURE_OUTCOMES: Readonly<Record<RemoteFailure['reason'], keyof CallCounts & keyof HandledCounts>> = {
  threw: 'threw',
  refused: 'refused',
  'no-handler': 'noHandler',
}

export class Outcomes {
  /** Key: method. Bound of both: {@link NAMES_LIMIT}, and the two special names. */
  readonly #calls = new Map<string, Calls>()
  readonly #handled = new Map<string, Counts<HandledCounts>>()

  get stats(): Pick<MessagingStats, 'calls' | 'openCalls' | 'callSeconds' | 'handled'> {
    const byMethod = <Value>(valueOf: (calls: Calls) => Value): Record<string, Value> =>
      Object.fromEntries([...this.#calls].map(([method, calls]) => [method, valueOf(calls)]))
    return {
      calls: byMethod(({ counts }) => counts),
      openCalls: byMethod(({ open }) => open),
      callSeconds: byMethod(({ totalMs }) => totalMs / 1000),
      handled: Object.fromEntries(this.#handled),
    }
  }

  /** A method's calls, or those of `ask()`. */
  calls(method: string = ASK): Calls {
    return entryOf(this.#calls, method, noCalls)
  }

  /** This member serves that method. */
  addHandler(method: string): void {
    entryOf(this.#handled, method, noneHandled)
  }

  /** The name under which the requests for that method are counted. */
  labelOf(method: string): string {
    return method === ASK || this.#handled.has(method) ? method : OTHER
  }

  /** The counts for a request that names this method, or for one from `ask()`. */
  handled(method: string = ASK): Counts<HandledCounts> {
    return this.#handled.get(method) ?? entryOf(this.#handled, this.labelOf(method), noneHandled)
  }
}

export function outcomeOf({ code, remote }: RollcallError): keyof CallCounts {
  if (remote !== undefined) return FAILURE_OUTCOMES[remote.reason]
  if (code === 'ROLLCALL_TIMEOUT') return 'timeout'
  return code === 'ROLLCALL_NO_MEMBER' ? 'noMember' : 'other'
}

function noCalls(): Calls {
  return { counts: { ...NO_CALLS }, open: 0, totalMs: 0 }
}

function noneHandled(): Counts<HandledCounts> {
  return { ...NONE_HANDLED }
}

function entryOf<Entry>(all: Map<string, Entry>, method: string, create: () => Entry): Entry {
  const name = all.size < NAMES_LIMIT || all.has(method) || method === ASK ? method : OTHER
  return all.getOrInsertComputed(name, () => create())
}
