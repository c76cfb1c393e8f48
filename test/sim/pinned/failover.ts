/** A pinned run with both kinds of failover, which a reconnecting TCP client meets. */
import net from 'node:net'
import type { Host } from '../../../sim/index.ts'
import { ordinaryOptions, podName, podNames } from '../../ordinary.ts'
import type { Case } from './cases.ts'

const SERVER = podName(0)
const PORT = 5432

/** Adds how each connection ends. */
function keepConnected(endings: Set<string>): void {
  const socket = net.connect(PORT, SERVER)
  const deadline = setTimeout(() => socket.destroy(Object.assign(new Error('no reply'), { code: 'TIMEOUT' })), 1500)
  const pings = setInterval(() => socket.write('ping'), 410)
  socket.on('data', () => deadline.refresh())
  socket.on('error', ({ code }) => endings.add(code))
  socket.on('close', () => {
    clearTimeout(deadline)
    clearInterval(pings)
    setTimeout(keepConnected, 730, endings)
  })
}

function service({ name }: Host): Set<string> {
  const endings = new Set<string>()
  if (name === SERVER) net.createServer((socket) => socket.on('error', () => {}).pipe(socket)).listen(PORT)
  else setTimeout(keepConnected, 100, endings)
  return endings
}

const failover = { do: 'disconnect', host: SERVER, failover: true } as const

export const FAILOVER_CASE: Case = {
  name: 'failovers',
  scenario: {
    seed: 41,
    members: 2,
    names: podNames(2),
    steps: [
      { ...failover, atMs: 1213, forMs: 2111 },
      { ...failover, atMs: 5917, forMs: 3111, silent: true },
    ],
  },
  options: {
    options: ordinaryOptions,
    service,
    finally: {
      'the client has met both': (sim) => [...sim.service(podName(1))].join() === 'ECONNRESET,ECONNREFUSED,TIMEOUT',
    },
  },
}
