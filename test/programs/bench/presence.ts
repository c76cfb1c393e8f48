/** `node --expose-gc dist/test/programs/bench/presence.js`: ten members with keys in this process, over loopback. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Cluster } from '../../../src/index.ts'
import { ordinaryOptions, podName } from '../../ordinary.ts'
import { warmUpInTurns } from './warm-up.ts'

const MEMBERS = 10
const CHANGES = 200

function memory() {
  if (globalThis.gc === undefined) throw new Error('Run this with node --expose-gc')
  globalThis.gc()
  globalThis.gc()
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  return heapUsed + arrayBuffers
}

/** Milliseconds from the start of `write` until the test holds on every member. */
async function timed(clusters, write, test) {
  const visible = clusters.map(
    ({ presence }) =>
      new Promise((resolve) => {
        const check = () => test(presence) && resolve(presence.off('change', check))
        presence.on('change', check)
      }),
  )
  const startedAt = performance.now()
  write()
  await Promise.all(visible)
  return performance.now() - startedAt
}

async function measure(entries) {
  const clusters = []
  while (clusters.length < MEMBERS) {
    const seeds = clusters.slice(0, 1).map(({ self }) => self.address)
    const name = podName(clusters.length)
    clusters.push(new Cluster({ name, ...ordinaryOptions(name), host: '127.0.0.1', port: 0, seeds }))
    await clusters.at(-1).start()
  }
  await Promise.all(clusters.map((cluster) => cluster.waitFor(MEMBERS)))

  const memoryBefore = memory()
  const cpuBefore = process.cpuUsage()
  const fillMs = await timed(
    clusters,
    () => {
      for (const [member, { presence }] of clusters.entries()) {
        for (let index = 0; index < entries; index++)
          presence.set(`online/ws-${member}-${index}`, { room: index, status: 'active' })
      }
    },
    (presence) => clusters.every(({ self }) => presence.of(self.name).size === entries),
  )
  const { user, system } = process.cpuUsage(cpuBefore)
  const bytes = memory() - memoryBefore

  let changes = 0
  function timeChange() {
    const change = changes++
    const { presence: own, self } = clusters[change % MEMBERS]
    return timed(
      clusters,
      () => own.set('x', change),
      (presence) => presence.of(self.name).get('x') === change,
    )
  }
  const warmUpTurn = async () => {
    let cost = 0
    for (let done = 0; done < CHANGES; done++) cost += await timeChange()
    return { calls: CHANGES, cost }
  }
  await warmUpInTurns([warmUpTurn])
  const latencies = []
  while (latencies.length < CHANGES) latencies.push(await sleep(10).then(timeChange))
  latencies.sort((a, b) => a - b)
  await Promise.all(clusters.map((cluster) => cluster.close()))
  return {
    entries,
    'fill, ms': Math.round(fillMs),
    'CPU per member, ms': Math.round((user + system) / 1000 / MEMBERS),
    'MB per member': Number((bytes / 1e6 / MEMBERS).toFixed(1)),
    'change p50, ms': Number(latencies[CHANGES / 2].toFixed(1)),
    'change p99, ms': Number(latencies[CHANGES * 0.99].toFixed(1)),
  }
}

/** Lets the previous run's sockets and entries be freed first. */
const afterPause = (entries) => sleep(200).then(() => measure(entries))

await measure(1000) // warms up the JIT compiler
console.table([await afterPause(1000), await afterPause(10_000)])
