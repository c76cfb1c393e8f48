/** Real Socket.IO servers in the members of a fleet. Each has one client. */
import { randomUUID } from 'node:crypto'
import { expect } from 'vitest'
import type { MemberProcess } from './fleet.ts'

/** Runs in a member: starts a server with the adapter of its own version, and connects a client to it. */
export async function serve({ cluster, state }, packages, name) {
  const { createRequire } = process.getBuiltinModule('node:module')
  const { once } = process.getBuiltinModule('node:events')
  const installed = createRequire(packages)
  const { createAdapter } = createRequire(`${process.cwd()}/package.json`)('rollcall/socket.io')
  Object.assign(state, { gaps: [], errors: [] })
  const adapter = createAdapter(cluster, installed('socket.io-adapter').ClusterAdapterWithHeartbeat, {
    onGap: ({ from }) => state.gaps.push(from.name),
    onError: ({ message }) => state.errors.push(message),
  })
  const http = process.getBuiltinModule('node:http').createServer()
  state.io = new (installed('socket.io').Server)(http, { adapter })
  state.io
    .on('echo', (value, reply) => reply({ name, value }))
    .on('connection', (socket) => {
      socket.data = { name, since: new Date(7) }
      void socket.join(name)
    })
  await once(http.listen(0, '127.0.0.1'), 'listening')

  const events = {}
  const client = installed('socket.io-client')
    .io(`http://127.0.0.1:${http.address().port}`, { transports: ['websocket'], reconnection: false })
    .on('event', (round, value) => (events[round] ??= []).push(value))
    .on('report', (round, reply) => reply({ name, events: events[round] }))
  await once(client, 'connect')
}

/** Runs in a member: uses each feature once, and resolves with what the servers in `names` and their clients reply. */
async function useEverything({ state: { io } }, names, round) {
  io.emit('event', round, Buffer.from('all'))
  for (const name of names) io.to(name).emit('event', round, `room ${name}`)
  io.in(names).socketsJoin(round)
  io.to(round).emit('event', round, 'joined')
  io.socketsLeave(round)
  io.to(round).emit('event', round, 'left')
  // Events are ordered, so each client has all of the above when it reports. Requests also wait for a restarting server.
  const reports = await io.to(names).timeout(60_000).emitWithAck('report', round)
  const sockets = await io.in(names).fetchSockets()
  const echoes = await io.serverSideEmitWithAck('echo', [new Date(7), 5n])
  return {
    reports,
    sockets: sockets.map(({ data }) => data),
    echoes: echoes.filter(({ name }) => names.includes(name)),
  }
}

/** Every server emits, moves sockets and sends requests to all. Resolves when everything has arrived intact. */
export async function exchangeEvents(members: readonly MemberProcess[]) {
  const names = members.map(({ name }) => name)
  await Promise.all(
    members.map(async (member) => {
      const { reports, sockets, echoes } = await member.run(useEverything, names, randomUUID())
      const peers = names.filter((name) => name !== member.name)
      expect(new Set(reports)).toEqual(
        new Set(names.map((name) => ({ name, events: [Buffer.from('all'), `room ${name}`, 'joined'] }))),
      )
      expect(new Set(sockets)).toEqual(new Set(names.map((name) => ({ name, since: new Date(7) }))))
      expect(new Set(echoes)).toEqual(new Set(peers.map((name) => ({ name, value: [new Date(7), 5n] }))))
    }),
  )
}
