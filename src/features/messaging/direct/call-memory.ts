/** Bounds the memory of open requests. A peer that is slow but alive would otherwise let them pile up without end. */
import { type Memory, recordCost } from '../../../cluster/client/memory.ts'
import { RollcallError } from '../../../errors.ts'
import { budgetText } from '../../../protocol/tools/memory.ts'
import type { OutboundRequest } from './commands.ts'

/** The promise, the timer and the records of an open request, in the client and in the layer. */
const REQUEST_BYTES = 3 * 1024

type Sized = Pick<OutboundRequest, 'name' | 'data'>

export class CallMemory {
  readonly #memory: Memory
  /** Key: name. Bound: the account. */
  readonly #bytes = new Map<string, number>()

  constructor(memory: Memory) {
    this.#memory = memory
  }

  /** Charges the request, or returns why there is no room. The first request to a member always has room. */
  add({ name, data }: Sized): RollcallError | undefined {
    const { received, budget } = this.#memory
    const cost = recordCost(this.#memory, REQUEST_BYTES + data.length)
    const bytes = (this.#bytes.get(name) ?? 0) + cost
    if (bytes > cost && !received.allowsCommon(bytes, cost)) {
      const problem = `too many requests to ${JSON.stringify(name)} are open for this process's memory`
      const message = `${problem}; make fewer at a time, or find out why that member is slow. ${budgetText(budget)}`
      return Object.assign(new RollcallError('ROLLCALL_OVERFLOW', message), { mayHaveRun: false })
    }
    this.#bytes.set(name, bytes)
    received.used += cost
    return undefined
  }

  delete({ name, data }: Sized): void {
    const cost = recordCost(this.#memory, REQUEST_BYTES + data.length)
    const bytes = (this.#bytes.get(name) ?? 0) - cost
    if (bytes > 0) this.#bytes.set(name, bytes)
    else this.#bytes.delete(name)
    this.#memory.received.used -= cost
  }
}
