/** Needs promtool on the PATH; `.ci/run release alerts` provides it. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { Cluster, type ClusterOptions, prometheusText } from '../../src/index.ts'
import { createObjects } from '../../src/features/objects/index.ts'
import { createTasks } from '../../src/features/tasks/index.ts'
import { ordinaryOptions, podName, podNames } from '../ordinary.ts'
import { freePort } from '../readme/programs.ts'
import { ROOT } from '../repository.ts'

function promtool(args: string[], input = '') {
  const { status, stdout, stderr, error } = spawnSync('promtool', args, { input, encoding: 'utf8' })
  expect(status, error?.message ?? stdout + stderr).toBe(0)
}

const FIRING = { expr: 'ALERTS{alertstate="firing"}', atSeconds: 900, stepSeconds: 60 }

function expectAlerts(series: Record<string, string>, alerts: string[], { expr, atSeconds, stepSeconds } = FIRING) {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-alerts-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const test = {
    interval: `${stepSeconds}s`,
    input_series: Object.entries(series).map(([name, values]) => ({ series: name, values })),
    promql_expr_test: [
      {
        expr: `group by (alertname) (${expr})`,
        eval_time: `${atSeconds}s`,
        exp_samples: alerts.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
      },
    ],
  }
  const file = join(folder, 'test.yml')
  writeFileSync(
    file,
    JSON.stringify({ rule_files: [join(ROOT, 'examples/alerts.yml')], evaluation_interval: '30s', tests: [test] }),
  )
  promtool(['test', 'rules', file])
}

async function start(options: Partial<ClusterOptions<unknown>> = {}) {
  const member = new Cluster({ host: '127.0.0.1', port: 0, ...options })
  onTestFinished(() => member.close())
  await member.start()
  return member
}

async function group(size: number) {
  const first = await start()
  const members = [first]
  while (members.length < size) members.push(await start({ seeds: [first.self.address] }))
  await expect
    .poll(() => members.every((member) => member.joined && member.size === size), { timeout: 30_000 })
    .toBe(true)
  return members
}

function page(members: Cluster[], cluster = 'orders') {
  const sources = members.map((member, index) => ({ stats: member.stats(), labels: { instance: `i${index}` } }))
  return prometheusText(sources, { labels: { job: 'shop', cluster } })
}

function steady(text: string): Record<string, string> {
  return Object.fromEntries(
    [...text.matchAll(/^(rollcall_\S+) (\S+)$/gm)].map((match) => [match[1]!, `${match[2]}+0x15`]),
  )
}

it('promtool accepts a page with several clusters', async () => {
  promtool(['check', 'metrics'], page(await group(2)))
})

it.each([
  [[1], []],
  [[3], []],
  [[2, 2], ['ClusterSplit']],
  [[1, 1, 1], ['ClusterSplit']],
  [
    [2, 1],
    ['ClusterSplit', 'ListsDiffer'],
  ],
])('groups of %j that never met fire %j', async (sizes, alerts) => {
  expectAlerts(steady(page((await Promise.all(sizes.map(group))).flat())), alerts)
})

it('an observer and a second cluster in the job fire nothing', async () => {
  const member = await start()
  const observer = await start({ observe: true, seeds: [member.self.address] })
  await observer.waitFor(member.self.name)
  expectAlerts({ ...steady(page([member, observer])), ...steady(page(await group(2), 'mail')) }, [])
})

it('a hidden peer fires only PeersHidden', async () => {
  const [first] = await group(2)
  const picky = await start({ seeds: [first.self.address], admit: ({ name }) => name !== first.self.name })
  await first.waitFor(3)
  expectAlerts(steady(page([first, picky])), ['PeersHidden'])
})

it('a member with a wrong seed fires NotJoined', async () => {
  expectAlerts(steady(page([await start({ seeds: [`127.0.0.1:${await freePort()}`] })])), ['NotJoined'])
})

it.each<[Record<string, string>, string[]]>([
  [{ rollcall_joined: '_x14 0 0' }, []],
  [{ rollcall_members_failed_lately: '1+0x15' }, ['MemberFailed']],
  [{ 'rollcall_leaves_total{reason="failed"}': '0+1x15', rollcall_joins_total: '0+1x15' }, ['MembersCrashAndReturn']],
  [{ 'rollcall_leaves_total{reason="left"}': '0+1x15', rollcall_joins_total: '0+1x15' }, []],
  [{ rollcall_members_indirect: '2+0x15' }, ['PartialPartition']],
  [{ rollcall_members_indirect: '0+0x13 2 2' }, []],
  [{ rollcall_members_indirect: '2+0x14 0' }, []],
  [{ rollcall_members_indirect: '0+0x15', rollcall_stream_relayed_peers: '1+0x15' }, ['LinkBroken']],
  [{ rollcall_loop_late_total: '0+3x15' }, ['ProcessStalls']],
  [{ 'rollcall_dropped_packets_total{reason="seal"}': '0+2x15' }, ['ForeignPacketsOrWrongKeys']],
  [{ 'rollcall_object_failed_saves_total{kind="room"}': '0+1x15' }, ['ObjectQueriesFail']],
  [{ 'rollcall_object_refused_saves_total{kind="room"}': '0+9x15' }, []],
])('%j fires %j', (series, alerts) => expectAlerts(series, alerts))

it.each([
  ['one key of 2,000 that keeps failing', '1999x15', '1x15', '0+2x15', true],
  ['the same with a connect that takes 10 s', '1999x15', '1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1', '0+2x15', true],
  ['the only task, which fails every two minutes', '1x15', '0x15', '0 0 1 1 2 2 3 3 4 4 5 5 6 6 7 7', true],
  ['lent keys, and their trials', '0x15', '10x15', '40x5 41x5 42x3', true],
  ['a restart every 90 s among 2,000', '2000x15', '0x6 1 0x7', '0 1 1 2 3 3 4 5 5 6 7 7 8 9 9 10', false],
  ['three restarts a second among 2,000', '1998x15', '2x15', '0+180x15', false],
  ['an outage of a minute', '9x8 0 9x5', '0x8 9 0x5', '0x8 36 45x5', false],
])('tasks with %s', (_title, running, waiting, restarts, fires) => {
  const series = {
    'rollcall_tasks_running{tasks="poll"}': running,
    'rollcall_tasks_waiting{tasks="poll"}': waiting,
    'rollcall_task_restarts_total{tasks="poll"}': restarts,
  }
  expectAlerts(series, fires ? ['TasksDoNotRun'] : [])
})

it.each([
  [2, []],
  [3, ['TasksDoNotRun']],
])('two hosts of tasks with minHosts %i fire %j', async (minHosts, alerts) => {
  await using sim = new Simulation({ seed: 1, members: 2, warm: true })
  await sim.run(100)
  for (const name of sim.hosts) createTasks(sim.cluster(name), 'poll', () => () => {}, { minHosts }).set(['a', 'b'])
  await sim.run(1000)
  expectAlerts(steady(page(sim.hosts.map((name) => sim.cluster(name)))), alerts)
})

it.each([
  ['a broken link', 'PartialPartition', (sim) => sim.cut(['m0'], ['m1'])],
  ['a small MTU', 'PeerUnreachable', (sim) => sim.network({ mtu: 1000 })],
])('%s fires %s', async (_title, alert, fault) => {
  await using sim = new Simulation({ seed: 1, members: 3, warm: true })
  await sim.run(100)
  fault(sim)
  sim.cluster('m0').send('m1', 'x'.repeat(2000))
  await sim.run(17_300)
  expectAlerts(steady(page(sim.hosts.map((name) => sim.cluster(name)))), [alert])
})

it.each([
  [['m0', 'm1', 'm2'], []],
  [['m0', 'gone-1', 'gone-2'], ['LeaseVacant']],
])('a lease with the voters %j fires %j', async (voters, alerts) => {
  await using sim = new Simulation({ seed: 1, members: 3, warm: true })
  await sim.run(100)
  for (const name of sim.hosts) sim.cluster(name).lease('job', { voters })
  await sim.run(6000)
  expectAlerts(steady(page(sim.hosts.map((name) => sim.cluster(name)))), alerts)
})

it('a held lease fires nothing if only voters that do not compete are scraped', async () => {
  await using sim = new Simulation({ seed: 1, members: 4, warm: true })
  await sim.run(100)
  const voters = ['m0', 'm1', 'm2']
  for (const name of sim.hosts) sim.cluster(name).lease('job', { voters, candidate: name === 'm3' })
  await sim.run(20_000)
  const series = steady(page(voters.map((name) => sim.cluster(name))))
  expectAlerts(series, [], { ...FIRING, expr: 'ALERTS{alertstate="firing",alertname="LeaseVacant"}' })
})

function deployment() {
  const sim = new Simulation({
    seed: 1,
    members: podNames(6),
    options: (name) => ({ ...ordinaryOptions(name), seeds: () => sim.running }),
    checks: false,
  })
  return sim
}

const STEP_SECONDS = 2

/** Runs the simulation, and scrapes each host at its own offset. */
async function seriesOfRun(sim, scrapeSeconds: number, atSeconds: number) {
  const samples = new Map<string, string[]>()
  const scraped = new Map()
  for (let second = 0; second < atSeconds; second += STEP_SECONDS) {
    await sim.run(1000 * STEP_SECONDS)
    for (const [index, host] of sim.hosts.entries()) {
      if (second % scrapeSeconds !== (14 * index) % scrapeSeconds) continue
      const labels = { job: 'shop', instance: host }
      const text = sim.running.includes(host) ? prometheusText(sim.cluster(host).stats(), { labels }) : ''
      const lines = [...text.matchAll(/^(rollcall_(?:calls|members|joins|leaves|object|observer|pool)\S*) (\S+)$/gm)]
      for (const [, name] of scraped.get(host) ?? []) samples.get(name)[second / STEP_SECONDS] = 'stale'
      for (const [, name, value] of lines) {
        if (!samples.has(name)) samples.set(name, [])
        samples.get(name)[second / STEP_SECONDS] = value
      }
      scraped.set(host, lines)
    }
  }
  const series = [...samples].map(([name, values]) => [name, Array.from(values, (value) => value ?? '_').join(' ')])
  return Object.fromEntries(series)
}

