/** Tells real sockets and file streams from simulated ones, which are instances of the same classes. */

const REAL_HANDLES: ReadonlySet<unknown> = new Set(['TCP', 'TLSWrap', 'Pipe'])

interface Socket {
  readonly _handle?: object | null
  readonly _isStdio?: boolean
  readonly readable?: boolean
}

const simulated = new WeakSet<object>()

/** For a UDP socket or a file stream that was made on a host. */
export function markSimulated(object: object): void {
  simulated.add(object)
}

export function isReal(object: unknown): boolean {
  return !simulated.has(object as object)
}

/** The standard streams do not count. */
export function isRealConnection(socket: unknown): boolean {
  const { _handle, _isStdio } = Object(socket) as Socket
  return REAL_HANDLES.has(_handle?.constructor.name) && _isStdio !== true
}

/** As opposed to a connection to a Unix socket, which can also be read. */
export function isInputOfChild(socket: unknown): boolean {
  const { _handle, readable } = socket as Socket
  return _handle?.constructor.name === 'Pipe' && readable === false
}
