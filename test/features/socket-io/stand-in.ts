/** As much of Socket.IO as the adapter touches. socket.io.release.test.ts checks the adapter against the real packages. */
import { createAdapter } from '../../../src/features/socket-io/index.ts'

class Base {
  nodesMap = new Map()
  rooms = new Map()
  uid = 'uid'
  nsp

  constructor(nsp) {
    this.nsp = nsp
  }
  scheduleHeartbeat() {}
  onResponse() {}
  apply(_options, callback) {
    this.nsp.sockets.forEach(callback)
  }
  async broadcast(packet) {
    this.nsp.heard.push(packet.data)
  }
  broadcastWithAck(_packet, _options, onCount, onAck) {
    onCount(this.nsp.sockets.length)
    for (const socket of this.nsp.sockets) if (socket !== 'mute') onAck(socket)
  }
  onMessage({ type, uid, nsp, data: { packet, opts, requestId } }) {
    const respond = (kind, data) => this['doPublishResponse'](uid, { type: kind, nsp, data: { ...data, requestId } })
    if (type === 7) return respond(8, { sockets: this.nsp.sockets })
    if (requestId === undefined) return this.nsp.heard.push(packet.data)
    const onCount = (clientCount) => respond(11, { clientCount })
    Base.prototype.broadcastWithAck.call(this, packet, opts, onCount, (ack) => respond(12, { packet: ack }))
  }
}

/** `of(name, sockets)` creates a namespace. A socket is a name, with which it acknowledges unless it is `mute`. */
export function serve(cluster) {
  const gaps: string[] = []
  const errors: string[] = []
  const create = createAdapter(cluster, Base, {
    onGap: ({ from }) => gaps.push(from.name),
    onError: ({ message }) => errors.push(message),
  })
  function of(name, sockets: string[] = []) {
    const heard: unknown[][] = []
    const adapter: any = create({ name, sockets, heard, server: { _opts: {} } })
    const options = (flags = {}) => ({ rooms: new Set(), flags: { timeout: 60_000, ...flags } })
    const emitWithAck = (flags?) =>
      new Promise((resolve) => {
        const acks: string[] = []
        let [servers, clients] = [0, 0]
        const check = () => servers === 0 && clients === acks.length && resolve(acks.toSorted())
        const count = (moreServers, moreClients) => {
          servers += moreServers
          clients += moreClients
          check()
        }
        adapter.broadcastWithAck(
          {},
          options(flags),
          (more) => count(-1, more),
          (ack) => acks.push(ack),
        )
        void adapter.serverCount().then((more) => count(more, 0))
      })
    return {
      adapter,
      heard,
      emitWithAck,
      emit: (...data) => void adapter.broadcast({ data }, options()),
      emitTo: (rooms, ...data) => void adapter.broadcast({ data }, { ...options(), rooms: new Set(rooms) }),
      fetchSockets: async (flags?) => (await adapter.fetchSockets(options(flags))).toSorted(),
    }
  }
  return { cluster, gaps, errors, create, of, main: of('/', [cluster.self.name]) }
}
