/**
 * A service that embeds a cluster, from start to end: `NAME=api-1 ROLLCALL_SEEDS=10.0.3.5,10.0.3.6:7391 ROLLCALL_KEY=... node dist/examples/service.js`.
 * It runs until SIGTERM or Ctrl-C, or until another living process turns out to have its name.
 */
// #region life cycle
import { Cluster } from 'rollcall'

const { NAME, HOST, UDP_PORT, ROLLCALL_CLUSTER, ROLLCALL_KEY, ROLLCALL_SEEDS } = process.env
const cluster = new Cluster({
  cluster: ROLLCALL_CLUSTER,
  name: NAME, // undefined: the host name and a random suffix
  host: HOST, // undefined: 0.0.0.0
  port: UDP_PORT === undefined ? undefined : Number(UDP_PORT), // undefined: 7390
  seeds: ROLLCALL_SEEDS,
  keys: ROLLCALL_KEY,
  leaveOn: ['SIGTERM', 'SIGINT'],
})
cluster.on('join', (member) => console.log('join', member.name, member.address))
cluster.on('leave', (member, reason) => console.log('leave', member.name, reason))
cluster.on('warning', (warning) => console.warn(warning.message))

const { joined } = await cluster.start()
console.log(joined ? 'joined' : 'no seed has answered yet, still trying', cluster.self.name, cluster.self.address)
// #endregion
