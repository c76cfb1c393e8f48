/**
 * HTTP/2 is Node's own, over simulated TCP. Its private parts are found and patched when a host first uses it. So other programs pay
 * nothing, and a version of Node in which they differ loses only HTTP/2.
 */
import http2 from 'node:http2'
import { causeText } from '../../../src/input/thrown.ts'
import { runHandler } from '../../service/owner.ts'
import { answer, type SimulatedNode } from '../answers.ts'
import type { PrivateParts } from '../private-parts.ts'
import { recordOrigin, watchErrors } from '../socket-origins.ts'
import { TESTED_VERSIONS } from '../versions.ts'
import { patchClocks, patchDateHeader } from './clocks.ts'
import { type Http2Parts, http2Parts } from './private-parts.ts'
import { watchRequest } from './requests.ts'
import { withoutResetLimit } from './reset-limit.ts'
import { patchScheduling } from './scheduling.ts'
import { destroyAtExit, silenceWritesAtExit } from './teardown.ts'
import { offerHandlesToSessions, patchTransport } from './transport.ts'

/** The process that has opened each client session. */
const owners = new WeakMap<object, SimulatedNode>()

export function patchHttp2(socketParts: PrivateParts): void {
  let isPrepared = false
  const prepare = (node: SimulatedNode): void => {
    if (!isPrepared) patchInternals(partsOrRefusal(node), socketParts)
    isPrepared = true
  }
  offerHandlesToSessions(prepare)
  answer(http2, 'connect', (node, given, _, original) => {
    prepare(node)
    const session = original(...given) as object
    owners.set(session, node)
    recordOrigin(session, 'The session was opened')
    return session
  })
  for (const name of ['createServer', 'createSecureServer']) {
    answer(http2, name, (node, given, _, original) => {
      prepare(node)
      const [options, onRequest] = typeof given[0] === 'function' ? [{}, ...given] : given
      return original(withoutResetLimit(options), onRequest)
    })
  }
  answer<unknown, unknown[]>(http2, 'performServerHandshake', (node, [socket, options], _, original) => {
    prepare(node)
    return original(socket, withoutResetLimit(options))
  })
}

function partsOrRefusal({ host }: SimulatedNode): Http2Parts {
  try {
    return runHandler(http2Parts)
  } catch (error) {
    return host.refuse(
      'HTTP/2',
      `the internals of Node ${process.version} differ (${causeText(error)}), so use ${TESTED_VERSIONS}, or HTTP/1.1`,
    )
  }
}

function patchInternals(parts: Http2Parts, socketParts: PrivateParts): void {
  patchScheduling(parts)
  patchTransport(parts)
  patchClocks(parts, socketParts)
  silenceWritesAtExit(parts)
  patchStreams(parts)
  for (const prototype of [parts.session, parts.stream]) watchErrors(prototype)
}

function patchStreams(parts: Http2Parts): void {
  answer<object, unknown[]>(parts.clientSession, 'request', (node, given, session, original) => {
    owners.get(session)?.refuseOthers('an HTTP/2 session')
    const stream = original(...given) as http2.ClientHttp2Stream
    recordOrigin(stream, 'The request was made')
    watchRequest(node, stream)
    return stream
  })
  // Only a request leads to the class of a server's streams.
  let hasPatchedResponses = false
  answer<http2.Http2Stream, unknown[]>(parts.stream, parts.init, (node, given, stream, original) => {
    if (!hasPatchedResponses && 'respond' in stream) {
      hasPatchedResponses = true
      patchResponses(Object.getPrototypeOf(stream) as object)
    }
    destroyAtExit(node, stream, parts)
    return original(...given)
  })
}

function patchResponses(prototype: object): void {
  patchDateHeader(prototype)
  // Native code would take a simulated file descriptor for a real one.
  for (const name of ['respondWithFile', 'respondWithFD']) {
    answer(prototype, name, ({ host }) =>
      host.refuse(`HTTP/2's ${name}()`, 'call respond(), and pipe fs.createReadStream() into the stream'),
    )
  }
}
