/** The manual's shutdown recipes in a rolling deployment of real processes, on real Postgres, beside a member of the last release. */
import { once } from 'node:events'
import { cpSync, symlinkSync } from 'node:fs'
import { Agent, request } from 'node:http'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { Cluster } from '../../src/index.ts'
import { freePort } from '../sim/node/differential/sockets.ts'
import { LAST_RELEASE, load, rootOf } from '../compatibility/builds.ts'
import { withServer } from '../examples/backends/servers.ts'
import { ORDINARY_KEY, podName } from '../ordinary.ts'
import { LIMIT_MS, output, Project } from '../package/packed.ts'
import { read, ROOT } from '../repository.ts'
import { kill, launch } from './launch.ts'

const HOST = '127.0.0.1'
const SIZE = 3
const REPLACEMENTS = 6
const REQUEST_INTERVAL_MS = 50
/** Of 50 ms each, on one connection. */
const BACKLOG_ROWS = 300
/** Each order takes its time, so that requests are open at every signal. */
const SCHEMA = `
  CREATE TABLE orders (id text PRIMARY KEY);
  CREATE TABLE work (done text);
  CREATE FUNCTION slowly() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.4); RETURN NEW; END';
  CREATE TRIGGER slowly BEFORE INSERT ON orders FOR EACH ROW EXECUTE FUNCTION slowly()`

function edited(source, from, to) {
  expect(source).toContain(from)
  return source.replace(from, to)
}

const WITH_WORK = `import { addWork } from './work.mjs'\naddWork(cluster, database)\nawait cluster.start()`
const HTTP = edited(read('examples/integrations/database.mjs'), 'await cluster.start()', WITH_WORK)
const LONG_HOOK = `async () => {
  setTimeout(() => server.closeAllConnections(), 15_000).unref()
  await new Promise((resolve) => server.close(resolve))
  await cluster.leave()
  await database.end()
}`
const RECIPES = {
  'The HTTP and database recipe': HTTP,
  'The Fastify recipe': read('examples/integrations/fastify.mjs'),
  'A hook that awaits the server, the leave and the database': edited(
    edited(HTTP, '() => server.close()', LONG_HOOK),
    `cluster.on('close', () => database.end())`,
    '',
  ),
}

const project = new Project()
afterAll(() => project[Symbol.dispose]())
beforeAll(async () => {
  const flags = ['--prefer-offline', '--ignore-scripts', '--no-audit', '--no-fund']
  await output(project.folder, 'npm', 'install', ...flags, 'fastify@5.12.10', 'pg@8.23.1')
  symlinkSync(ROOT, join(project.folder, 'node_modules/rollcall'), 'junction')
  cpSync(join(ROOT, 'test/processes/recipes'), project.folder, { recursive: true })
  rootOf(LAST_RELEASE)
}, LIMIT_MS)

/** Resolves with the status, or with `cut`. Undefined if the server has not accepted the request, which `100 Continue` tells. */
async function post(pod, id) {
  const headers = { expect: '100-continue', 'content-length': 0 }
  const sent = request({ host: HOST, port: pod.port, method: 'POST', path: `/${id}`, headers, agent: pod.agent }).end()
  let isAccepted = false
  sent.once('continue', () => (isAccepted = true))
  try {
    const [response] = await once(sent, 'response')
    await text(response)
    return response.statusCode
  } catch {
    return isAccepted ? 'cut' : undefined
  }
}

const podsOf = (cluster) => cluster.peers().filter(({ name }) => name !== 'old' && !name.endsWith('dispatcher'))

class Rollout {
  /** Every process, oldest first. */
  pods = []
  /** Those that get requests. A pod stays until it has exited. */
  serving = []
  /** The accepted requests. */
  requests = []
  /** The outcomes of the old member's calls. */
  charges = []
  /** The orders that the old member has got. */
  heard = new Set()
  /** The accepted messages, as in the rows of `work`, without the process's name. */
  owed = []
  /** How many jobs `send()` has accepted for a member that was leaving. */
  lateJobs = 0
  #open: Promise<void>[] = []

  constructor(old, dispatchers, databaseUrl) {
    this.old = old
    this.dispatchers = dispatchers
    this.env = { HOST, UDP_PORT: '0', DATABASE_URL: databaseUrl, ROLLCALL_KEY: ORDINARY_KEY }
    old.topic('orders').subscribe((id) => this.heard.add(id))
  }

  async add() {
    const [name, port] = [podName(this.pods.length), await freePort()]
    const env = { ...this.env, NAME: name, HTTP_PORT: `${port}`, ROLLCALL_SEEDS: this.old.self.address }
    const child = launch(process.execPath, ['service.mjs'], { cwd: project.folder, env })
    const agent = new Agent({ keepAlive: true })
    const pod = { name, port, child, agent, begun: [], errors: text(child.stderr), closed: once(child, 'close') }
    onTestFinished(() => kill(child))
    createInterface(child.stdout).on('line', (line) => pod.begun.push(`${name} ${line}`))
    this.pods.push(pod)
    await this.old.waitFor(this.serving.length + 4, { timeoutMs: 30_000 })
    await expect.poll(() => post(pod, `first-${name}`), { timeout: 30_000 }).toBe(201)
    this.serving.push(pod)
  }

  /** Its subscriber, which has no `concurrency`, is then 15 s behind. */
  async putBehind({ name }) {
    for (let id = 0; id < BACKLOG_ROWS; id++) {
      await this.dispatchers.old.topic(`rows of ${name}`).publish(`${name}-${id}`)
      this.owed.push(`row ${name}-${id}`)
    }
  }

