/** A process of `measureIdle`: `idle-process.js rollcall|bare PEER SECONDS`. It sends its address, and later its CPU use. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { ordinaryOptions } from '../../../ordinary.ts'

const [kind, peer, seconds] = process.argv.slice(2)
const cpuMs = ({ user, system }: NodeJS.CpuUsage) => (user + system) / 1000

async function startMember() {
  const { Cluster } = await import('rollcall')
  const seeds = peer || []
  const cluster = new Cluster({ ...ordinaryOptions(`${process.pid}`), host: '127.0.0.1', port: 0, seeds })
  await cluster.start()
  return cluster.self.address
}

async function startBare() {
  const socket = createSocket('udp4').bind(0, '127.0.0.1')
  await once(socket, 'listening')
  const { port } = socket.address()
  socket.on('message', (bytes, from) => bytes[0] === 0 && socket.send(Buffer.alloc(98, 1), from.port, '127.0.0.1'))
  setInterval(() => socket.send(Buffer.alloc(137), Number(peer) || port, '127.0.0.1'), 1000)
  return `${port}`
}

process.on('disconnect', () => process.exit())
const address = await (kind === 'bare' ? startBare() : startMember())
const startMs = cpuMs(process.cpuUsage())
process.send?.(address)
await sleep(1000 * Number(seconds))
const from = process.cpuUsage()
await sleep(1000 * Number(seconds))
process.send?.({ 'start, CPU ms': startMs, 'idle, CPU ms a second': cpuMs(process.cpuUsage(from)) / Number(seconds) })
