/** The recipes of src/docs/integrations.md, unchanged, with the packed rollcall and the real packages. */
import { fork } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { Agent, get } from 'node:http'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { Cluster } from '../../../src/index.ts'
import { runRolloutTest } from '../../examples/http-rollout.ts'
import { LIMIT_MS, output, pack, Project } from '../../package/packed.ts'
import { behindBalancer } from '../../programs/rollouts/services.ts'
import { blocksIn, freePort } from '../../readme/programs.ts'
import { read, ROOT } from '../../repository.ts'
import { APPLICATIONS } from './applications.ts'

const PACKAGES = [
  'prom-client@15.1.3',
  'express@5.3.0',
  'fastify@5.12.10',
  '@opentelemetry/api@1.10.0',
  '@opentelemetry/sdk-metrics@3.2.0',
  '@opentelemetry/exporter-prometheus@0.303.0',
  '@nestjs/common@12.9.0',
  '@nestjs/core@12.9.0',
  '@nestjs/platform-express@12.9.0',
  'reflect-metadata@0.2.2',
  'rxjs@7.8.2',
]
/** The page's NestJS blocks, in order. The last, for gateways, is tested in nest-gateways.release.test.ts. */
const RECIPES = ['cluster.service.ts', 'main.ts']
const EXAMPLES = ['prom-client.mjs', 'opentelemetry.mjs', 'fastify.mjs', 'express.cjs']
const HOST = '127.0.0.1'

const project = new Project()

beforeAll(async () => {
  const { file } = await pack(project.folder)
  await output(
    project.folder,
    'npm',
    'install',
    '--prefer-offline',
    '--ignore-scripts',
    '--no-audit',
    '--no-fund',
    file,
    ...PACKAGES,
  )
  project.link('@types/node')
  const blocks = blocksIn(read('src/docs/integrations.md')).filter(({ language }) => language === 'typescript')
  expect(blocks).toHaveLength(RECIPES.length + 1)
  RECIPES.forEach((name, index) => project.write(name, blocks[index].text))
  for (const name of EXAMPLES) project.write(name, read(`examples/integrations/${name}`))
  for (const [name, source] of Object.entries(APPLICATIONS)) project.write(name, source)
  project.write('scrapes.mjs', read('test/features/socket-io/scrapes.mjs'))
  // Fails if the NestJS recipe has a type error.
  await output(project.folder, process.execPath, join(ROOT, 'node_modules/typescript/bin/tsc'))
}, LIMIT_MS)

afterAll(() => project[Symbol.dispose](), LIMIT_MS)

