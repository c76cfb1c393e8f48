/** Registers a cluster's metrics with OpenTelemetry. Call it once, after setting up the SDK. */
import { metrics } from '@opentelemetry/api'
import { metricFamilies } from 'rollcall'

export function registerMetrics(cluster) {
  const meter = metrics.getMeter('rollcall')
  const families = metricFamilies()
  const instruments = families.map(({ name, help, type }) =>
    type === 'counter'
      ? meter.createObservableCounter(name, { description: help })
      : meter.createObservableGauge(name, { description: help }),
  )
  meter.addBatchObservableCallback((result) => {
    const stats = cluster.stats()
    families.forEach(({ samples }, index) => {
      for (const { labels, value } of samples(stats)) result.observe(instruments[index], value, labels)
    })
  }, instruments)
}
