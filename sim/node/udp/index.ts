/** `node:dgram` on simulated hosts. Sockets are Node's own, with their argument checks, events and errors; only the handle is replaced. */
import dgram from 'node:dgram'
import { markSimulated } from '../../service/guard/real-streams.ts'
import { runHandler } from '../../service/owner.ts'
import { answer, type SimulatedNode } from '../answers.ts'
import { recordMaker } from '../confinement/objects.ts'
import { withOwnLookup } from '../dns/own-lookup.ts'
import { patchConstructor } from '../patching.ts'
import { privateState } from '../private-state.ts'
import { recordOrigin } from '../socket-origins.ts'
import { UdpHandle } from './handle.ts'

interface SocketState {
  /** Null once the socket is closed. */
  handle: { close(): void; lookup(...given: unknown[]): unknown } | null
}

const MULTICAST_METHODS: readonly string[] = [
  'addMembership',
  'dropMembership',
  'addSourceSpecificMembership',
  'dropSourceSpecificMembership',
  'setMulticastInterface',
]

export function patchUdp(): void {
  const { prototype } = dgram.Socket
  answer<unknown, unknown[]>(dgram, 'createSocket', (node, args, _, original) => createSocket(node, args, original))
  patchConstructor([dgram], 'Socket', createSocket)
  for (const name of MULTICAST_METHODS)
    answer(prototype, name, ({ host }) => host.refuse('UDP multicast', 'send to each host'))
  for (const name of ['bind', 'bindSync', 'connect', 'connectSync', 'send']) {
    answer<dgram.Socket, unknown[]>(prototype, name, (node, args, socket, original) => {
      const { handle } = stateOf(socket)
      if (handle instanceof UdpHandle) handle.node.refuseOthers('a UDP socket')
      else if (handle !== null) node.host.refuse('a real UDP socket', 'create the socket on the host that uses it')
      if (name === 'bind' && isDescriptor(args[0]))
        node.host.refuse('a UDP socket on a file descriptor', 'bind it to a port')
      return original(...args)
    })
  }
}

function createSocket(
  node: SimulatedNode,
  [given, listener]: unknown[],
  original: (...args: unknown[]) => unknown,
): dgram.Socket {
  const options = (typeof given === 'object' && given !== null ? given : { type: given }) as dgram.SocketOptions
  // With an aborted signal the constructor would close the socket itself, and its `close` event would belong to no host.
  const isAborted = options.signal?.aborted === true
  // The real handle has no file descriptor until it is bound, which it never is.
  const socket = runHandler(() =>
    withOwnLookup(node, () => original(isAborted ? { ...options, signal: undefined } : options, listener)),
  ) as dgram.Socket
  const state = stateOf(socket)
  const real = state.handle as NonNullable<SocketState['handle']>
  const handle = new UdpHandle(node, options)
  for (const key of Object.getOwnPropertySymbols(real)) Reflect.set(handle, key, Reflect.get(real, key))
  // Node 26.0 has read `dns.lookup` by now, and later releases read it for each name.
  const { lookup } = real
  state.handle = Object.assign(handle, { lookup: (...args: unknown[]) => withOwnLookup(node, () => lookup(...args)) })
  real.close()
  markSimulated(socket)
  recordMaker(socket)
  recordOrigin(socket, 'The socket was opened')
  return isAborted ? socket.close() : socket
}

function stateOf(socket: dgram.Socket): SocketState {
  return privateState(socket, 'state symbol') as SocketState
}

function isDescriptor(target: unknown): boolean {
  const { fd = -1, recvStart } = Object(target) as { readonly fd?: number; readonly recvStart?: unknown }
  return fd > 0 || recvStart !== undefined
}
