import { RollcallError } from '../../../errors.ts'
import { budgetText, type MemoryBudget } from '../../../protocol/tools/memory.ts'
import type { Loss } from './commands.ts'
import { TAKEN_PER_SECOND } from './speakers.ts'

const REMEDY = 'broadcast less, or use a topic'

const LOSSES: Readonly<Record<Loss, string>> = {
  overflow: `dropped because the send queue is full: ${REMEDY}`,
  timeout: 'dropped because askAll() ended while its request was still queued: ask less often, or raise timeoutMs',
  unconfirmed:
    'dropped before any peer confirmed receipt, because this member ended or was cut off: ' +
    'await broadcast(), then leave() with enough timeoutMs',
  expired: 'missed, and too old to be repaired: refresh any state that depends on them',
  unidentified: 'missed because no peer could identify the sender: refresh any state that depends on them',
  unhandled: 'missed because the "message" handlers did not keep up: make them faster, or broadcast less',
  evicted: `discarded early for lack of room, so a member that is cut off may miss them: ${REMEDY}`,
}

export function lossWarning(loss: Loss, count: number, budget: MemoryBudget): RollcallError {
  const isFull = loss === 'overflow' || loss === 'unhandled' || loss === 'evicted'
  return new RollcallError(
    'ROLLCALL_LIMIT',
    `${count === 1 ? 'a broadcast was' : `${count} broadcasts were`} ${LOSSES[loss]}${isFull ? `. ${budgetText(budget)}` : ''}`,
  )
}

export function droppedError(by: 'overflow' | 'leave'): RollcallError {
  const cause =
    by === 'overflow'
      ? `the send queue is full: ${REMEDY}`
      : 'it was still queued when leave() ran out of time: await broadcast() first, or raise timeoutMs'
  return new RollcallError('ROLLCALL_OVERFLOW', `the broadcast has reached nobody, because ${cause}`)
}

export function floodWarning(name: string): RollcallError {
  const problem = `${JSON.stringify(name)} sends more than ${TAKEN_PER_SECOND} messages a second`
  return new RollcallError('ROLLCALL_LIMIT', `${problem}: the excess is dropped; send less, or use a topic`)
}

export function backlogWarning(count: number): RollcallError {
  return new RollcallError(
    'ROLLCALL_LIMIT',
    `broadcasts wait over a second to be sent, with ${count} in the queue: ${REMEDY}`,
  )
}
