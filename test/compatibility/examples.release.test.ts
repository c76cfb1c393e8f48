/**
 * The examples of the last release run against this build, after the upgrade steps of `breaks.ts`.
 *
 * Some are only type-checked: gateway/lost.ts is a benchmark of several minutes, key-file.ts, next.ts and
 * guide/events.ts listen on every interface, and workers.ts and discover.ts need fixed ports. deploy/service.ts runs
 * simulated. guide/uptime.mjs and those in integrations/, objects/, postgres/, redis/, tickets/ and typed/ need other
 * packages, and do not run here.
 */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { copyFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { IS_FULL } from '../full.ts'
import { output } from '../package/packed.ts'
import { rewrite } from './breaks.ts'
import { Fleet } from './fleet.ts'
import { createUpgradedProject, startExample } from './project.ts'
import { LAST_RELEASE, LIMIT, temporaryFolder, TSC } from './releases.ts'

/** Of each search that passes. */
const RUNS = IS_FULL ? 10 : 3

/** The examples that end by themselves, and what they must print. */
const PROGRAMS = {
  'broadcast.js': /cache-1 has \{ entries: 3 \}[^]*job sent \{ flush: 'prices' \}/,
  'call-history.js': /pass 1\n/,
  'crash.js': /converged again after \d+ ms/,
  'cron.js': /a late write is rejected/,
  'deploy-test.js': /while draining: 503\nexit code: 0/,
  'flush.js': /api-2 got the flush from api-1, and keeps 0 entries/,
  'history.js': /m3 port-closed/,
  'job.js': /worker-1 cleans up[^]*worker-3 cleans up/,
  'messages.js': /(?:api-2 answers \{ jobs: 3 \}[^]*){2}/,
  'metrics.js': /departed: worker-1 left[^]*rollcall_members\{/,
  'online.js': /\[ 'online\/ada', 'online\/bob' \]\n\[ 'online\/ada' \]/,
  'partition-property.js': /m0 removes a peer/,
  'partition.js': /m0 m1 m2 m3 m4/,
  'pool.js': /(?:(?:resize|encode|upload) done by [bc]\n){3}/,
  'quick-start.js': /joined: true[^]*draining[^]*reason: left/,
  'reshard.js': /orders is on (?:east-\d and west|west-\d and east)/,
  'shards.js': /cache-3 reads user:2 6/,
  'stranger.js': /m3 is still gone/,
  'topics.js': /ws-2 \{ room: 'lobby', text: 'hello' \}/,
  'versions.js': /api-3 is updated, and all write format 2/,
  'guide/backend.mjs': /m1 reads the price \d/,
  'guide/bounds.js': /(?:detects in \d[^]*){3}/,
  'guide/call.js': /^answered by healthy\n$/,
  'guide/change.mjs': /watching \[\][^]*watching \[ 'a.example', 'b.example' \]/,
  'guide/concurrent.js': /^3 replies after \d/,
  'guide/configurations.js': /^$/,
  'guide/counter-test.mjs': /before: [^]*apart: [^]*healed: .*the job is on m\d\n/,
  'guide/deadline.mjs': /^$/,
  'guide/durable.js': /after the power loss: saved/,
  'guide/errors.js': /hungAfterMs[^]*ROLLCALL_NO_MEMBER/,
  'guide/fast-check.js': /pass 1\n/,
  'guide/fault-calls.js': /3 of 3 hosts run\nm0 reaches m1: false/,
  'guide/faults.js': /^m0 removes m2 \(failed\)\nm0 removes m3 \(left\)\n$/,
  'guide/features.js': /1 entry, 2 copies, 1 candidate\nowner: \w+ oldest: worker/,
  'guide/follow.js': /(?:join m[12]\n){2}leave m2 failed\n/,
  'guide/handlers.mjs': /m1 has followed the split and the heal/,
  'guide/hello-test.mjs': /pass 1\n/,
  'guide/http.js': /hello from m1\nTimeoutError/,
  'guide/indirect.js': /^api-2 is fine\napi-1 is cut off\n$/,
  'guide/keys.js': /2 members, encryption mode: require/,
  'guide/link.js': /m1 replies pong[^]*m0 lists 3 members/,
  'guide/members.js': /join worker \{ http: 8080 \}\n2 members\nleave worker left/,
  'guide/no-call-fails.mjs': /^$/,
  'guide/objects.js': /bob has seat 2\neve is refused: the room is full\n\[ 'ada', 'bob' \]/,
  'guide/options.js': /api-1 will use port 7001\nROLLCALL_OPTIONS/,
  'guide/partial-partition.js': /converged: true, state: 'alive', indirect: true/,
  'guide/partition-events.js': /m0 removes m2 \(failed\)[^]*m0 adds m2/,
  'guide/partition-service.js': /before: \[ 'm\d' \]\nleaders while split: \[ 'm[01]', 'm[234]' \]/,
  'guide/partition.js': /after the split:\n  m0 lists m0 m1\n[^]*after the heal:\n(?:  m\d lists m0 m1 m2 m3 m4\n){5}/,
  'guide/peers.js': /^1 connection\n$/,
  'guide/play.js': /ok: true[^]*m1 was detected/,
  'guide/pool-peers.js': /^price-1: 20 calls, 0 failures, healthy\nprice-2: .* set aside for Error: status 500\n$/,
  'guide/prometheus.js': /alive: 1\nrollcall_members\{.*cluster="shop"/,
  'guide/property.mjs': new RegExp(`${RUNS} runs passed`),
  'guide/refresh.js': /the settings are new/,
  'guide/request.js': /api asks about emails\nthe reply is \{ jobs: 3 \}/,
  'guide/requests.js': /a slow call fails with ROLLCALL_TIMEOUT/,
  'guide/rollback-test.mjs': /pass 1\n/,
  'guide/rotation.js': /1 key, encryption mode: require/,
  'guide/seeds.js': /c lists [abc], [abc], [abc]/,
  'guide/server-test.mjs': /^10 runs/,
  'guide/service.js': /owners of one key: 1\nduring a partition: 2/,
  'guide/settled.js': /\d joined, 0 left\norders is on [a-d]\n$/,
  'guide/sharded-store-test.mjs': /pass 2\n/,
  'guide/shutdown-test.mjs': /^$/,
  'guide/subscriptions.js': /saved order-1\n0 entries after a crash of a peer/,
  'guide/thread.js': /threaded is busy/,
  'guide/typed-method.js': /^1 left\nthrew SOLD_OUT too few seats are left\n.* count must be a positive integer\n$/,
  'guide/without-clocks.mjs': /^$/,
  'lease/property.js': /failover/,
  'lease/simulate.js': new RegExp(`ownershipByList fails[^]*ownershipByLease passes ${RUNS} runs`),
  'ledger/simulate.js 2': /openFileAndSyncFolder passes 2 runs/,
  'orders/simulate.js 2': /keepOnce passes 2 runs/,
  'roles/faults-test.js': /pass 2\n/,
  'tutorial/pool-test.js': /pass 1\n/,
}

const project = temporaryFolder()

beforeAll(() => {
  createUpgradedProject(project)
  shortenSearches()
  // The guide has the reader make this fix, without which the test fails.
  rewrite(join(project, 'examples/guide/hello.mjs'), 'run(fetchName)', 'run(fetchName, { retry: true })')
  // These name their siblings' sources, which are not beside the compiled files.
  for (const file of ['faults-test.js', 'shop.sim.js'])
    rewrite(join(project, 'dist/examples/roles', file), /\.ts'/g, ".js'")
})

/**
 * Further passing seeds repeat the same calls, and the lease has its own campaign in test/examples. The search for a
 * failing seed keeps its length, but the failure is hardly shrunk.
 */
function shortenSearches() {
  const [examples, guide] = [join(project, 'dist/examples'), join(project, 'examples/guide')]
  for (const file of ['lease/property.js', 'partition-property.js', 'call-history.js'])
    rewrite(join(examples, file), 'faults:', `runs: ${RUNS}, faults:`)
  rewrite(join(examples, 'lease/simulate.js'), 'runs: SEEDS', `runs: ownership === ownershipByLease ? ${RUNS} : SEEDS`)
  for (const example of ['lease', 'ledger', 'orders'])
    rewrite(join(examples, example, 'simulate.js'), 'runs:', 'shrinkRuns: 3, runs:')
  rewrite(join(examples, 'roles/faults-test.js'), 'url), { signal', '$&, runs: 2')
  for (const file of ['property.mjs', 'sharded-store-test.mjs', 'deadline.mjs'])
    rewrite(join(guide, file), /faults:/g, `runs: ${RUNS}, faults:`)
  for (const file of ['shutdown-test.mjs', 'hello-test.mjs', 'no-call-fails.mjs'])
    rewrite(join(guide, file), 'faults:', 'runs: 2, faults:')
  rewrite(join(guide, 'without-clocks.mjs'), /runs: \d+/, `runs: ${RUNS}`)
}

function node(...args: string[]) {
  return output(project, process.execPath, ...args)
}

async function freeTcpPort() {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  await once(server.close(), 'close')
  return String(port)
}

/** The environment with which an example joins a new cluster. */
async function seeded(fleet = new Fleet()) {
  const seed = await fleet.start('seed', 'current')
  return { HOST: '127.0.0.1', PORT: '0', UDP_PORT: '0', SEEDS: seed.address, ROLLCALL_SEEDS: seed.address }
}

/**
 * Runs the demo's self-checking scenes without the two parts that fail on a busy machine: the overall deadline in demo.js,
 * and the scene "restart", in which Node must start faster than a crash is detected.
 */
const DEMO = `
  import { SCENES } from './dist/examples/demo/scenes.js'
  import { Screen } from './dist/examples/demo/screen.js'
  import { SCENE_NAMES } from './dist/examples/demo/settings.js'
  import { Show } from './dist/examples/demo/show.js'
  SCENES.splice(SCENES.findIndex(({ name }) => name === 'restart'), 1)
  const limitsMs = Object.fromEntries(SCENE_NAMES.map((name) => [name, 60_000]))
  const show = new Show(new Screen(process.stdout, process.env), { limitsMs })
  console.log('all scenes passed:', await show.play().finally(() => show.end()))`

describe(`Against this build, the examples of ${LAST_RELEASE}`, LIMIT, () => {
  it('type-check', async () => {
    expect(await node(TSC, '--noEmit')).toBe('')
  })

  it.each(Object.entries(PROGRAMS))('run: %s', async (line, expected) => {
    const folder = line.endsWith('.mjs') ? 'examples' : 'dist/examples'
    expect(await node(...`${folder}/${line}`.split(' '))).toMatch(expected)
  })

  it('play the demo', async () => {
    writeFileSync(join(project, 'demo.js'), DEMO)
    expect(await node('demo.js')).toContain('all scenes passed: true')
  })

  it.each(['testing.ts', 'guide/first-tests.ts', 'guide/partition-vitest.ts'])('pass the tests of %s', async (file) => {
    copyFileSync(join(project, 'examples', file), join(project, 'cache.test.ts'))
    expect(await node('node_modules/vitest/vitest.mjs', 'run', '--testTimeout', '60000')).toContain('2 passed')
  })

  it('pass the property of the store', async () => {
    const program = `
      import property from './dist/examples/store/property.js'
      import { checkProperty } from 'rollcall/sim'
      console.log((await checkProperty({ ...property, runs: 3, seed: 1 })).runs)`
    expect(await node('--input-type=module', '--eval', program)).toBe('3\n')
  })

  it('run a service', async () => {
    const service = startExample(project, 'service.js', { ...(await seeded()), NAME: 'api' })
    await service.prints('join seed')
    await service.prints(' api 127.0.0.1:')
    expect(await service.stop()).toBe('SIGTERM')
  })

  it('read metadata', async () => {
    const { address } = await new Fleet().start('seed', 'current', { metadata: { status: 'draining' } })
    const member = startExample(project, `metadata.js api ${address}`)
    await expect(member.prints('seed is draining')).resolves.toBeUndefined()
  })

  it('join with the options for production', async () => {
    const key = randomBytes(32).toString('base64')
    const env = await seeded(new Fleet({ cluster: 'shop-production', keys: [key] }))
    const member = startExample(project, 'guide/production.js', { ...env, ROLLCALL_KEY: key })
    await expect(member.prints('the cluster has size 2')).resolves.toBeUndefined()
  })

  it('run a singleton job', async () => {
    const { SEEDS } = await seeded()
    const voters = ['a', 'b', 'c'].map((name) => startExample(project, `guide/singleton.js ${name} 0 ${SEEDS}`))
    await expect(Promise.race(voters.map((voter) => voter.prints('runs a batch')))).resolves.toBeUndefined()
  })

  it('stop a job that publishes', async () => {
    const { SEEDS } = await seeded()
    const voters = ['a', 'b', 'c'].map((name) =>
      startExample(project, `../../examples/guide/publishing-job.mjs ${name} 0 ${SEEDS}`),
    )
    await Promise.race(voters.map((voter) => voter.prints('finished')))
    expect(await Promise.all(voters.map((voter) => voter.stop()))).toEqual(['SIGTERM', 'SIGTERM', 'SIGTERM'])
  })

  it('run the tutorial', async () => {
    const env = { ...(await seeded()), NAME: 'api', HTTP_PORT: await freeTcpPort() }
    await expect(startExample(project, 'tutorial/main.js', env).prints('api is running')).resolves.toBeUndefined()
  })

  it('leave gracefully on SIGINT', async () => {
    const { SEEDS } = await seeded()
    const a = startExample(project, `member.js a 0 ${SEEDS}`)
    const b = startExample(project, `member.js b 0 ${SEEDS}`)
    await Promise.all([a.prints('join b'), b.prints('b is running')])
    await b.stop('SIGINT')
    await expect(a.prints('leave b left')).resolves.toBeUndefined()
  })

  it('elect an owner of the ledger', async () => {
    const env = await seeded()
    const hosts = ['m0', 'm1'].map((NAME) => startExample(project, 'lease/own.js', { ...env, NAME }))
    await Promise.race(hosts.map((host) => host.prints('owns the ledger')))
    expect(await Promise.all(hosts.map((host) => host.stop()))).toEqual(['SIGTERM', 'SIGTERM'])
  })

  it('route a request through the gateway', async () => {
    const fleet = new Fleet()
    const env = await seeded(fleet)
    const port = await freeTcpPort()
    startExample(project, 'gateway/gateway.js', { ...env, HTTP_PORT: port })
    startExample(project, 'gateway/service.js', { ...env, NAME: 'api', HTTP_PORT: await freeTcpPort() })
    // Both listen for HTTP before they join, but the gateway may learn of the service later than the seed does.
    await fleet.runAll(({ cluster }) => cluster.waitFor(3))
    let answer
    do answer = await (await fetch(`http://127.0.0.1:${port}/tea`)).text()
    while (answer === 'no service has answered\n')
    expect(answer).toBe('api answers /tea\n')
  })
})
