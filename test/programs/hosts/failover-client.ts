/** Clients of Redis that meet a failover, on real or on simulated sockets. */
import { once } from 'node:events'
import net from 'node:net'
import timers from 'node:timers/promises'

export const SERVER = { host: '10.0.0.1', port: 6379 }
/** A keep-alive gives up after its delay and ten probes, a second apart. */
const WATCHED_MS = 14_000

/** Each resolves when it is done. */
export interface Failover {
  /** The server stops reading. */
  stall(): Promise<unknown>
  begin(): Promise<unknown>
  end(): Promise<unknown>
}

/** By client: its events. */
export async function observe(failover: Failover): Promise<Record<string, string[]>> {
  const seen = {}
  const open = async (name, options = {}) => {
    const events = (seen[name] = [])
    const socket = net
      .connect({ ...SERVER, ...options }, () => socket.write('PING\r\n'))
      .on('data', (data) => events.push(String(data).trim()))
      .on('timeout', () => events.push('timeout'))
      .on('end', () => events.push('end'))
      .on('error', ({ syscall, code }) => events.push(`${syscall} ${code}`))
    await once(socket, 'data').catch(() => {})
    return socket
  }
  const keepAlive = { keepAlive: true, keepAliveInitialDelay: 1000 }
  await open('idle')
  await open('idle, with keep-alive', keepAlive)
  const busy = [await open('busy'), await open('busy, with a timeout', { timeout: 5000 })]
  const later = await open('busy, with keep-alive and another request', keepAlive)
  await failover.stall()
  for (const socket of [...busy, later]) socket.write('PING\r\n')
  await timers.setTimeout(100)
  await failover.begin()
  await open('new, during it')
  if (later.writable) later.write('PING\r\n')
  await failover.end()
  await open('new, after it')
  await timers.setTimeout(WATCHED_MS)
  return seen
}

if (process.argv[2] === '--client') {
  const ask = (step) => () => {
    process.send({ step })
    return once(process, 'message')
  }
  process.send({ seen: await observe({ stall: ask('stall'), begin: ask('begin'), end: ask('end') }) })
}
