/** What simulated HTTP/2 needs of Node that no documentation promises. Node exports none of it, so it is taken from a sample session. */
import { EventEmitter } from 'node:events'
import http2 from 'node:http2'
import { PassThrough } from 'node:stream'
import { findSymbol } from '../private-state.ts'

/** Node's `JSStream`: a native stream whose reads and writes are done by JavaScript. */
export interface NativeStream {
  readBuffer(bytes: Uint8Array): void
  finishWrite(request: object, status: number): void
}

export interface Http2Parts {
  /** The prototypes of `Http2Session`, `ClientHttp2Session` and `Http2Stream`. */
  readonly session: object
  readonly clientSession: object
  readonly stream: object
  /** The prototypes of their native handles. */
  readonly sessionHandle: object
  readonly streamHandle: object
  readonly NativeStream: new () => NativeStream
  /** Where a session or a stream has its handle. */
  readonly handle: symbol
  /** The method that gives a stream its handle. */
  readonly init: symbol
}

/** Must be called outside any host. Throws if something is missing. */
export function http2Parts(): Http2Parts {
  const socket = new PassThrough().on('error', () => {})
  const session = http2.connect('http://localhost', { createConnection: () => socket }).on('error', () => {})
  try {
    const request = session.request().on('error', () => {})
    const handle = symbolOf(session, 'kHandle')
    const clientSession = prototypeOf(session, 'request')
    const stream = prototypeOf(prototypeOf(request), 'setTimeout', '_onTimeout')
    const nativeStream = prototypeOf(Reflect.get(session.socket, '_handle'), 'readBuffer', 'finishWrite')
    if (!hasSession(socket)) throw new Error('a socket does not know its session')
    return {
      session: prototypeOf(clientSession, 'setTimeout', '_onTimeout'),
      clientSession,
      stream,
      sessionHandle: prototypeOf(Reflect.get(session, handle), 'consume', 'ping', 'settings', 'destroy'),
      streamHandle: prototypeOf(Reflect.get(request, handle), 'writeBuffer', 'destroy'),
      NativeStream: nativeStream.constructor as Http2Parts['NativeStream'],
      handle,
      init: symbolOf(stream, 'init'),
    }
  } finally {
    session.destroy()
  }
}

/** Whether a session has claimed the socket. The key under which it does differs between versions. */
export function hasSession(socket: object): boolean {
  return Reflect.ownKeys(socket).some((key) => {
    const value: unknown = Object.getOwnPropertyDescriptor(socket, key)?.value
    return value instanceof EventEmitter && 'goaway' in value
  })
}

export function nativeMethods(prototype: object): string[] {
  return Object.getOwnPropertyNames(prototype)
    .filter((name) => name !== 'constructor')
    .filter((name) => typeof Object.getOwnPropertyDescriptor(prototype, name)?.value === 'function')
}

function symbolOf(holder: object, description: string): symbol {
  const symbol = findSymbol(holder, description)
  if (symbol === undefined) throw new Error(`the symbol ${description} is missing`)
  return symbol
}

function prototypeOf(instance: unknown, ...methods: string[]): object {
  const prototype = Object.getPrototypeOf(Object(instance)) as object
  const missing = methods.find((name) => !Object.hasOwn(prototype, name))
  if (missing !== undefined) throw new Error(`the method ${missing} is missing`)
  return prototype
}