  async stop(pod) {
    pod.isStopping = true
    pod.child.kill('SIGTERM')
    await pod.closed
    this.serving.splice(this.serving.indexOf(pod), 1)
  }

  /** Returns a function that ends the load, and resolves once all of it has settled. */
  startLoad() {
    let count = 0
    const timer = setInterval(() => {
      this.#open.push(this.#order(++count), this.#charge(count))
      this.#dispatch(count)
    }, REQUEST_INTERVAL_MS)
    onTestFinished(() => clearInterval(timer))
    return () => (clearInterval(timer), Promise.all(this.#open))
  }

  async #order(number) {
    const pod = this.serving[number % this.serving.length]
    const status = await post(pod, `order-${number}`)
    if (status !== undefined) this.requests.push({ id: `order-${number}`, status, isLate: pod.isStopping === true })
  }

  #dispatch(number) {
    for (const sender of Object.values(this.dispatchers)) {
      const pods = podsOf(sender)
      const { name, leaving } = pods[number % pods.length]
      const job = `${sender.self.name}-${number}`
      if (!sender.send(name, job)) continue
      this.owed.push(`job ${job}`)
      if (leaving) this.lateJobs++
    }
  }

  async #charge(number) {
    const peers = podsOf(this.old).filter(({ leaving }) => !leaving)
    const call = this.old.method('charge').call(peers[number % peers.length].name, number)
    this.charges.push(await call.then(() => 'ok', String))
  }
}

async function deploy(databaseUrl, database, hasBacklog) {
  const options = { host: HOST, port: 0, keys: ORDINARY_KEY }
  await using old = new (load(LAST_RELEASE).Cluster)({ ...options, name: 'old' })
  const reasons = []
  await old.on('leave', (_, reason) => reasons.push(reason)).start()
  await using dispatcher = new Cluster({ ...options, name: 'dispatcher', seeds: [old.self.address] })
  // A member of its own, since a slow call is shed if it follows one-way messages of its caller.
  await using oldDispatcher = new old.constructor({ ...options, name: 'old-dispatcher', seeds: [old.self.address] })
  await Promise.all([dispatcher.start(), oldDispatcher.start()])
  const rollout = new Rollout(old, { current: dispatcher, old: oldDispatcher }, databaseUrl)
  for (let count = 0; count < SIZE; count++) await rollout.add()
  const endLoad = rollout.startLoad()
  await sleep(1000)
  for (let count = 0; count < REPLACEMENTS; count += 2) {
    if (hasBacklog) await rollout.putBehind(rollout.serving[0])
    // The second signal comes while its member still handles the first one's `leave`.
    for (const pod of rollout.serving.slice(0, 2)) await rollout.stop(pod)
    while (rollout.serving.length < SIZE) await rollout.add()
  }
  await endLoad()
  for (const pod of [...rollout.serving]) await rollout.stop(pod)

  const { pods, requests, charges, heard, owed, lateJobs } = rollout
  const column = async (query) => new Set((await database.query({ text: query, rowMode: 'array' })).rows.flat())
  const [saved, done] = [await column('SELECT id FROM orders'), await column('SELECT done FROM work')]
  const begun = pods.flatMap((pod) => pod.begun)
  const countOf = (kind) => begun.filter((line) => line.includes(` ${kind} `)).length
  const late = requests.filter(({ isLate }) => isLate).length
  console.log(
    `${pods.length} stops; ${requests.length} requests, ${late} of them ended after a signal; ${charges.length} calls;`,
    `handlers: ${countOf('order')} of orders, ${countOf('charge')} of calls, ${countOf('leave')} of leaves;`,
    `${owed.length} jobs and rows, ${lateJobs} of them sent to a leaving member`,
  )
  expect(await Promise.all(pods.map(async ({ errors }) => errors))).toEqual(pods.map(() => ''))
  expect(pods.map(({ child }) => child.exitCode)).toEqual(pods.map(() => 0))
  expect(requests.filter(({ id, status }) => status !== 201 || !saved.has(id) || !heard.has(id))).toEqual([])
  expect(charges.filter((outcome) => outcome !== 'ok')).toEqual([])
  expect(begun.filter((line) => !done.has(line))).toEqual([])
  const doneAnywhere = new Set(done.values().map((line) => line.slice(line.indexOf(' ') + 1)))
  expect(owed.filter((line) => !doneAnywhere.has(line))).toEqual([])
  expect(reasons).toEqual(pods.map(() => 'left'))
  expect(Math.min(late, lateJobs, countOf('order'), countOf('charge'), countOf('leave'))).toBeGreaterThanOrEqual(
    REPLACEMENTS,
  )
}

const CASES = [false, true].flatMap((thread) => [
  ...Object.keys(RECIPES).map((recipe) => [recipe, thread, false]),
  ['The HTTP and database recipe', thread, true],
])

it.each(CASES)(
  '%s loses nothing (thread: %s, backlog: %s)',
  { timeout: 240_000 },
  async (recipe, thread, hasBacklog) => {
    project.write('service.mjs', edited(RECIPES[recipe], 'leaveOn:', `thread: ${thread}, leaveOn:`))
    const { Client } = createRequire(join(project.folder, 'package.json'))('pg')
    await withServer('postgres', async (address) => {
      const url = `postgres://postgres@${address}/postgres`
      const database = new Client(url)
      await database.connect()
      try {
        await database.query(SCHEMA)
        await deploy(url, database, hasBacklog)
      } finally {
        await database.end()
      }
    })
  },
)