/** `alerts` are all that fire at any time of the run. */
async function expectAlertsOfRun(sim, scrapeSeconds: number, alerts: string[], atSeconds = 480) {
  const expr = `count_over_time(${FIRING.expr}[${atSeconds}s])`
  expectAlerts(await seriesOfRun(sim, scrapeSeconds, atSeconds), alerts, { expr, atSeconds, stepSeconds: STEP_SECONDS })
}

it.each([30, 60])('a healthy rollout that is scraped every %i s fires nothing', async (scrapeSeconds) => {
  await using sim = deployment()
  for (let index = 0; index < 6; index++) {
    sim.at(40_000 + 29_000 * index, () => sim.add(podName(6 + index)))
    sim.at(57_000 + 29_000 * index, () => sim.leave(podName(index)))
  }
  await expectAlertsOfRun(sim, scrapeSeconds, [])
})

it('a split fires ClusterSplit while an autoscaler replaces a pod each minute', async () => {
  await using sim = deployment()
  sim.partition(podNames(2))
  for (let index = 0; index < 8; index++) {
    sim.at(10_000 + 60_000 * index, () => sim.add(podName(6 + index)))
    sim.at(17_000 + 60_000 * index, () => sim.leave(podName(2 + index)))
  }
  await expectAlertsOfRun(sim, 30, ['ClusterSplit'])
})

