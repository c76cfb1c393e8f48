/** Registers a cluster's metrics with prom-client. Call it once, before or after start(). */
import { Counter, Gauge } from 'prom-client'
import { metricFamilies } from 'rollcall'

export function registerMetrics(cluster) {
  let snapshot
  function stats() {
    // one call per scrape, which collects all metrics in one tick
    if (!snapshot)
      queueMicrotask(() => {
        snapshot = undefined
      })
    return (snapshot ??= cluster.stats())
  }
  for (const { name, help, type, labelNames, samples } of metricFamilies()) {
    const Metric = type === 'counter' ? Counter : Gauge
    new Metric({
      name,
      help,
      labelNames,
      collect() {
        this.reset() // the samples are totals, and a counter has no set()
        for (const { labels, value } of samples(stats())) this.inc(labels, value)
      },
    })
  }
}
