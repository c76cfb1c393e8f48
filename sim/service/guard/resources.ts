/** Judges the resources that a service makes, as `async_hooks` reports them. */
import { CONTEXT_COPY, countResource, presentOwner } from '../owner.ts'
import { recordPromise } from '../uncaught.ts'
import { RANDOM_BYTES } from './apis.ts'
import { errorHere, isCalledByNode } from './caller.ts'

/** The most promises, microtasks and ticks that services may make between two events. */
const MOST_IN_ONE_TURN = 1_000_000

/** By the type that Node gives to a resource: what a service that makes one has used. */
const OUTSIDE: ReadonlyMap<string, string> = new Map(
  Object.entries({
    'a real timer': ['Timeout', 'Immediate'],
    'a real file': ['FSREQCALLBACK', 'FSREQPROMISE', 'FILEHANDLE', 'DIRHANDLE', 'FSEVENTWRAP', 'STATWATCHER'],
    'real DNS': ['GETADDRINFOREQWRAP', 'GETNAMEINFOREQWRAP', 'QUERYWRAP', 'DNSCHANNEL'],
    'a real UDP socket': ['UDPWRAP', 'UDPSENDWRAP'],
    'a real TCP socket': ['TCPWRAP', 'TCPSERVERWRAP', 'TCPCONNECTWRAP', 'TLSWRAP'],
    'real HTTP': ['HTTPCLIENTREQUEST', 'HTTPINCOMINGMESSAGE', 'HTTP2SESSION'],
    'a real pipe': ['PIPEWRAP', 'PIPESERVERWRAP', 'PIPECONNECTWRAP'],
    'a real terminal': ['TTYWRAP'],
    'a real process': ['PROCESSWRAP', 'SIGNALWRAP'],
    'a real thread': ['WORKER', 'MESSAGEPORT'],
    [RANDOM_BYTES]: ['RANDOMBYTESREQUEST'],
    'compression outside the run': ['ZLIB'],
    'cryptography outside the run': [
      'PBKDF2REQUEST',
      'SCRYPTREQUEST',
      'DERIVEBITSREQUEST',
      'HASHREQUEST',
      'SIGNREQUEST',
      'VERIFYREQUEST',
      'CIPHERREQUEST',
      'KEYGENREQUEST',
      'KEYPAIRGENREQUEST',
      'SECRETKEYGENREQUEST',
      'KEYEXPORTREQUEST',
      'RANDOMPRIMEREQUEST',
      'CHECKPRIMEREQUEST',
    ],
  } satisfies Record<string, readonly string[]>).flatMap(([what, types]) => types.map((type) => [type, what] as const)),
)

/** Of these, what belongs to connections and streams that are simulated, if Node's functions are answered. */
const ANSWERED: ReadonlySet<string> = new Set(['HTTPCLIENTREQUEST', 'HTTPINCOMINGMESSAGE', 'TCPCONNECTWRAP', 'ZLIB'])

/** Jobs that are done when the call returns, unless Node has given them a callback by then: `sign` and `verify` have no other name. */
const MAY_GO_ON: ReadonlySet<string> = new Set(['SIGNREQUEST', 'VERIFYREQUEST'])

export function onResource(type: string, resource: object): void {
  const owner = presentOwner()
  if (owner === undefined || type === CONTEXT_COPY) return
  const made = countResource()
  if (made > MOST_IN_ONE_TURN) owner.endless(made, errorHere('what it does'))
  if (type === 'PROMISE') {
    recordPromise(resource, owner)
    return
  }
  const what = OUTSIDE.get(type)
  if (what === undefined || (owner.node !== undefined && ANSWERED.has(type))) return
  const message = `${what} (${type})`
  if (!MAY_GO_ON.has(type)) {
    const fails = reportUse(what, message)
    // The run has failed, and a test runner would wait for an interval for ever.
    if (fails && type === 'Timeout') void Promise.resolve().then(() => clearTimeout(resource as NodeJS.Timeout))
    // A hook must not throw, so `new net.Socket({ fd })` is stopped at its next step, before it takes over a real descriptor.
    if (fails && 'open' in resource) {
      resource.open = (): never => {
        throw errorHere(message)
      }
    }
    return
  }
  const cause = errorHere(message)
  void Promise.resolve().then(() => {
    if ('ondone' in resource && resource.ondone !== undefined) owner.outside(what, cause)
  })
}

/** Fails the run of the service whose code is running, unless Node made the call. Returns whether it did fail. */
export function reportUse(what: string, message: string): boolean {
  const owner = presentOwner()
  if (owner === undefined) return false
  const cause = errorHere(message)
  const fails = !isCalledByNode({ kind: what === RANDOM_BYTES ? 'random bytes' : 'resource', trace: cause })
  if (fails) owner.outside(what, cause)
  return fails
}
