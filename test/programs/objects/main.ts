/**
 * Five processes of an example of examples/objects meet a split, a freeze, a kill and a deployment, on a real database.
 * Run `unshare -n node main.js rooms` or `documents` in a copy of that folder that has its packages.
 */
import assert from 'node:assert/strict'
import { type ChildProcess, execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { request } from 'node:http'
import { networkInterfaces } from 'node:os'
import { resolve } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { withServer } from '../../examples/backends/servers.ts'
import { ORDINARY_KEY } from '../../ordinary.ts'
import { kill, launch } from '../../processes/launch.ts'

const HOSTS = [1, 2, 3, 4, 5].map((last) => `127.0.1.${last}`)
const KEYS = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']
const CLIENTS = 10
/** It only catches a hang. */
const WAIT_MS = 180_000

const ofExample = (file: string) => import(pathToFileURL(resolve(file)).href)
const { History } = await ofExample('history.mjs')
const { typed, wordsOf } = await ofExample('words.mjs')

/** A connection of its own, as a load balancer's would be to a new process. */
async function http(host: string, method: string, path: string, body?: Uint8Array) {
  const sent = request({ host, port: 8080, method, path, agent: false, signal: AbortSignal.timeout(60_000) }).end(body)
  const [response] = await once(sent, 'response')
  const reply = await text(response)
  if (response.statusCode === 200) return JSON.parse(reply)
  throw Object.assign(new Error(`${response.statusCode} ${reply}`), { mayHaveRun: response.statusCode !== 503 })
}

const EXAMPLES = {
  rooms: {
    server: 'postgres',
    entry: 'room-server.mjs',
    prepare(address: string) {
      const DATABASE_URL = `postgres://postgres@${address}/postgres`
      execFileSync('psql', ['--quiet', '--file', 'schema.sql', DATABASE_URL])
      return { DATABASE_URL }
    },
    create: (host, key) => http(host, 'POST', `/${key}/enter?player=ada`),
    write: (host, key, word) => http(host, 'POST', `/${key}/play?player=ada&word=${word}`),
    read: async (host, key) => (await http(host, 'GET', `/${key}`)).words,
  },
  documents: {
    server: 'redis',
    entry: 'document-server.mjs',
    prepare: (address: string) => ({ REDIS_URL: `redis://${address}` }),
    create: (host, key) => http(host, 'GET', `/${key}`),
    // The first document outgrows a reply.
    write: (host, key, word) =>
      http(host, 'POST', `/${key}`, typed(word, key === 'a' && /^w[1-4]$/.test(word) ? 4e5 : 0)),
    async read(host, key) {
      const { revision, updates } = await http(host, 'GET', `/${key}`)
      const words = wordsOf(updates.map((update) => Buffer.from(update, 'base64')))
      assert.equal(revision, words.length, 'an edit was applied twice')
      return words
    },
  },
} as const

const example = EXAMPLES[process.argv[2]]
assert(example, `name one of ${Object.keys(EXAMPLES).join(', ')}`)
assert.deepEqual(networkInterfaces(), {}, 'this changes the firewall, so run it with unshare -n')
execFileSync('ip', ['link', 'set', 'lo', 'up'])

const histories = new Map(KEYS.map((key) => [key, new History()]))
const processes = new Map<string, ChildProcess>()
/** The hosts to which the load balancer sends requests. */
const routed = new Set<string>()
const open = new Set<{ host: string }>()
const phases = {}
let counts = { writes: 0, reads: 0, failed: 0 }
let isDone = false

const pick = (items) => items[Math.floor(Math.random() * items.length)]

async function until(test: () => unknown): Promise<void> {
  for (const deadline = performance.now() + WAIT_MS; !(await test()); await sleep(100))
    assert(performance.now() < deadline, `no end to the wait for ${String(test)}`)
}

async function start(host: string, env: object): Promise<void> {
  const seeds = HOSTS.map((each) => `${each}:7390`).join()
  const own = { NAME: `m${host.at(-1)}`, HOST: host, ROLLCALL_SEEDS: seeds, ROLLCALL_KEY: ORDINARY_KEY }
  const stdio = ['ignore', 'ignore', 'inherit']
  processes.set(host, launch(process.execPath, [example.entry], { env: { ...process.env, ...env, ...own }, stdio }))
  await until(() => example.create(host, KEYS[0]).catch(() => false))
  routed.add(host)
}

async function client(): Promise<void> {
  while (!isDone) {
    const [call, key, own] = [{ host: pick([...routed]) }, pick(KEYS), counts]
    const isWrite = Math.random() < 0.7
    open.add(call)
    try {
      if (isWrite) await histories.get(key).write((word) => example.write(call.host, key, word))
      else await histories.get(key).read(() => example.read(call.host, key))
      own[isWrite ? 'writes' : 'reads']++
    } catch (error) {
      if (error instanceof assert.AssertionError) throw error
      console.error(`${call.host}: ${error.message.trim()}`)
      own.failed++
    }
    open.delete(call)
    await sleep(400 * Math.random())
  }
}

/** A call counts in the phase in which it began, so the fault waits for those of the phase before. */
async function phase(name: string, fault: () => Promise<unknown>): Promise<void> {
  console.error(`-- ${name}`)
  phases[name] = counts = { writes: 0, reads: 0, failed: 0 }
  const earlier = [...open]
  await until(() => !earlier.some((call) => open.has(call)))
  await fault()
}

async function run(address: string): Promise<string> {
  const env = example.prepare(address)
  await Promise.all(HOSTS.map((host) => start(host, env)))
  for (const key of KEYS) await example.create(HOSTS[0], key)
  const clients = Promise.all(Array.from({ length: CLIENTS }, client))

  await phase('steady', () => sleep(5000))
  await phase('split', async () => {
    const [one, other] = [HOSTS.slice(0, 2), HOSTS.slice(2)].map((side) => `{ ${side.join(', ')} }`)
    const drop = (from, to) => `add rule inet split incoming ip saddr ${from} ip daddr ${to} meta l4proto udp drop`
    const chain = 'add chain inet split incoming { type filter hook input priority 0; }'
    const input = ['add table inet split', chain, drop(one, other), drop(other, one), ''].join('\n')
    execFileSync('nft', ['-f', '-'], { input })
    await sleep(30_000)
    execFileSync('nft', ['delete table inet split'])
    await sleep(10_000)
  })
  await phase('freeze', async () => {
    processes.get(HOSTS[1]).kill('SIGSTOP')
    await sleep(12_000)
    processes.get(HOSTS[1]).kill('SIGCONT')
    await sleep(8000)
  })
  await phase('kill', async () => {
    routed.delete(HOSTS[2])
    await kill(processes.get(HOSTS[2]))
    await sleep(5000)
    await start(HOSTS[2], env)
    await sleep(10_000)
  })
  await phase('deployment', async () => {
    for (const host of HOSTS) {
      routed.delete(host)
      await until(() => ![...open].some((call) => call.host === host))
      processes.get(host).kill('SIGTERM')
      await once(processes.get(host), 'exit')
      await start(host, env)
      await sleep(2000)
    }
  })
  isDone = true
  await clients

  // New processes have nothing but the database.
  await Promise.all([...processes.values()].map(kill))
  await Promise.all(HOSTS.slice(0, 2).map((host) => start(host, env)))
  for (const [key, history] of histories) history.check(await example.read(HOSTS[0], key))
  return JSON.stringify(phases)
}

console.log(
  await withServer(example.server, (address) =>
    run(address).finally(() => Promise.all([...processes.values()].map(kill))),
  ),
)
process.exit()
