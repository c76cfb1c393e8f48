import dgram from 'node:dgram'
import { once } from 'node:events'
import { attempts } from '../web.ts'

const HOST = '127.0.0.1'

async function bound(options: Partial<dgram.SocketOptions> = {}, port = 0, host = HOST): Promise<dgram.Socket> {
  const socket = dgram.createSocket({ type: 'udp4', ...options })
  await once(
    socket.bind(port, host).once('error', () => socket.close()),
    'listening',
  )
  return socket.removeAllListeners('error')
}

function send(
  from: dgram.Socket,
  data: string | Uint8Array | unknown[],
  to: dgram.Socket,
  host = HOST,
): Promise<unknown> {
  return new Promise((resolve) =>
    from.send(data, to.address().port, host, (error: NodeJS.ErrnoException | null, size) =>
      resolve(error?.code ?? size),
    ),
  )
}

export const programs = {
  async 'buffer lists, reuse and names'() {
    await using socket = await bound()
    const received = once(socket, 'message')
    const reused = Buffer.from('b')
    const size = await send(socket, ['a', reused, new Uint16Array([0x6363])], socket, 'localhost')
    reused.fill(0)
    const [message, from] = await received
    return [size, message, { ...from, port: from.port === socket.address().port }]
  },

  async 'sizes and address families'() {
    await using socket = await bound()
    const sizes = await Promise.all([0, 65_507, 65_508].map((size) => send(socket, Buffer.alloc(size), socket)))
    return [sizes, await send(socket, 'a', socket, '::1')]
  },

  async 'bind conflicts and reuseAddr'() {
    await using first = await bound({ reuseAddr: true })
    const { port } = first.address()
    const conflict = await bound({}, port).catch(({ code, syscall, address }) => [code, syscall, address])
    await using beside = await bound({}, port, '127.0.0.2')
    await using second = await bound({ reuseAddr: true }, port)
    void send(beside, 'a', first)
    return [
      conflict,
      await Promise.race(
        [first, second].map(async (socket, index) => [index, (await once(socket, 'message'))[1].address]),
      ),
    ]
  },

  async 'a connected socket receives from its peer only'() {
    await using socket = await bound()
    await using peer = await bound()
    await using other = await bound()
    socket.connect(peer.address().port)
    await once(socket, 'connect')
    const received = once(socket, 'message')
    await send(other, 'other', socket)
    await send(peer, 'peer', socket)
    return [
      String((await received)[0]),
      attempts(
        () => socket.remoteAddress().address,
        () => socket.disconnect(),
        () => socket.remoteAddress(),
      ),
    ]
  },

  async ECONNREFUSED() {
    await using socket = await bound()
    const peer = await bound()
    socket.connect(peer.address().port, HOST, () => peer.close(() => socket.send('a')))
    const [error] = await once(socket, 'error')
    return { ...error }
  },

  async 'options before and after bind'() {
    await using unbound = new dgram.Socket(...(['udp4'] as unknown as []))
    await using open = await bound({ recvBufferSize: 10_000, sendBufferSize: 1 })
    return [unbound, open].map((socket) =>
      attempts(
        () => socket.address().family,
        () => socket.getRecvBufferSize(),
        () => socket.getSendBufferSize(),
        () => socket.getSendQueueCount(),
        () => socket.setTTL(0),
        () => socket.setTTL(9),
        () => socket.setBroadcast(false),
        () => socket.setMulticastTTL(256),
      ),
    )
  },

  async 'close and signal'() {
    const controller = new AbortController()
    const socket = await bound({ signal: controller.signal })
    controller.abort()
    await once(socket, 'close')
    await once(dgram.createSocket({ type: 'udp4', signal: controller.signal }), 'close')
    return attempts(
      () => socket.close(),
      () => socket.address(),
      () => dgram.createSocket('udp5' as never),
    )
  },
}
