/**
 * Some programs are only type-checked: gateway/lost.ts is a benchmark of several minutes, key-file.ts, next.ts and
 * deploy/service.ts listen on every interface (since 0.3 the last runs simulated), and workers.ts and discover.ts need fixed
 * ports. Those in integrations/, postgres/, redis/ and tickets/ need other packages, and do not run here.
 */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { copyFileSync, cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { IS_FULL, sample } from '../full.ts'
import { output } from '../package/packed.ts'
import { distinct } from './example-sources.ts'
import { Fleet } from './fleet.ts'
import { createUpgradedProject, startExample } from './project.ts'
import { LIMIT, type Release, since, temporaryFolder, TSC, upgradesSince } from './releases.ts'

/** Of each search that passes. */
const RUNS = IS_FULL ? 10 : 3

const SINCE_0_1 = {
  'quick-start.js': /joined: true[^]*draining[^]*reason: left/,
  'metrics.js': /departed: worker-1 left[^]*rollcall_members\{/,
  'partition.js': /m0 m1 m2 m3 m4/,
}

const SINCE_0_2 = {
  'crash.js': /all is well again/,
  'flush.js': /api-2 has heard api-1, and keeps 0 entries/,
  'job.js': /worker-1 cleans up[^]*worker-3 cleans up/,
  'messages.js': /(?:api-2 answers \{ jobs: 3 \}[^]*){2}/,
  'shards.js': /cache-3 reads user:2 6/,
  'stranger.js': /m3 is still gone/,
  'versions.js': /api-3 is updated, and all write format 2/,
}

const UNTIL_0_2 = {
  'lease/property.js': /one owner at most/,
  'lease/simulate.js': /ownershipByList: seed \d+ fails[^]*ownershipByLease: \d+ seeds pass/,
}

const SINCE_0_3 = {
  ...SINCE_0_1,
  ...SINCE_0_2,
  'broadcast.js': /cache-1 has \{ entries: 3 \}[^]*job sent \{ flush: 'prices' \}/,
  'cron.js': /a late write is rejected/,
  'deploy-test.js': /while draining: 503\nexit code: 0/,
  'online.js': /\[ 'online\/ada', 'online\/bob' \]\n\[ 'online\/ada' \]/,
  'partition-property.js': /m0 removes a peer/,
  'pool.js': /(?:(?:resize|encode) done by b\n){2}/,
  'reshard.js': /orders is on (?:east-\d and west|west-\d and east)/,
  'topics.js': /ws-2 \{ room: 'lobby', text: 'hello' \}/,
  'lease/property.js': /failover/,
  'lease/simulate.js': new RegExp(`ownershipByList fails[^]*ownershipByLease passes ${RUNS} runs`),
  'ledger/simulate.js 2': /openFileAndSyncFolder passes 2 runs/,
  'orders/simulate.js 2': /keepOnce passes 2 runs/,
}

const SINCE_0_4 = {
  ...SINCE_0_3,
  'crash.js': /converged again after \d+ ms/,
  'flush.js': /api-2 got the flush from api-1, and keeps 0 entries/,
  'pool.js': /(?:(?:resize|encode|upload) done by [bc]\n){3}/,
}

const SINCE_0_5 = {
  ...SINCE_0_4,
  'history.js': /m3 port-closed/,
  'guide/backend.js': /m1 reads the price \d/,
  'guide/bounds.js': /(?:detects a failed host in \d[^]*){3}/,
  'guide/counter-test.mjs': /before: [^]*apart: [^]*healed: .*the job is on m\d\n/,
  'guide/errors.js': /hungAfterMs[^]*ROLLCALL_NO_MEMBER/,
  'guide/faults.js': /^m0 removes m2 \(failed\)\nm0 removes m3 \(left\)\n$/,
  'guide/http.js': /hello from m1\nTimeoutError/,
  'guide/keys.js': /2 members, encryption mode: require/,
  'guide/link.js': /m1 replies pong[^]*m0 lists 3 members/,
  'guide/members.js': /join worker \{ http: 8080 \}\n2 members\nleave worker left/,
  'guide/options.js': /api-1 will use port 7001\nROLLCALL_OPTIONS/,
  'guide/play.js': /ok: true[^]*m1 was detected/,
  'guide/prometheus.js': /alive: 1\nrollcall_members\{.*cluster="shop"/,
  'guide/request.js': /api sent \{ drain: true \}[^]*the reply is \{ jobs: 3 \}/,
  'guide/seeds.js': /c lists [abc], [abc], [abc]/,
  'guide/service.js': /owners of one key: 1\nduring a partition: 2/,
  'guide/thread.js': /threaded is busy/,
}

const SINCE_0_6 = { ...SINCE_0_5, 'call-history.js': /^$/, 'guide/bounds.js': /(?:detects in \d[^]*){3}/ }

const SINCE_0_7 = {
  ...SINCE_0_6,
  'guide/concurrent.js': /^3 replies after \d/,
  'guide/follow.js': /(?:join m[12]\n){2}leave m2 failed\n/,
  'guide/partition.js': /after the split:\n  m0 lists m0 m1\n[^]*after the heal:\n(?:  m\d lists m0 m1 m2 m3 m4\n){5}/,
  'guide/partition-events.js': /m0 removes m2 \(failed\)[^]*m0 adds m2/,
  'guide/partition-service.js': /before: \[ 'm\d' \]\nleaders while split: \[ 'm[01]', 'm[234]' \]/,
}

const { 'guide/backend.js': BACKEND, ...KEPT_IN_0_8 } = SINCE_0_7

const SINCE_0_8 = {
  ...KEPT_IN_0_8,
  'guide/backend.mjs': BACKEND,
  'guide/property.mjs': new RegExp(`${RUNS} runs passed`),
  'guide/server-test.mjs': /^before: 3 members\nafter: 2 members\n$/,
  'guide/settled.js': /\d joined, 0 left\norders is on [a-d]\n$/,
  'guide/typed-reply.js': /^3 jobs\n$/,
}

const SINCE_0_9 = {
  ...SINCE_0_8,
  'call-history.js': /pass 1\n/,
  'guide/key-store-test.mjs': /pass 2\n/,
  'guide/shutdown-test.mjs': /^$/,
}

const SINCE_0_10 = {
  ...SINCE_0_9,
  'guide/fast-check.js': /pass 1\n/,
  'guide/indirect.js': /^api-2 is fine\napi-1 is cut off\n$/,
  'guide/partial-partition.js': /converged: true, state: 'alive', indirect: true/,
  'guide/rollback-test.mjs': /pass 1\n/,
}

const SINCE_0_11 = {
  ...SINCE_0_10,
  'guide/call.js': /^answered by healthy\n$/,
  'guide/hello-test.mjs': /pass 1\n/,
  'guide/no-call-fails.mjs': /^$/,
}

const SINCE_0_12 = {
  ...SINCE_0_11,
  'guide/configurations.js': /^$/,
  'guide/pool-peers.js': /^price-1: 20 calls, 0 failures, healthy\nprice-2: .* set aside for Error: status 500\n$/,
  'roles/faults-test.js': /pass 2\n/,
  'tutorial/pool-test.js': /pass 1\n/,
}

const SINCE_0_13 = { ...SINCE_0_12, 'guide/server-test.mjs': /^$/, 'guide/deadline.mjs': /^$/ }

const SINCE_0_14 = { ...SINCE_0_13, 'guide/server-test.mjs': /^10 runs/ }

/** The examples that end by themselves, and what they must print. */
const PROGRAMS: Record<Release, Record<string, RegExp>> = {
  '0.1': { ...SINCE_0_1, ...UNTIL_0_2, 'keys.js': /worker-1 rotated[^]*joined: false dropped by api-1: true/ },
  '0.2': {
    ...SINCE_0_1,
    ...SINCE_0_2,
    ...UNTIL_0_2,
    'ledger/simulate.js 2': /openFileAndSyncFolder: 2 worlds pass/,
    'orders/simulate.js 2': /keepOnce: 2 worlds pass/,
  },
  '0.3': SINCE_0_3,
  '0.4': SINCE_0_4,
  '0.5': { ...SINCE_0_5, 'guide/counter-property.mjs': /passed 5 runs/ },
  '0.6': SINCE_0_6,
  '0.7': SINCE_0_7,
  '0.8': SINCE_0_8,
  '0.9': SINCE_0_9,
  '0.10': SINCE_0_10,
  '0.11': SINCE_0_11,
  '0.12': SINCE_0_12,
  '0.13': SINCE_0_13,
  '0.14': SINCE_0_14,
  '0.15': { ...SINCE_0_14, 'guide/without-clocks.mjs': /^$/ },
}

/** The programs of a release, without those that a later release runs unchanged and with the same expectation. */
function programsOf(release: Release) {
  return Object.entries(PROGRAMS[release]).filter(([line, expected]) => {
    const alike = upgradesSince(release).filter((other) => String(PROGRAMS[other][line]) === String(expected))
    return distinct(alike, line.split(' ')[0]).includes(release)
  })
}

const workspace = temporaryFolder()

function projectOf(release: Release): string {
  const project = join(workspace, release)
  if (!existsSync(project)) {
    createUpgradedProject(release, project)
    shortenSearches(release, project)
  }
  return project
}

/**
 * Further passing seeds repeat the same calls, and the lease has its own campaign in test/examples. The search for a
 * failing seed keeps its length, but since 0.3 the failure is hardly shrunk.
 */
function shortenSearches(release: Release, project: string) {
  const [examples, guide] = [join(project, 'dist/examples'), join(project, 'examples/guide')]
  const isSince = (first: Release) => since(first).includes(release)
  if (!isSince('0.3')) {
    rewrite(join(examples, 'lease/property.js'), /numRuns: \d+/, `numRuns: ${RUNS}`)
    rewrite(join(examples, 'lease/simulate.js'), /<= SEEDS/, `<= (ownership === ownershipByLease ? ${RUNS} : SEEDS)`)
    return
  }
  for (const file of ['lease/property.js', 'partition-property.js']) {
    rewrite(join(examples, file), /faults:/, `runs: ${RUNS}, faults:`)
  }
  rewrite(join(examples, 'lease/simulate.js'), /runs: SEEDS/, `runs: ownership === ownershipByLease ? ${RUNS} : SEEDS`)
  for (const example of ['lease', 'ledger', 'orders']) {
    rewrite(join(examples, example, 'simulate.js'), /runs:/, 'shrinkRuns: 3, runs:')
  }
  if (isSince('0.6')) rewrite(join(examples, 'call-history.js'), /faults:/, `runs: ${RUNS}, faults:`)
  if (isSince('0.8')) rewrite(join(guide, 'property.mjs'), /faults:/, `runs: ${RUNS}, faults:`)
  if (isSince('0.9')) {
    rewrite(join(guide, 'key-store-test.mjs'), /faults:/g, `runs: ${RUNS}, faults:`)
    rewrite(join(guide, 'shutdown-test.mjs'), /faults:/, 'runs: 2, faults:')
  }
  if (isSince('0.11')) {
    for (const file of ['hello-test.mjs', 'no-call-fails.mjs'])
      rewrite(join(guide, file), /faults:/, 'runs: 2, faults:')
    // The guide has the reader make this fix, without which the test fails.
    rewrite(join(guide, 'hello.mjs'), /run\(fetchName\)/, 'run(fetchName, { retry: true })')
  }
  if (isSince('0.12')) {
    rewrite(join(examples, 'roles/faults-test.js'), /url\), \{ signal/, '$&, runs: 2')
    // Node 20 needs the built files.
    for (const file of ['faults-test.js', 'shop.sim.js']) rewrite(join(examples, 'roles', file), /\.ts'/g, ".js'")
  }
  if (isSince('0.13')) rewrite(join(guide, 'deadline.mjs'), /faults:/, `runs: ${RUNS}, faults:`)
  if (isSince('0.15')) rewrite(join(guide, 'without-clocks.mjs'), /runs: \d+/, `runs: ${RUNS}`)
}

function rewrite(file: string, pattern: RegExp, replacement: string) {
  writeFileSync(file, readFileSync(file, 'utf8').replace(pattern, replacement))
}

function node(release: Release, ...args: string[]) {
  return output(projectOf(release), process.execPath, ...args)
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

describe.each(upgradesSince('0.1'))('The examples of %s run against this build:', LIMIT, (release) => {
  it.each(programsOf(release))('%s', async (line, expected) => {
    const folder = line.endsWith('.mjs') ? 'examples' : 'dist/examples'
    expect(await node(release, ...`${folder}/${line}`.split(' '))).toMatch(expected)
  })
})

it.each(distinct(upgradesSince('0.1'), 'service.js'))(
  'The service of %s runs against this build',
  LIMIT,
  async (release) => {
    const service = startExample(projectOf(release), 'service.js', { ...(await seeded()), NAME: 'api' })
    await service.prints('join seed')
    await service.prints(' api 127.0.0.1:')
    expect(await service.stop()).toBe(0)
  },
)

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

it.concurrent.each(distinct(upgradesSince('0.1'), 'demo/'))(
  'The demo of %s runs against this build',
  LIMIT,
  async (release) => {
    writeFileSync(join(projectOf(release), 'demo.js'), DEMO)
    expect(await node(release, 'demo.js')).toContain('all scenes passed: true')
  },
)

it('The production host of 0.1 runs against this build', LIMIT, async () => {
  const program = `
    import { serve } from './dist/examples/real-host.js'
    const start = (name, seeds) => serve({ name, seeds, host: '127.0.0.1', port: 0 }, (host) => host)
    const a = await start('a', [])
    const b = await start('b', [a.cluster.self.address])
    await a.cluster.waitFor('b')
    a.send('b', 'hello')
    console.log(...await new Promise((resolve) => b.onMessage((...letter) => resolve(letter))))
    await Promise.all([a.cluster.leave(), b.cluster.leave()])`
  expect(await node('0.1', '--input-type=module', '--eval', program)).toBe('a hello\n')
})

it.each(distinct(upgradesSince('0.4'), 'store/property.js'))(
  'The store of %s passes its property against this build',
  LIMIT,
  async (release) => {
    const program = `
    import property from './dist/examples/store/property.js'
    import { checkProperty } from 'rollcall/sim'
    console.log((await checkProperty({ ...property, runs: 3, seed: 1 })).runs)`
    expect(await node(release, '--input-type=module', '--eval', program)).toBe('3\n')
  },
)

it.each(distinct(upgradesSince('0.3'), 'metadata.js'))(
  'The metadata example of %s runs against this build',
  LIMIT,
  async (release) => {
    const { address } = await new Fleet().start('seed', 'current', { metadata: { status: 'draining' } })
    await expect(
      startExample(projectOf(release), `metadata.js api ${address}`).prints('seed is draining'),
    ).resolves.toBeUndefined()
  },
)

it.each(distinct(upgradesSince('0.5'), 'guide/production.js'))(
  'The production example of %s runs against this build',
  LIMIT,
  async (release) => {
    const key = randomBytes(32).toString('base64')
    const env = await seeded(new Fleet({ cluster: 'shop-production', keys: [key] }))
    const member = startExample(projectOf(release), 'guide/production.js', { ...env, ROLLCALL_KEY: key })
    await expect(member.prints('the cluster has size 2')).resolves.toBeUndefined()
  },
)

it.each(distinct(upgradesSince('0.5'), 'guide/singleton.js'))(
  'The singleton job of %s runs against this build',
  LIMIT,
  async (release) => {
    const { SEEDS } = await seeded()
    const voters = ['a', 'b', 'c'].map((name) =>
      startExample(projectOf(release), `guide/singleton.js ${name} 0 ${SEEDS}`),
    )
    await expect(Promise.race(voters.map((voter) => voter.prints('runs a batch')))).resolves.toBeUndefined()
  },
)

it.each(distinct(upgradesSince('0.6'), 'tutorial/'))(
  'The tutorial of %s runs against this build',
  LIMIT,
  async (release) => {
    const env = { ...(await seeded()), NAME: 'api', HTTP_PORT: await freeTcpPort() }
    await startExample(projectOf(release), 'tutorial/main.js', env).prints('api is running')
    // Since then its test uses node:test, and is among the programs.
    if (since('0.12').includes(release)) return
    const tests = join(projectOf(release), 'tutorial')
    cpSync(join(projectOf(release), 'examples/tutorial'), tests, { recursive: true })
    copyFileSync(join(tests, 'pool-test.ts'), join(tests, 'pool.test.ts'))
    expect(await node(release, 'node_modules/vitest/vitest.mjs', 'run', '--testTimeout', '60000')).toContain('1 passed')
  },
)

it.each(upgradesSince('0.2'))('The examples of %s type-check against this build', LIMIT, async (release) => {
  expect(await node(release, TSC, '--noEmit')).toBe('')
})

// No later release changed them.
it.each(sample(['0.2', '0.3'] as const))('The examples of %s pass their own tests', LIMIT, async (release) => {
  const project = projectOf(release)
  copyFileSync(join(project, 'examples/testing.ts'), join(project, 'cache.test.ts'))
  expect(await node(release, 'node_modules/vitest/vitest.mjs', 'run', '--testTimeout', '60000')).toContain('2 passed')
})

describe.each(sample(['0.2', '0.3', '0.11'] as const))('The examples of %s', LIMIT, (release) => {
  it('leave gracefully on SIGINT', async () => {
    const project = projectOf(release)
    const { SEEDS } = await seeded()
    const a = startExample(project, `member.js a 0 ${SEEDS}`)
    const b = startExample(project, `member.js b 0 ${SEEDS}`)
    await Promise.all([a.prints('join b'), b.prints('b is running')])
    await b.stop('SIGINT')
    await expect(a.prints('leave b left')).resolves.toBeUndefined()
  })

  it('elect an owner of the ledger', async () => {
    const project = projectOf(release)
    const env = await seeded()
    const hosts = ['m0', 'm1'].map((NAME) => startExample(project, 'lease/own.js', { ...env, NAME }))
    await Promise.race(hosts.map((host) => host.prints('owns the ledger')))
    expect(await Promise.all(hosts.map((host) => host.stop()))).toEqual([0, 0])
  })

  it('route a request through the gateway', async () => {
    const project = projectOf(release)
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
