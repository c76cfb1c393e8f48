/** Instances of classes that Node does not export, for the paths of the table that begin with `sample:`. None opens anything. */
import { EventEmitter } from 'node:events'
import type { ClientHttp2Session } from 'node:http2'
import type { Duplex } from 'node:stream'
import { mainProcess } from '../main-process.ts'
import { sqliteModule } from './sqlite.ts'

/** A session waits for its socket before it makes a handle, and this socket never connects. */
function http2Session(): ClientHttp2Session {
  const socket = Object.assign(new EventEmitter(), { connecting: true, _handle: { isStreamBase: true } })
  const createConnection = (): Duplex => socket as unknown as Duplex
  return mainProcess.getBuiltinModule('node:http2').connect('http://localhost', { createConnection })
}

/** Each throws or returns undefined if this version of Node lacks the class. */
export const SAMPLES: Readonly<Record<string, () => unknown>> = {
  Http2Session: http2Session,
  Http2Stream: () => http2Session().request(),
  SQLTagStore: () => {
    const sqlite = sqliteModule()
    return sqlite && new sqlite.DatabaseSync(':memory:').createTagStore()
  },
}