/** The samples of a metrics page, each with its type and description. To Prometheus, an empty label is none. */
function seriesOf(page: string): string[] {
  const lines = page.replaceAll('{pool=""}', '').split('\n')
  return lines
    .filter((line) => /^\w/.test(line))
    .sort()
    .map((sample) => {
      const [name] = sample.split(/[{ ]/)
      return [sample, ...lines.filter((line) => line.startsWith('#') && line.split(' ')[2] === name)].join(' ')
    })
}

describe.each(['prom-client', 'opentelemetry'])('the %s recipe', (library) => {
  it('matches prometheusText as series appear and change', { timeout: 30_000 }, async () => {
    const stages = JSON.parse(await output(project.folder, process.execPath, 'scrapes.mjs', library))
    for (const stage of ['idle', 'joined', 'used']) {
      expect.soft(seriesOf(stages[stage].actual), stage).toEqual(seriesOf(stages[stage].expected))
    }
    // As the page says, OpenTelemetry retains the series of the removed key.
    const retained =
      library === 'opentelemetry'
        ? seriesOf(stages.used.expected).filter((line) => line.startsWith('rollcall_keys{'))
        : []
    for (const stage of ['rotated', 'closed']) {
      expect
        .soft(seriesOf(stages[stage].actual), stage)
        .toEqual([...seriesOf(stages[stage].expected), ...retained].sort())
    }
    expect(Object.values(stages)).toMatchObject(Array(5).fill({ calls: 1 }))
    expect(stages.used.actual).toContain('rollcall_topic_messages_published_total 1\n')
    expect(stages.used.actual).toContain('rollcall_pool_rejected_total{pool="stock"} 1\n')
    // A method has its series from its first call on.
    for (const name of read('examples/alerts.yml').match(/rollcall_\w+/g))
      expect(stages[name === 'rollcall_calls_total' ? 'used' : 'joined'].actual).toContain(`\n${name}`)
  })
})

/** Repeats a request until the server no longer accepts it. */
async function refusal(request) {
  await expect.poll(() => request('/').catch(({ code }) => code), { timeout: 20_000 }).toBe('ECONNREFUSED')
}

async function boundPort(socket) {
  onTestFinished(() => void socket.close())
  await once(socket, 'listening')
  return socket.address().port
}

/** Starts a peer and an application, which is paused in its initialisation when this resolves. */
async function launch(program, env = {}) {
  const peer = new Cluster({ host: HOST, port: 0 })
  onTestFinished(() => peer.close())
  await peer.start()
  const placeholder = createServer().listen(0, HOST)
  const port = await boundPort(placeholder)
  const child = fork(join(project.folder, program), {
    env: { HOST, HTTP_PORT: port, UDP_PORT: '0', DRAIN_MS: '0', ROLLCALL_SEEDS: peer.self.address, ...env },
    execArgv: [],
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
  })
  onTestFinished(() => void child.kill('SIGKILL'))
  let errors = ''
  child.stderr.on('data', (part) => (errors += part))
  const ended = once(child, 'close').then(([code, signal]) => ({ status: code ?? signal, errors }))
  expect(await Promise.race([once(child, 'message'), ended])).toContain('initialising')
  await once(placeholder.close(), 'close')
  // Like a load balancer, this agent keeps its connections open.
  const agent = new Agent({ keepAlive: true })
  async function request(path) {
    const [response] = await once(get({ host: HOST, port, path, agent }), 'response')
    return text(response)
  }
  return { peer, child, ended, port, request, logged: () => errors }
}

describe.each([
  { framework: 'Fastify', program: 'fastify.mjs', status: 0 },
  { framework: 'Express', program: 'start-express.cjs', status: 0 },
  { framework: 'NestJS', program: 'main.js', status: 'SIGTERM' },
])('the $framework recipe', { timeout: 30_000 }, ({ program, status }) => {
  it('joins once it serves, and on SIGTERM announces, drains, leaves and exits', async () => {
    const { peer, child, ended, request } = await launch(program)
    expect(peer.stats().received.packets).toBe(0)
    child.send('continue')
    await once(peer, 'join')
    expect(await request('/')).toMatch(/^(starting|running)$/)
    const slow = request('/slow')
    await once(child, 'message')
    child.kill('SIGTERM')
    const announced = status === 0 ? { leaving: true } : { metadata: { draining: true } }
    expect((await once(peer, 'update'))[0]).toMatchObject(announced)
    child.kill('SIGTERM') // a repeat is ignored
    await refusal(request)
    const left = once(peer, 'leave')
    child.send('drained')
    expect(await slow).toBe(status === 0 ? 'leaving' : 'running')
    expect((await left)[1]).toBe('left')
    expect(await ended).toEqual({ status, errors: '' })
  })

  it('exits although a client keeps using its connection', async () => {
    const { peer, child, ended, request } = await launch(program)
    child.send('continue')
    await once(peer, 'join')
    expect(await request('/missing')).toContain('404')
    const slow = request('/slow')
    await once(child, 'message')
    child.kill('SIGTERM')
    await refusal(request)
    child.send('drained')
    await slow
    await refusal(request)
    expect(await ended).toEqual({ status, errors: '' })
  })

  it('leaves and exits beside a connection that sends nothing', { timeout: 60_000 }, async () => {
    const { peer, child, ended, port } = await launch(program)
    child.send('continue')
    await once(peer, 'join')
    const silent = connect(port, HOST).on('error', () => {})
    await once(silent, 'connect')
    child.kill('SIGTERM')
    child.send('drained')
    expect((await once(peer, 'leave'))[1]).toBe('left')
    expect(await ended).toEqual({ status, errors: '' })
  })

  it('shuts down cleanly on SIGTERM while it waits for a seed', async () => {
    const silent = createSocket('udp4').bind(0, HOST)
    const { child, ended } = await launch(program, { ROLLCALL_SEEDS: `${HOST}:${await boundPort(silent)}` })
    child.send('continue')
    await once(silent, 'message')
    child.kill('SIGTERM')
    // With `onShutdown`, the start runs to its end first, and warns of the seed.
    const errors = status === 0 ? expect.stringMatching(/^no seed has sent .*\n(?:  \S.*\n)+$/) : ''
    expect(await ended).toEqual({ status, errors })
  })

  it('logs a seed at which nobody runs, and keeps serving', async () => {
    const seed = `${HOST}:${await freePort()}`
    const { child, ended, request, logged } = await launch(program, { ROLLCALL_SEEDS: seed })
    child.send('continue')
    await expect.poll(logged, { timeout: 20_000 }).toContain(seed)
    expect(await request('/')).toBe('running')
    child.kill('SIGTERM')
    // Node's fallback for a warning without a handler would print the code.
    expect(await ended).toEqual({ status, errors: expect.not.stringContaining('ROLLCALL_NO_SEED') })
  })

  it.each([
    ['HTTP_PORT', 'EADDRINUSE', () => createServer().listen(0, HOST)],
    ['UDP_PORT', 'ROLLCALL_ADDRESS', () => createSocket('udp4').bind(0, HOST)],
  ])('fails without contacting a peer if %s is taken', async (variable, code, occupy) => {
    const { peer, child, ended } = await launch(program, { [variable]: await boundPort(occupy()) })
    child.send('continue')
    expect(await ended).toEqual({ status: 1, errors: expect.stringContaining(code) })
    expect(peer.stats().received.packets).toBe(0)
  })
})

it('the NestJS recipe keeps serving while it waits for the load balancer', { timeout: 30_000 }, async () => {
  const { peer, child, request } = await launch('main.js', { DRAIN_MS: '60000' })
  child.send('continue')
  await once(peer, 'join')
  await expect.poll(() => request('/'), { timeout: 20_000 }).toBe('running')
  child.kill('SIGTERM')
  await peer.waitFor((members) => members.some(({ metadata }) => metadata?.draining))
  expect(await request('/')).toBe('running')
})

it('the NestJS recipe does not drain a member that a test never started', { timeout: 60_000 }, async () => {
  const source = `process.env.DRAIN_MS = '3600000'
    const { ClusterService } = await import('./cluster.service.js')
    const cluster = new ClusterService()
    await cluster.onModuleDestroy()
    await cluster.onApplicationShutdown()
    console.log(JSON.stringify(cluster.state))`
  expect(await project.program('unstarted.mjs', source)).toBe('closed')
})

it('the Fastify recipe ends when the application calls leave()', { timeout: 30_000 }, async () => {
  const { peer, child, ended } = await launch('fastify.mjs')
  child.send('continue')
  await once(peer, 'join')
  child.kill('SIGUSR2')
  expect((await once(peer, 'leave'))[1]).toBe('left')
  expect(await ended).toEqual({ status: 0, errors: '' })
})

it("the Fastify recipe passes the manual's deployment test with stock routes and the steps for a balancer", () => {
  const routes = `async function routes(app) {
    const isReady = () => app.cluster.state === 'running' && !app.cluster.self.metadata.draining
    app.get('/ready', (_, reply) => reply.code(isReady() ? 200 : 503).send())
    app.all('/:item', async () => 'ok')
  }
  Object.assign(process.env, { HOST: '0.0.0.0', HTTP_PORT: '8080' })`
  const service = behindBalancer(read('examples/integrations/fastify.mjs')).replace(/^import routes .*/m, routes)
  const { status, stderr } = runRolloutTest(service, { project: project.folder, runs: 4 })
  expect(status, stderr).toBe(0)
})
