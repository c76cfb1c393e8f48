/** The gateway recipe of src/docs/integrations.md, compiled to CommonJS and run with the real NestJS. */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { Agent, get } from 'node:http'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { Cluster } from '../../../src/index.ts'
import { LIMIT_MS, output, pack, Project } from '../../package/packed.ts'
import { blocksIn } from '../../readme/programs.ts'
import { read, ROOT } from '../../repository.ts'
import { freePort } from '../../sim/node/differential/sockets.ts'
import { APPLICATIONS } from './applications.ts'
import { openSilentWebSocket } from './silent-websocket.ts'

const NEST = ['common', 'core', 'platform-express', 'platform-socket.io', 'websockets'].map(
  (name) => `@nestjs/${name}@12.9.0`,
)
const PACKAGES = [
  ...NEST,
  '@types/node@26.6.13',
  'reflect-metadata@0.2.2',
  'rxjs@7.8.2',
  'socket.io-adapter@2.5.9',
  'socket.io-client@4.8.4',
]
const HOST = '127.0.0.1'
const GATEWAYS = [
  { path: '/socket.io', namespace: '/' },
  { path: '/admin', namespace: '/' },
  { path: '/admin', namespace: '/audit' },
]
const PATIENCE = { timeout: 20_000 }
/** The first counts are requested while the servers still join, which can cause a gap. The clients' logs show any loss. */
const GAP_WARNING = /.*clients may have missed events.*\n(?:\(Use .*\n)?/

const APP_MODULE = `
  import { once } from 'node:events'
  import { setTimeout as sleep } from 'node:timers/promises'
  import { Controller, Get, Module } from '@nestjs/common'
  import { HttpAdapterHost } from '@nestjs/core'
  import { SubscribeMessage, WebSocketGateway, WebSocketServer } from '@nestjs/websockets'
  import type { Server, Socket } from 'socket.io'
  import { ClusterService } from './cluster.service.js'

  class Gateway {
    @WebSocketServer() server!: Server
    readonly pending: Promise<unknown>[] = []
    @SubscribeMessage('count') async count() { return (await this.server.fetchSockets()).length }
    handleDisconnect({ id }: Socket) {
      this.server.emit('log', 'left ' + id)
      this.pending.push(sleep(500).then(() => this.server.emit('log', 'saved ' + id)))
    }
    async onApplicationShutdown() { await Promise.all(this.pending) }
  }
  @WebSocketGateway() class Chat extends Gateway {}
  @WebSocketGateway({ path: '/admin' }) class Admin extends Gateway {}
  @WebSocketGateway({ path: '/admin', namespace: 'audit' }) class Audit extends Gateway {}
  @WebSocketGateway(Number(process.env.OWN_PORT)) class Apart extends Gateway {}
  const APART = process.env.OWN_PORT ? [Apart] : []

  @Controller()
  class AppController {
    constructor(private readonly chat: Chat, private readonly host: HttpAdapterHost) {}
    onModuleInit() {
      const server = this.host.httpAdapter.getHttpServer()
      server.once('listening', () => process.send?.(server.address().port))
    }
    @Get('slow') async slow() {
      process.send?.('handling')
      await once(process, 'message')
      this.chat.server.emit('log', 'drained')
    }
  }

  @Module({ providers: [ClusterService], exports: [ClusterService] })
  class ClusterModule {}
  @Module({ imports: [ClusterModule], controllers: [AppController], providers: [Chat, Admin, Audit, ...APART] })
  export class AppModule {}`

const project = new Project()

beforeAll(async () => {
  const { file } = await pack(project.folder)
  const flags = ['--prefer-offline', '--ignore-scripts', '--no-audit', '--no-fund']
  await output(project.folder, 'npm', 'install', ...flags, file, ...PACKAGES)
  const page = read('src/docs/integrations.md')
  const [service, main, adapter] = blocksIn(page).slice(-3)
  // The change that the page asks for.
  const [statement] = page.match(/app\.useWebSocketAdapter[^`]+/)
  const imported = "import { ClusterIoAdapter } from './cluster-io.adapter.js'\n"
  project.write('main.ts', imported + main.text.replace('await app.listen', `${statement}\n$&`))
  project.write('cluster.service.ts', service.text)
  project.write('cluster-io.adapter.ts', adapter.text)
  project.write('app.module.ts', APP_MODULE)
  project.write('tsconfig.json', APPLICATIONS['tsconfig.json'])
  await output(project.folder, process.execPath, join(ROOT, 'node_modules/typescript/bin/tsc'))
}, LIMIT_MS)

afterAll(() => project[Symbol.dispose](), LIMIT_MS)

/** Starts a server, with one client on each gateway. */
async function launch(seed, more = {}) {
  const child = fork(join(project.folder, 'main.js'), {
    env: { HOST, HTTP_PORT: '0', UDP_PORT: '0', DRAIN_MS: '0', ROLLCALL_SEEDS: seed.self.address, ...more },
    execArgv: [],
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
  })
  onTestFinished(() => void child.kill('SIGKILL'))
  const ended = Promise.all([once(child, 'exit'), text(child.stderr)]).then(([[, signal], errors]) => [
    signal,
    errors.replace(GAP_WARNING, ''),
  ])
  const [port] = await Promise.race([once(child, 'message'), ended.then((end) => expect.unreachable(end.join()))])
  const { io } = createRequire(join(project.folder, 'main.js'))('socket.io-client')
  const clients = GATEWAYS.map(({ path, namespace }) => {
    const socket = io(`http://${HOST}:${port}${namespace}`, { path, forceNew: true, reconnection: false })
    onTestFinished(() => void socket.close())
    const log: string[] = []
    socket.on('log', (line) => log.push(line))
    return { socket, log }
  })
  return { child, ended, port, clients }
}

it('the NestJS gateway recipe keeps paths apart, and loses no event at SIGTERM', { timeout: 60_000 }, async () => {
  const seed = new Cluster({ host: HOST, port: 0 })
  onTestFinished(() => seed.close())
  await seed.start()
  const [leaving, staying] = await Promise.all([launch(seed), launch(seed)])
  for (const { socket } of [...leaving.clients, ...staying.clients])
    await expect.poll(() => socket.timeout(6000).emitWithAck('count'), PATIENCE).toBe(2)
  const expected = leaving.clients.map(({ socket: { id } }) => [`left ${id}`, `saved ${id}`])
  expected[0].unshift('drained')

  const agent = new Agent({ keepAlive: true })
  const request = (path) =>
    once(get({ host: HOST, port: leaving.port, path, agent }), 'response').then(
      ([response]) => text(response),
      ({ code }) => code,
    )
  const slow = request('/slow')
  await once(leaving.child, 'message')
  const left = once(seed, 'leave')
  leaving.child.kill('SIGTERM')
  await expect.poll(() => request('/'), PATIENCE).toBe('ECONNREFUSED')
  leaving.child.send('continue')
  expect(await slow).toBe('')
  // The client keeps using its connection, which must not delay the exit.
  await expect.poll(() => request('/'), PATIENCE).toBe('ECONNREFUSED')

  expect(await leaving.ended).toEqual(['SIGTERM', ''])
  expect((await left)[1]).toBe('left')
  await expect.poll(() => staying.clients.map(({ log }) => log.toSorted()), PATIENCE).toEqual(expected)
  for (const { socket } of staying.clients) expect(await socket.timeout(6000).emitWithAck('count')).toBe(1)
  staying.child.kill('SIGTERM')
  expect(await staying.ended).toEqual(['SIGTERM', ''])
})

it('the NestJS gateway recipe exits by its deadline beside silent WebSockets', { timeout: 90_000 }, async () => {
  await using seed = new Cluster({ host: HOST, port: 0 })
  await seed.start()
  const ownPort = await freePort()
  const { child, ended, port } = await launch(seed, { OWN_PORT: `${ownPort}` })
  await seed.waitFor(2)
  await Promise.all([port, ownPort].map(openSilentWebSocket))
  const began = performance.now()
  child.kill('SIGTERM')
  expect(await ended).toEqual(['SIGTERM', ''])
  // Without the recipe's deadline of 15 s, the package ws waits for 30.
  expect(performance.now() - began).toBeLessThan(28_000)
})
