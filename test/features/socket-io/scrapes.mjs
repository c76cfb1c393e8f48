/** Runs a metrics recipe. Prints what its library and prometheusText expose at each stage of a member's life cycle. */
import { randomBytes } from 'node:crypto'
import { Cluster, prometheusText } from 'rollcall'
import { createObjects } from 'rollcall/objects'
import { createTasks } from 'rollcall/tasks'

const SCRAPERS = {
  async 'prom-client'() {
    const { register } = await import('prom-client')
    return () => register.metrics()
  },
  async opentelemetry() {
    const { metrics } = await import('@opentelemetry/api')
    const { MeterProvider } = await import('@opentelemetry/sdk-metrics')
    const { PrometheusExporter } = await import('@opentelemetry/exporter-prometheus')
    const exporter = new PrometheusExporter({
      host: '127.0.0.1',
      preventServerStart: true,
      withoutScopeInfo: true,
      withoutTargetInfo: true,
    })
    metrics.setGlobalMeterProvider(new MeterProvider({ readers: [exporter] }))
    return () => new Promise((end) => exporter.getMetricsRequestHandler({}, { setHeader() {}, end }))
  },
}

const library = process.argv[2]
const scrape = await SCRAPERS[library]()
const { registerMetrics } = await import(`./${library}.mjs`)
const [oldKey, newKey] = [randomBytes(32), randomBytes(32)]
const network = { host: '127.0.0.1', port: 0, keys: [oldKey] }
const cluster = new Cluster(network)

// Both sides read one snapshot, because the counters keep moving.
let stats = cluster.stats()
let calls = 0
registerMetrics({
  stats() {
    calls++
    return stats
  },
})
const stages = {}
async function record(stage) {
  stats = cluster.stats()
  calls = 0
  stages[stage] = { expected: prometheusText(stats), actual: await scrape(), calls }
}

await record('idle')
// These give each metric of tasks and objects a series.
createTasks(cluster, 'poll', () => {})
createObjects(cluster, 'room', {
  load: async () => ({ state: {} }),
  save: async () => true,
  version: async () => undefined,
})
await cluster.start()
// It stays vacant, and gives each lease metric a series.
cluster.lease('job', { voters: ['absent'] })
const pools = [
  cluster.pool({ endpoint: ({ name }) => name }),
  cluster.pool({ name: 'stock', endpoint: () => undefined }),
]
const peer = new Cluster({ ...network, name: 'peer', seeds: [cluster.self.address] })
peer.on('message', (message) => message.reply?.('pong'))
await peer.start()
await cluster.waitFor('peer')
await record('joined')
await cluster.ask('peer', 'ping')
await cluster.topic('news').publish('hello')
await Promise.allSettled(pools.map((pool) => pool.run(() => 'ok')))
await peer.leave()
await record('used')
cluster.keys.add(newKey)
cluster.keys.use(newKey)
cluster.keys.remove(oldKey)
await record('rotated')
await cluster.leave()
await record('closed')
console.log(JSON.stringify(stages))
