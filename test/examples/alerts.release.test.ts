/** Needs promtool on the PATH; `.ci/run release alerts` provides it. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { Cluster, type ClusterOptions, prometheusText } from '../../src/index.ts'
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
])('%j fires %j', (series, alerts) => expectAlerts(series, alerts))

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

function deployment() {
  const sim = new Simulation({
    seed: 1,
    members: podNames(6),
    options: (name) => ({ ...ordinaryOptions(name), seeds: () => sim.running }),
    checks: false,
  })
  return sim
}

/** Runs for eight minutes, and scrapes each host at its own offset. `alerts` are all that fire at any time. */
async function expectAlertsOfRun(sim, scrapeSeconds: number, alerts: string[]) {
  const [stepSeconds, atSeconds] = [2, 480]
  const samples = new Map<string, string[]>()
  const scraped = new Map()
  for (let second = 0; second < atSeconds; second += stepSeconds) {
    await sim.run(1000 * stepSeconds)
    for (const [index, host] of sim.hosts.entries()) {
      if (second % scrapeSeconds !== (14 * index) % scrapeSeconds) continue
      const labels = { job: 'shop', instance: host }
      const text = sim.running.includes(host) ? prometheusText(sim.cluster(host).stats(), { labels }) : ''
      const lines = [...text.matchAll(/^(rollcall_(?:members|joins|leaves|observer)\S*) (\S+)$/gm)]
      for (const [, name] of scraped.get(host) ?? []) samples.get(name)[second / stepSeconds] = 'stale'
      for (const [, name, value] of lines) {
        if (!samples.has(name)) samples.set(name, [])
        samples.get(name)[second / stepSeconds] = value
      }
      scraped.set(host, lines)
    }
  }
  const series = [...samples].map(([name, values]) => [name, Array.from(values, (value) => value ?? '_').join(' ')])
  const expr = `count_over_time(${FIRING.expr}[${atSeconds}s])`
  expectAlerts(Object.fromEntries(series), alerts, { expr, atSeconds, stepSeconds })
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