it.each([30, 120, 180])('a split that is scraped every %i s fires both alerts', async (scrapeSeconds) => {
  await using sim = deployment()
  sim.partition(podNames(2))
  await expectAlertsOfRun(sim, scrapeSeconds, ['ClusterSplit', 'ListsDiffer'])
})

it.each([
  ['fires while one of four members times out, and resolves', 411_000, ['CallsFail']],
  ['stays silent if that lasts ten seconds', 10_000, []],
])('CallsFail %s', async (_, forMs, alerts) => {
  const hosts = podNames(4)
  await using sim = new Simulation({ seed: 1, members: hosts, warm: true, options: ordinaryOptions, checks: false })
  await sim.run(100)
  for (const host of hosts)
    sim
      .cluster(host)
      .method('take')
      .handle(() => 1)
  const take = sim.cluster(hosts[0]).method('take')
  for (let second = 1; second < 900; second++)
    sim.at(1000 * second, () => void take.call(hosts[second % 4], 1, { timeoutMs: 1000 }).catch(() => {}))
  sim.at(71_000, () => sim.slowService(hosts[1], forMs, 3000))
  await expectTimeline(sim, { 60: [], 240: [], 540: alerts, 840: [] })
})

it.each([
  ['fires while the database is down, and resolves', 411_000, ['ObjectQueriesFail']],
  ['stays silent if that lasts ten seconds', 10_000, []],
])('ObjectQueriesFail %s', async (_, forMs, alerts) => {
  await using sim = new Simulation({ seed: 1, members: 1, warm: true, checks: false })
  await sim.run(100)
  let stored
  const query =
    (run) =>
    async (...args) => {
      if (sim.now > 71_000 && sim.now < 71_000 + forMs) throw new Error('the database is down')
      return run(...args)
    }
  const rooms = createObjects(
    sim.cluster('m0').on('warning', () => {}),
    'room',
    {
      load: query(() => ({ state: {}, version: stored })),
      save: query((_key, _room, { expected, version }) => expected === stored && Boolean((stored = version))),
      version: query(() => stored),
    },
  )
  const touch = rooms.write('touch', () => {})
  for (let second = 1; second < 900; second += 5) sim.at(1000 * second, () => void touch('lobby').catch(() => {}))
  await expectTimeline(sim, { 60: [], 180: [], 330: alerts, 870: [] })
})

