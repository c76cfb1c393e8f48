/** The errors and warnings of a pool. Each begins with the pool's name, if it has one. */
import { escaped } from '../../input/characters.ts'
import { printed } from '../../input/checks.ts'
import { forCaller, forCallers } from '../../cluster/client/caller.ts'
import { type ErrorCode, messageOf, RollcallError } from '../../errors.ts'
import { errorChain, summaryOf } from '../../input/thrown.ts'
import { endpointWithoutSecrets, withoutSecrets } from './secrets.ts'

export type Callback = 'endpoint' | 'weight' | 'open' | 'close' | 'retry'

export type PoolName = string | undefined

/** A member, or a peer. */
export interface Subject {
  readonly name: string
  readonly endpoint?: string
}

export interface Target extends Subject {
  readonly poolName: PoolName
  readonly endpoint: string
}

export interface Fault {
  readonly forMs: number
  readonly cause: unknown
  readonly isUnanswered: boolean
}

const CONSEQUENCES: Readonly<Record<Callback, string>> = {
  endpoint: 'That peer is left out until it changes; return a string or undefined for every peer',
  weight: 'That peer is left out until it changes; return a number from 0 up for every peer',
  open: 'Its calls go to other peers, and a later one calls open() again; check that peer, and the function',
  close: 'Its client may still be open; handle that error in the function',
  retry: 'The call is not repeated; return true or false for every error',
}

export function callbackWarning(pool: PoolName, callback: Callback, subject: Subject, cause: unknown): RollcallError {
  const reason = reasonText(pool, subject, cause)
  const problem = `a pool's ${callback}() has failed for ${JSON.stringify(subject.name)} (${reason})`
  return poolError(pool, 'ROLLCALL_OPTIONS', `${problem}. ${CONSEQUENCES[callback]}`, { cause })
}

/** Undefined, with a warning, if the service's callback throws. */
export function guarded<Value>(
  context: { readonly onCallbackError: (callback: Callback, subject: Subject, cause: unknown) => void },
  callback: Callback,
  subject: Subject,
  call: () => Value,
): Value | undefined {
  try {
    return call()
  } catch (cause) {
    context.onCallbackError(callback, subject, cause)
    return undefined
  }
}

export function wrongResult(value: unknown): TypeError {
  return new TypeError(`it returned ${printed(value)}`)
}

export function setAsideWarning(target: Target, { forMs, cause, isUnanswered }: Fault): RollcallError {
  const reason = reasonText(target.poolName, target, cause)
  const avoids = forMs < 1000 ? 'avoids it' : `has avoided it for ${Math.round(forMs / 1000)} s, and does so`
  const remedy = isUnanswered
    ? 'no reply came, so check that service, and the firewalls in front of its port'
    : 'check that service'
  return poolError(
    target.poolName,
    'ROLLCALL_SEND',
    `calls to ${targetText(target)} fail (${reason}), although its member answers probes. ` +
      `The pool ${avoids} until a trial call succeeds; ${remedy}`,
    { cause },
  )
}

export function keptPeerWarning(target: Target, keepFailedMs: number): RollcallError {
  return poolError(
    target.poolName,
    'ROLLCALL_CUT_OFF',
    `a pool calls ${targetText(target)} although that member was removed as failed, because it has no better peer. ` +
      `keepFailedMs allows that for ${keepFailedMs} ms; if that peer is running, check the keys and the firewalls in front of the UDP port`,
  )
}

export function budgetWarning(pool: PoolName): RollcallError {
  return poolError(
    pool,
    'ROLLCALL_LIMIT',
    'so many calls of a pool fail that it repeats only some, since retries could keep its peers overloaded. ' +
      'The others reject with their last error; check the peers, or make fewer calls at once',
  )
}

export function namesWarning(pool: PoolName, limit: number): RollcallError {
  return poolError(
    pool,
    'ROLLCALL_LIMIT',
    `the metrics count it with the unnamed pools, because this member's pools have had ${limit} other names; ` +
      'name a pool after its role, not after a peer or a request',
  )
}

export function timeoutError(target: Target, hasBegun: boolean, timeoutMs: number): RollcallError {
  const problem = `${hasBegun ? 'the call to' : 'open() for'} ${targetText(target)} took over ${timeoutMs} ms`
  return forCaller(poolError(target.poolName, 'ROLLCALL_TIMEOUT', `${problem}; check that peer, or raise timeoutMs`))
}

export function hungCallbackError(pool: PoolName, limitMs: number): RollcallError {
  return forCallers(poolError(pool, 'ROLLCALL_TIMEOUT', `it has not settled within ${limitMs} ms`))
}

export function goneError(target: Target, options?: ErrorOptions): RollcallError {
  const problem = `${targetText(target)} went away during the call`
  const remedy = 'make the call again once the pool has other peers'
  return forCaller(poolError(target.poolName, 'ROLLCALL_NO_MEMBER', `${problem}; ${remedy}`, options))
}

export function emptyPoolError(pool: PoolName, peers: number): RollcallError {
  const [problem, remedy] =
    peers === 0
      ? ['the cluster lists no peer', 'await start(), and check the seeds']
      : [
          `endpoint() and weight() leave out ${peers === 1 ? 'the only peer' : `all ${peers} peers`} that the cluster lists`,
          'check their metadata',
        ]
  return poolError(
    pool,
    'ROLLCALL_NO_MEMBER',
    `the pool is empty: ${problem}. The peers that it needs may be down or draining; if they are not, ${remedy}`,
  )
}

/** `clusterError` is the error that has ended the cluster, if that has closed the pool. */
export function closedPoolError(pool: PoolName, clusterError: RollcallError | undefined): RollcallError {
  if (clusterError === undefined)
    return poolError(pool, 'ROLLCALL_STATE', 'the pool is closed; call run() before you close it')
  const { message, cause } = clusterError
  return poolError(pool, 'ROLLCALL_STATE', message, cause === undefined ? undefined : { cause })
}

function poolError(pool: PoolName, code: ErrorCode, message: string, options?: ErrorOptions): RollcallError {
  return new RollcallError(code, prefixOf(pool) + message, options)
}

function prefixOf(pool: PoolName): string {
  return pool === undefined ? '' : `pool ${JSON.stringify(pool)}: `
}

function targetText({ name, endpoint }: Target): string {
  return `${JSON.stringify(name)} at ${escaped(endpointWithoutSecrets(endpoint))}`
}

/** One line, with the errors within: fetch keeps its reason in a cause, and a connection to several addresses in a list. */
function reasonText(pool: PoolName, { endpoint }: Subject, cause: unknown): string {
  const parts: string[] = []
  for (const error of errorChain(cause)) {
    const part = messageOf(withoutSecrets(summaryOf(error).replace(prefixOf(pool), ''), endpoint))
    // A wrapper often quotes its cause.
    if (!parts.some((outer) => outer.includes(part))) parts.push(part)
  }
  return parts.join(': ')
}
