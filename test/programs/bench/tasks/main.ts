/**
 * What a join and a leave cost a host of tasks: `npm run bench -- tasks`. One host and the newcomer have processes of their
 * own, and all others share one. That one answers late, so the figures of the two include needless retransmissions.
 *
 * --hosts N     Default: 50.
 * --keys N      Default: 20,000.
 * --rounds N    Joins and leaves. Default: 5.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { ordinaryOptions, podName } from '../../../ordinary.ts'
import { MemberProcess } from '../../../processes/member-process.ts'
import { ROOT } from '../../../repository.ts'
import { median } from '../figures.ts'
import { positiveInteger } from '../program.ts'
import { printHeader, printRow } from '../topics/table.ts'

const TARGET_MS = 150
/** For the last statements of a change, and the gossip about it. */
const REST_MS = 1000
/** The shared process is slow, and its members must not suspect each other. */
const SETTINGS = { probeIntervalMs: 10_000, probeTimeoutMs: 5000 }

const { values: flags } = parseArgs({
  options: {
    hosts: { type: 'string', default: '50' },
    keys: { type: 'string', default: '20000' },
    rounds: { type: 'string', default: '5' },
  },
})
const [HOSTS, KEYS, ROUNDS] = ['hosts', 'keys', 'rounds'].map((flag) => positiveInteger(flag, flags[flag]))

/** Runs inside a process. Starts its own member and further ones, and gives `state` the functions of the benchmark. */
async function prepare({ rollcall, cluster, state }, count, others) {
  const { createTasks } = process.getBuiltinModule('node:module').createRequire(`${process.cwd()}/`)('rollcall/tasks')
  const keys = Array.from({ length: count }, (_, index) => `https://example.test/${index}`)
  const clusters = [
    cluster,
    ...others.map((options) => new rollcall.Cluster({ ...options, seeds: cluster.self.address })),
  ]
  // The shared process is overloaded by design.
  for (const each of clusters) each.on('warning', () => {})
  for (const other of clusters.slice(1)) await other.start({ required: true })
  const task = (_, { signal }) => new Promise((resolve) => signal.addEventListener('abort', resolve))
  state.host = () => clusters.forEach((each) => createTasks(each, 'poll', task).set(keys))
  state.stats = () => clusters.flatMap((each) => each.stats().tasks.poll ?? [])

  // Tasks work in immediates. Each is measured with its microtasks, in CPU time, which a busy machine does not stretch.
  const cpuMs = ({ user, system }) => (user + system) / 1000
  let [sinceMs, longestStepMs] = [0, 0]
  const { setImmediate } = globalThis
  globalThis.setImmediate = (callback, ...args) => {
    let before
    const step = setImmediate(() => {
      before = process.threadCpuUsage()
      callback(...args)
    })
    setImmediate(() => before && (longestStepMs = Math.max(longestStepMs, cpuMs(process.threadCpuUsage(before)))))
    return step
  }
  state.measure = () => {
    const figures = { cpuMs: cpuMs(process.cpuUsage()) - sinceMs, longestStepMs }
    sinceMs += figures.cpuMs
    longestStepMs = 0
    return figures
  }
}

let named = 0
function nextOptions() {
  const name = podName(named++)
  return { name, host: '127.0.0.1', port: 0, ...ordinaryOptions(name), ...SETTINGS }
}

async function start(seeds, others = 0) {
  const options = nextOptions()
  const member = new MemberProcess(options.name, ROOT, { ...options, seeds })
  await member.start()
  await member.run(prepare, KEYS, Array.from({ length: others }, nextOptions))
  return member
}

const measure = (member) => member.run(({ state }) => state.measure())
const host = (member) => member.run(({ state }) => state.host())

/** Polls only the shared process, since `stats()` takes CPU time too. The others must have their shares. */
async function settled(crowd, hosts) {
  for (let before; ; await sleep(REST_MS)) {
    const stats = await crowd.run(({ state }) => state.stats())
    const running = stats.reduce((sum, each) => sum + each.running, 0)
    const elsewhere = ((hosts - stats.length) * KEYS) / hosts
    const isShare = Math.abs(KEYS - running - elsewhere) < (0.4 * KEYS) / hosts
    if (running === before && isShare && stats.every(({ waiting }) => waiting === 0)) return
    before = running
  }
}

const crowd = await start([], HOSTS - 3)
const resident = await start([crowd.address])
await Promise.all([host(crowd), host(resident)])
await settled(crowd, HOSTS - 1)

const rows = new Map()
async function record(title, member, hosts = 1) {
  const { cpuMs, longestStepMs } = await measure(member)
  rows.getOrInsert(title, []).push({ cpuMs: cpuMs / hosts, longestStepMs })
}

for (let round = 0; round < ROUNDS; round++) {
  await Promise.all([measure(resident), measure(crowd)])
  const visitor = await start([crowd.address])
  await measure(visitor)
  await host(visitor)
  await settled(crowd, HOSTS)
  await record('A join, for each host in the shared process', crowd, HOSTS - 2)
  await record('A join, for the host with its own', resident)
  await record("The newcomer's first set()", visitor)
  await visitor.run(({ cluster }) => cluster.leave())
  await record('Its whole leave', visitor)
  await settled(crowd, HOSTS - 1)
  await record('A leave, for each host in the shared process', crowd, HOSTS - 2)
  await record('A leave, for the host with its own', resident)
  await visitor.kill()
}
await Promise.all([crowd.kill(), resident.kill()])

console.log(`${HOSTS} hosts and ${KEYS} keys, in ms of one host's CPU time. The target is ${TARGET_MS}.\n`)
printHeader('Change', 'Median', 'Most', 'Longest block')
for (const [title, rounds] of rows) {
  const costs = rounds.map(({ cpuMs }) => cpuMs)
  printRow(title, median(costs), Math.max(...costs), Math.max(...rounds.map(({ longestStepMs }) => longestStepMs)))
}
