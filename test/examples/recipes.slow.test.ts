/** The recipes that need no other package, run as entry files. */
import { spawnSync } from 'node:child_process'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { ORDINARY_KEY } from '../ordinary.ts'
import { freePort } from '../readme/programs.ts'
import { read, ROOT } from '../repository.ts'
import { answersNode } from '../sim/node/hosts.ts'
import { entryFiles } from '../sim/node/process/programs.ts'

answersNode()
const save = entryFiles()

const SHUTDOWN = { path: 'examples/guide/shutdown.mjs', keys: ORDINARY_KEY }
const DEPLOY = { path: 'dist/examples/deploy/service.js', keys: ORDINARY_KEY, defaultName: 'hello' }
const BACKEND = { path: 'dist/examples/gateway/service.js', keys: ORDINARY_KEY }
const RECIPES = [
  SHUTDOWN,
  DEPLOY,
  BACKEND,
  { path: 'dist/examples/guide/production.js', keys: ORDINARY_KEY, defaultName: 'shop-production' },
  { path: 'dist/examples/gateway/gateway.js', keys: ORDINARY_KEY },
  { path: 'dist/examples/guide/singleton.js' },
  { path: 'dist/examples/service.js', keys: ORDINARY_KEY },
  { path: 'dist/examples/tutorial/main.js', keys: ORDINARY_KEY },
  { path: 'examples/guide/counter.mjs', keys: ORDINARY_KEY },
  { path: 'examples/integrations/pool-service.mjs', keys: ORDINARY_KEY },
]
const ENV = { NAME: 'a', HOST: '127.0.0.1', ROLLCALL_KEY: ORDINARY_KEY }

/** The source of a recipe, with imports that work from any folder. */
function sourceOf(path) {
  return read(path).replaceAll(/(?<=from ['"])\.(?=\/)/g, () => pathToFileURL(join(ROOT, dirname(path))).href)
}

/** Runs a recipe, and exports its cluster. Some bind the loopback address, so the peer is in the same process. */
async function simulate({ path, keys, defaultName }, env = {}) {
  const cluster = env.ROLLCALL_CLUSTER ?? defaultName
  const peer = { cluster, keys, host: ENV.HOST, port: 0, seeds: '127.0.0.1:7001', metadata: { httpPort: 1 } }
  const entry = save(`${sourceOf(path)}
    export { cluster }
    export const join = () => new Cluster(${JSON.stringify(peer)}).start()`)
  const ports = { UDP_PORT: '7001', HTTP_PORT: '8080', ROLLCALL_SEEDS: '127.0.0.1:7001' }
  const program = () => ({ entry, argv: ['a', '7001'], env: { ...ENV, ...ports, ...env } })
  const sim = new Simulation({ seed: 1, members: 1, program })
  await sim.run(6000)
  return sim
}

describe.each(RECIPES)('$path', (recipe) => {
  it('shows its exports to a simulation', async () => {
    await using sim = await simulate(recipe)
    expect(sim.service('m0').cluster.state).toBe('running')
  })

  it.each([
    ['its default cluster', {}],
    ['the cluster that ROLLCALL_CLUSTER names', { ROLLCALL_CLUSTER: 'staging' }],
  ])('is in %s', async (_, env) => {
    await using sim = await simulate(recipe, env)
    expect(await sim.call('m0', (program) => program.join())).toMatchObject({ joined: true, size: 2 })
  })

  if (recipe.keys === undefined) return

  it.each([
    ['a key', { ROLLCALL_SEEDS: '127.0.0.1', UDP_PORT: '0' }, 'openssl rand -base64 32'],
    ['seeds', { ROLLCALL_SEEDS: '', UDP_PORT: '7390', ROLLCALL_KEY: ORDINARY_KEY }, 'seeds: []'],
  ])('exits with 1 on a network without %s', (_, variables, remedy) => {
    // The recipe's HTTP server must not listen on a network.
    const entry = save(`import { Server } from 'node:net'
      const { listen } = Server.prototype
      Server.prototype.listen = function (...given) {
        return listen.call(this, 0, '127.0.0.1', given.find((each) => typeof each === 'function'))
      }
      await import('${pathToFileURL(join(ROOT, recipe.path)).href}')`)
    const env = { HOST: '0.0.0.0', HTTP_PORT: '0', ...variables }
    const { status, stderr } = spawnSync(process.execPath, [entry], { env, encoding: 'utf8', timeout: 30_000 })
    expect({ status, stderr }).toEqual({ status: 1, stderr: expect.stringContaining(remedy) })
  })
})

it.each([DEPLOY, BACKEND])('$path keeps its other metadata when it drains', async (recipe) => {
  await using sim = await simulate(recipe)
  const { cluster } = sim.service('m0')
  await sim.call('m0', () => cluster.setMetadata({ zone: 'west', draining: false }))
  sim.signal('m0', 'SIGTERM')
  await sim.run(100)
  expect(cluster.self.metadata).toEqual({ zone: 'west', draining: true })
})

it.each([SHUTDOWN, DEPLOY])('$path exits with 1 if it loses its name after it has started', async ({ path }) => {
  const env = { NAME: 'twin', ROLLCALL_SEEDS: 'm0,m1', ROLLCALL_KEY: ORDINARY_KEY }
  const program = () => ({ entry: join(ROOT, path), env })
  await using sim = new Simulation({ seed: 1, members: 2, checks: false, program })
  sim.partition(['m0'])
  await sim.run(5500)
  expect([...sim.services.keys()]).toHaveLength(2)
  sim.heal()
  await sim.run(30_000)
  expect(new Set(sim.hosts.map((host) => sim.process(host).exitCode))).toEqual(new Set([1, undefined]))
})

it("The service guide's member logs a failing handler, and runs on", async () => {
  const entry = save(`import { cluster } from '${pathToFileURL(join(ROOT, 'dist/examples/roles/member.js')).href}'
    cluster.on('join', () => Promise.reject(new Error('no database')))
    await cluster.start()`)
  const env = (NAME) => ({ NAME, ROLLCALL_SEEDS: 'm0', ROLLCALL_KEY: ORDINARY_KEY })
  await using sim = new Simulation({ seed: 1, members: 2, program: (name) => ({ entry, env: env(name) }) })
  await sim.run(6370)
  expect(sim.process('m0').stderr).toContain('a handler failed: Error: no database')
  expect(sim.cluster('m0').size).toBe(2)
})

it('A worker of workers.ts leaves and exits when it is disconnected', async () => {
  const entry = save(`import processes from 'node:cluster'
    import { Cluster } from 'rollcall'
    const peer = new Cluster({ host: '127.0.0.1', port: Number(process.env.UDP_PORT) + 1 })
    await peer.start()
    processes.setupPrimary({ exec: ${JSON.stringify(join(ROOT, 'dist/examples/workers.js'))} })
    const worker = processes.fork({ SLOT: 0 })
    peer.on('join', () => worker.disconnect()).on('leave', (_, reason) => (console.log('peer sees', reason), peer.close()))`)
  const options = { env: { UDP_PORT: `${await freePort(3)}` }, encoding: 'utf8', timeout: 60_000 }
  expect(spawnSync(process.execPath, [entry], options)).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('peer sees left'),
  })
})
