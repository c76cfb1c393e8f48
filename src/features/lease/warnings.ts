import { messageOf, RollcallError } from '../../errors.ts'
import { clockJumped } from '../shared/clock-jump.ts'
import type { Obstacle, Obstacles } from './commands.ts'
import { type LeaseSettings, majorityOf } from './settings.ts'

const OBSTACLES: Readonly<Record<Obstacle, string>> = {
  absent: 'is not a member',
  silent: 'does not reply',
  unknown: 'has not called lease() with this name',
  mismatch: 'has different settings',
  storing: 'is waiting for its store',
  'store-failed': 'has a failing store',
}

export function leaseError(name: string, text: string, options?: ErrorOptions): RollcallError {
  return new RollcallError('ROLLCALL_LEASE', `the lease ${JSON.stringify(name)} ${text}`, options)
}

export function noMajority(settings: LeaseSettings, obstacles: Obstacles): RollcallError {
  const reasons = obstacles.map(([voter, obstacle]) => `${JSON.stringify(voter)} ${OBSTACLES[obstacle]}`).join(', ')
  const needed = `${majorityOf(settings)} of ${settings.voters.length} voters`
  return leaseError(
    settings.name,
    `has no majority: ${reasons}; this member cannot hold it until ${needed} are available`,
  )
}

export function missingVoter(name: string, voter: string, obstacle: Obstacle): RollcallError {
  const problem = `its voter ${JSON.stringify(voter)} ${OBSTACLES[obstacle]}, and this member has never seen it vote`
  const remedy = 'run a member with exactly that name, and call lease() on it'
  return leaseError(name, `survives fewer failures than it should: ${problem}; ${remedy}`)
}

export function mismatch({ name, voters, leaseMs }: LeaseSettings, member: string): RollcallError {
  const remedy = `give all members the same voters and leaseMs (here ${voters.join(', ')} and ${leaseMs})`
  return leaseError(name, `has different settings on ${JSON.stringify(member)}, so requests are refused; ${remedy}`)
}

export function storeFailed(name: string, method: string, cause: unknown): RollcallError {
  return leaseError(name, `gets no new vote from this member until store.${method}() succeeds: ${messageOf(cause)}`, {
    cause,
  })
}

export function cutShort(name: string): RollcallError {
  const remedy =
    'make it end when its signal aborts, or raise timeoutMs; a handler that awaits leave() must call release() first'
  return leaseError(name, `was released at the timeout of leave(), while its gain handler was still running; ${remedy}`)
}

export function endedByClock(name: string, byMs: number): RollcallError {
  return leaseError(name, `has expired early, because ${clockJumped(byMs)}, or raise leaseMs`)
}
