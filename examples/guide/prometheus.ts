/** A member's metrics, as an object and in the format of Prometheus. */
// #region prometheus
import { Cluster, prometheusText } from 'rollcall'

const cluster = new Cluster({ name: 'api-1', host: '127.0.0.1', port: 0 })
await cluster.start()
console.log('alive:', cluster.stats().members.alive)

const page = prometheusText(cluster.stats(), { labels: { cluster: 'shop' } }) // the body of /metrics
for (const line of page.split('\n')) if (line.startsWith('rollcall_members{')) console.log(line)
await cluster.leave()
// #endregion
