/**
 * Lets datagrams between members take their time: `node relay.js LEAST MOST PORT ADDRESS ...`, in ms one way. The member at the first
 * address is reached through this port, and what it sends comes from there; the next one has the next port. The hosts translate both, so
 * members do not notice the relay.
 */
import { createSocket, type Socket } from 'node:dgram'

const MEMBER_PORT = 7390

const [least, most, firstPort, ...addresses] = process.argv.slice(2)

/** Index: that of the member. */
const sockets: readonly Socket[] = addresses.map((address, index) => {
  const socket = createSocket('udp4')
  socket.on('message', (bytes, from) => {
    const sender = sockets[addresses.indexOf(from.address)]
    const takesMs = Number(least) + Math.random() * (Number(most) - Number(least))
    setTimeout(() => sender?.send(bytes, MEMBER_PORT, address), takesMs)
  })
  return socket.bind(Number(firstPort) + index)
})
process.on('disconnect', () => process.exit())
