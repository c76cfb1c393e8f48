import { Account, type MemoryBudget } from '../../protocol/tools/memory.ts'

/** A member's memory for waiting messages, on the service's side. */
export interface Memory {
  readonly budget: MemoryBudget
  /** What waits to be sent. The layers have an account of their own, and report its changes to this one. */
  readonly sending: Account
  /** What waits in mailboxes, in the hold, or for a reader of `events()`, and the records of open requests. */
  readonly received: Account
}

export function memoryOf(budget: MemoryBudget): Memory {
  return { budget, sending: new Account(budget.bytes), received: new Account(budget.bytes) }
}

/**
 * What a record costs that only the service's own calls can create. The budget's maximum does not apply to those, so
 * that a large process may fan out: there they count for a fraction of their size.
 */
export function recordCost({ budget }: Memory, bytes: number): number {
  return Math.ceil((bytes * budget.bytes) / budget.spareBytes)
}
