/**
 * Remembers where sockets were opened. A socket's error arises in a callback of the network, so its own stack has no frame of the
 * code that should have handled it.
 */
import dgram from 'node:dgram'
import type { EventEmitter } from 'node:events'
import http from 'node:http'
import net from 'node:net'
import { isError } from '../../src/input/realm.ts'
import { userFrames } from '../kernel/errors.ts'
import { errorHere } from '../service/guard/caller.ts'
import { answer } from './answers.ts'

interface Origin {
  /** A sentence that a location completes. */
  readonly sentence: string
  /** V8 formats its stack only when that is read. */
  readonly trace: Error
}

/** By socket, server or request, and by each error that one has emitted. */
const origins = new WeakMap<object, Origin>()

/** Records the present stack as the emitter's origin. */
export function recordOrigin(emitter: object, sentence: string): void {
  origins.set(emitter, { sentence, trace: errorHere('') })
}

export function patchSocketOrigins(): void {
  // A request may reuse a connection that other code has opened.
  answer<http.Agent, [object]>(http.Agent.prototype, 'addRequest', (_, given, __, original) => {
    recordOrigin(given[0], 'The request was made')
    return original(...given)
  })
  for (const { prototype } of [net.Socket, net.Server, dgram.Socket, http.ClientRequest]) watchErrors(prototype)
}

/** A listener would not do: programs can see it and remove it. */
export function watchErrors(prototype: object): void {
  const parent = Object.getPrototypeOf(prototype) as EventEmitter
  const own = Object.getOwnPropertyDescriptor(prototype, 'emit')?.value as EventEmitter['emit'] | undefined
  function emit(this: object, ...given: [event: string | symbol, ...unknown[]]): boolean {
    const [event, error] = given
    if (event === 'error' && isError(error)) {
      const origin = originOf(this)
      if (origin !== undefined) origins.set(error, origin)
    }
    return Reflect.apply(own ?? parent.emit, this, given) as boolean
  }
  Object.defineProperty(prototype, 'emit', { configurable: true, writable: true, value: emit })
}

function originOf(emitter: object | null | undefined): Origin | undefined {
  if (emitter === null || emitter === undefined) return undefined
  const own = origins.get(emitter)
  if (own !== undefined) return own
  if (emitter instanceof http.ClientRequest) return originOf(emitter.socket)
  const server = origins.get(Reflect.get(emitter, 'server') as object)
  return server && { sentence: 'The socket was accepted by the server that was started', trace: server.trace }
}

/**
 * Lines that explain a socket's error which ends the run; none for any other. If its stack has no frame of the user's code, it gets
 * those of the origin.
 */
export function explainSocketError(error: unknown): readonly string[] {
  const origin = isError(error) ? origins.get(error) : undefined
  if (!isError(error) || origin === undefined) return []
  const emitter = emitterWithoutListener(error)
  const lines = emitter === undefined ? [] : [`The ${emitter} that emitted it has no 'error' listener.`]
  const frames = userFrames(origin.trace)
  const frame = frames.find((each) => !/[\\/]node_modules[\\/]/.test(each)) ?? frames[0]
  if (frame === undefined) return lines
  if (userFrames(error).length === 0) Reflect.set(error, 'stack', [headingOf(error), ...frames].join('\n'))
  return [...lines, `${origin.sentence} ${frame.trim()}`]
}

/**
 * The class of the emitter that threw the error, which may be a wrapper such as a WebSocket. Node leaves a function on the error
 * that names it in a crash report.
 */
function emitterWithoutListener(error: Error): string | undefined {
  const key = Object.getOwnPropertySymbols(error).find((each) => each.description === 'kEnhanceStackBeforeInspector')
  if (key === undefined) return undefined
  const report = (Reflect.get(error, key) as () => string)()
  return /^Emitted 'error' event on (.+) instance at:$/m.exec(report)?.[1] ?? 'EventEmitter'
}

function headingOf({ stack = '' }: Error): string {
  return stack.replace(/\n +at [^]*/, '')
}
