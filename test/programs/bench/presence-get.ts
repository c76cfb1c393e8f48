/** `node dist/test/programs/bench/presence-get.js`: the cost of a lookup among three members in this process. */
import { Cluster } from '../../../src/index.ts'
import { ordinaryOptions, podName } from '../../ordinary.ts'

const MEMBERS = 3
const ROUNDS = 9
/** So many different keys of a large map no longer fit the processor's caches. */
const USERS = 1000

/** The median of several rounds, in microseconds of CPU time per call. */
function cost(keys, repeats, lookUp) {
  const rounds = Array.from({ length: ROUNDS }, () => {
    const before = process.cpuUsage()
    for (let repeat = 0; repeat < repeats; repeat++)
      for (const key of keys) if (lookUp(key).length !== 1) throw new Error(`${key} was not found once`)
    const { user, system } = process.cpuUsage(before)
    return (user + system) / repeats / keys.length
  })
  return Number(rounds.sort((a, b) => a - b)[ROUNDS >> 1].toFixed(2))
}

async function measure(entries) {
  const keys = Array.from({ length: entries }, (_, index) => `online/${String(index).padStart(6, '0')}`)
  const clusters = []
  while (clusters.length < MEMBERS) {
    const seeds = clusters.slice(0, 1).map(({ self }) => self.address)
    const name = podName(clusters.length)
    const cluster = new Cluster({
      name,
      ...ordinaryOptions(name),
      host: '127.0.0.1',
      port: 0,
      seeds,
      probeIntervalMs: 30_000,
    })
    for (let index = clusters.length; index < entries; index += MEMBERS) cluster.presence.set(keys[index], index)
    clusters.push(cluster)
    await cluster.start()
  }
  await Promise.all(clusters.map((cluster) => cluster.waitFor(MEMBERS).then(() => cluster.presence.synced())))
  const { presence } = clusters[0]
  const users = Array.from({ length: USERS }, (_, index) => keys[(index * 7919) % entries])
  const result = {
    entries,
    'get of 10 keys, µs': cost(users.slice(0, 10), 5000, (key) => presence.get(key)),
    'get of 1,000 keys, µs': cost(users, 50, (key) => presence.get(key)),
    'find, µs': cost(users.slice(0, 10), 1, (key) => presence.find(key)),
  }
  await Promise.all(clusters.map((cluster) => cluster.close()))
  return result
}

await measure(10_000) // warms up the JIT compiler
console.table([await measure(10_000), await measure(100_000)])
