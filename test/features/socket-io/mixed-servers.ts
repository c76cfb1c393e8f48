/** Real Socket.IO servers in processes of any version, each with one client. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll } from 'vitest'
import { LIMIT, temporaryFolder } from '../../compatibility/releases.ts'
import { installSocketIo } from './install.ts'

/** Installs Socket.IO before the enclosing suite, and returns the argument `packages` of {@link serve}. */
export function socketIoPackages(): string {
  const folder = temporaryFolder()
  const manifest = join(folder, 'package.json')
  beforeAll(async () => {
    writeFileSync(manifest, '{ "private": true }')
    await installSocketIo(folder)
  }, LIMIT.timeout)
  return manifest
}

/** Runs in a member: starts a server with the adapter of its own version, and connects a client, which joins the room of the member's name. */
export async function serve({ cluster, state, machineMs }, packages) {
  const { createRequire } = process.getBuiltinModule('node:module')
  const { once } = process.getBuiltinModule('node:events')
  const installed = createRequire(packages)
  const { createAdapter } = createRequire(`${process.cwd()}/package.json`)('rollcall/socket.io')
  Object.assign(state, { gaps: [], errors: [], heard: [] })
  const adapter = createAdapter(cluster, installed('socket.io-adapter').ClusterAdapterWithHeartbeat, {
    onGap: ({ from }) => state.gaps.push({ from: from.name, atMs: machineMs() }),
    onError: ({ message }) => state.errors.push(message),
  })
  const http = process.getBuiltinModule('node:http').createServer()
  state.io = new (installed('socket.io').Server)(http, { adapter })
  for (const name of ['/', '/admin']) state.io.of(name).on('connection', (socket) => socket.join(cluster.self.name))
  await once(http.listen(0, '127.0.0.1'), 'listening')
  state.connect = async (namespace = '') => {
    const url = `http://127.0.0.1:${http.address().port}${namespace}`
    const client = installed('socket.io-client').io(url, { transports: ['websocket'], reconnection: false })
    await once(client, 'connect')
    return client
  }
  state.client = await state.connect()
  state.client.on('event', (value) => state.heard.push(value))
  state.connectedAtMs = machineMs()
}
