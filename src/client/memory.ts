import { Account, type MemoryBudget } from '../protocol/tools/memory.ts'

/** A member's memory for waiting messages, on the service's side. */
export interface Memory {
  readonly budget: MemoryBudget
  /** What waits to be sent. The layers have an account of their own, and report its changes to this one. */
  readonly sending: Account
  /** What waits in mailboxes, in the hold, or for a reader of `events()`. */
  readonly received: Account
  /** The records of open requests, and of messages to this member itself. It has no maximum, so that a large process may fan out. */
  readonly calls: Account
}

export function memoryOf(budget: MemoryBudget): Memory {
  const { bytes, spareBytes } = budget
  return { budget, sending: new Account(bytes), received: new Account(bytes), calls: new Account(spareBytes) }
}
