/** The properties of the programs in `programs/`. `fails` matches the expected failure; a subject without it must pass. */
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'

export const DEPENDENCIES = {
  '@teamwork/websocket-json-stream': '2.0.0',
  ioredis: '5.11.1',
  lowdb: '7.0.1',
  'reconnecting-websocket': '4.4.0',
  'redis-parser': '3.0.0',
  'redis-semaphore': '5.8.0',
  sharedb: '5.2.2',
  'sharedb-old': 'npm:sharedb@1.0.0-beta.23',
  'socket.io': '4.8.4',
  'socket.io-client': '4.7.5',
  'socket.io-client-old': 'npm:socket.io-client@4.7.4',
  'write-file-atomic': '6.0.0',
  ws: '8.23.4',
}

const saving = { calls: ['save'], call: (client) => client.save() }

const settling = {
  ...saving,
  finally: { 'all calls settle': (_sim, calls) => calls.every((call) => 'answer' in call || 'error' in call) },
}

const agreeing = {
  ...saving,
  finally: {
    'all copies agree': (sim) =>
      [...sim.services.values()].every(({ doc }) => isDeepStrictEqual(doc.data, sim.service('server').doc.data)),
  },
}

const pushingOnce = {
  ...saving,
  finally: { 'no job twice': (sim) => new Set(sim.service('server').list).size === sim.service('server').list.length },
}

/** A holder that was paused may write once more, so only two that keep writing count. */
function writingAlone() {
  let writers, seen
  const noAlternation = (sim) => {
    for (const [host, { state }] of sim.services) {
      if (state === undefined || state.rows === (seen.get(state) ?? 0)) continue
      seen.set(state, state.rows)
      writers.push(host)
    }
    const [first, second, third, fourth] = writers.slice(-4)
    return !(first !== second && first === third && second === fourth)
  }
  return {
    onSimulation: () => {
      writers = []
      seen = new Map()
    },
    invariants: { 'writers do not alternate': noAlternation },
  }
}

export function subjectsIn(folder: string) {
  const hosts = (client, server, env = {}) => ({
    program: () => ({ entry: join(folder, client), env }),
    backends: server && { server: { entry: join(folder, server), env } },
  })
  const sharedb = (PACKAGE) => ({ ...hosts('sharedb-client.cjs', 'sharedb-server.cjs', { PACKAGE }), ...agreeing })
  const socketIo = (PACKAGE) => ({ ...hosts('socket-client.mjs', 'socket-server.mjs', { PACKAGE }), ...settling })
  const queue = (RESEND) => hosts('redis-queue.mjs', 'redis-server.mjs', { RESEND })
  const lock = (RETRIES) => hosts('redis-lock.mjs', 'redis-server.mjs', { RETRIES })
  const store = (file) => ({ ...hosts(file, undefined), ...saving })
  return [
    { name: 'sharedb 1.0.0-beta.23', options: sharedb('sharedb-old'), fails: /all copies agree/ },
    { name: 'sharedb 5.2.2', options: sharedb('sharedb') },
    { name: 'socket.io-client 4.7.4', options: socketIo('socket.io-client-old'), fails: /not settled/ },
    { name: 'socket.io-client 4.7.5', options: socketIo('socket.io-client') },
    { name: 'ioredis', options: { ...queue('on'), ...pushingOnce }, fails: /no job twice/ },
    { name: 'ioredis without resending', options: { ...queue('off'), ...settling }, fails: /not settled/ },
    { name: 'redis-semaphore', options: lock('default'), fails: /uncaught .* max retries/ },
    {
      name: 'redis-semaphore with unlimited retries',
      options: { ...lock('unlimited'), ...writingAlone() },
      fails: /writers do not alternate/,
    },
    { name: 'lowdb', options: store('lowdb.mjs'), fails: /program of .*JSON/ },
    { name: 'write-file-atomic', options: store('write-file-atomic.mjs') },
  ]
}