/** A front end whose pool calls three workers twice a second, while `isBusy` holds. */
async function frontEnd({ fails = (_worker, _second) => false, isBusy = (_second) => true }) {
  const sim = new Simulation({
    seed: 1,
    members: ['front', ...podNames(3)],
    warm: true,
    options: (name) => ({ ...ordinaryOptions(name), seeds: () => sim.running }),
    checks: false,
  })
  await sim.run(100)
  const pool = sim.cluster('front').pool({ name: 'price', endpoint: ({ name }) => name })
  const call = (worker) => {
    if (!sim.running.includes(worker) || fails(worker, sim.now / 1000)) throw new Error('status 500')
  }
  for (let atMs = 500; atMs < 900_000; atMs += 500)
    if (isBusy(atMs / 1000)) sim.at(atMs, () => void pool.run(call, { retry: true }).catch(() => {}))
  return sim
}

/** `expected` has the alerts that fire at each second. */
async function expectTimeline(sim, expected: Record<number, string[]>) {
  const series = await seriesOfRun(sim, 30, 900)
  for (const [atSeconds, alerts] of Object.entries(expected))
    expectAlerts(series, alerts, { expr: FIRING.expr, atSeconds: Number(atSeconds), stepSeconds: STEP_SECONDS })
}

it('PoolRejectsCalls fires while all workers are down, and resolves', async () => {
  await using sim = await frontEnd({})
  for (const [index, worker] of podNames(3).entries()) {
    sim.at(71_000, () => sim.leave(worker))
    sim.at(433_000, () => sim.add(podName(3 + index)))
  }
  const both = ['PoolEmpty', 'PoolRejectsCalls']
  await expectTimeline(sim, { 60: [], 270: both, 420: both, 780: [] })
})

it.each([
  ['fires although readiness has stopped the calls, and resolves', 733_000, ['PoolEmpty']],
  ['stays silent while all workers are recreated', 161_000, []],
])('PoolEmpty %s', async (_, backAtMs, alerts) => {
  await using sim = await frontEnd({ isBusy: (second) => second < 71 })
  for (const [index, worker] of podNames(3).entries()) {
    sim.at(71_000, () => sim.leave(worker))
    sim.at(backAtMs, () => sim.add(podName(3 + index)))
  }
  await expectTimeline(sim, { 150: [], 240: alerts, 720: alerts, 840: [] })
})

it('PoolAvoidsPeer fires while one worker fails, although no call is rejected, and resolves', async () => {
  await using sim = await frontEnd({ fails: (worker, second) => worker === podName(0) && second > 191 && second < 611 })
  await expectTimeline(sim, { 300: [], 600: ['PoolAvoidsPeer'], 870: [] })
})

it('a peer that is set aside just before its pool falls idle fires nothing', async () => {
  await using sim = await frontEnd({
    fails: (worker, second) => worker === podName(0) && second > 301,
    isBusy: (second) => second < 311,
  })
  await expectAlertsOfRun(sim, 30, [], 900)
  expect(sim.cluster('front').stats().poolsByName.price.setAside).toBe(1)
})

it.each([30, 60])('a rollout of workers that is scraped every %i s fires nothing', async (scrapeSeconds) => {
  // Each new worker fails its calls for the first seconds.
  const startOf = (index) => 40 + 61 * index
  await using sim = await frontEnd({
    fails: (worker, second) => [0, 1, 2].some((index) => worker === podName(3 + index) && second < startOf(index) + 11),
  })
  for (let index = 0; index < 3; index++) {
    sim.at(1000 * startOf(index), () => sim.add(podName(3 + index)))
    sim.at(1000 * startOf(index) + 27_000, () => sim.leave(podName(index)))
  }
  await expectAlertsOfRun(sim, scrapeSeconds, [])
  expect(sim.cluster('front').stats().poolsByName.price.failures).toBeGreaterThan(8)
})
