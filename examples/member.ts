/** One member of a cluster on 127.0.0.1: `node dist/examples/member.js NAME PORT [SEED...]`. It runs until Ctrl-C. */
// #region member
import { Cluster } from 'rollcall'

const [name, port, ...seeds] = process.argv.slice(2)
const options = { name, host: '127.0.0.1', port: Number(port), seeds }
const cluster = new Cluster({ ...options, cluster: process.env['ROLLCALL_CLUSTER'], leaveOn: ['SIGINT'] })
cluster.on('join', (member) => console.log('join', member.name))
cluster.on('leave', (member, reason) => console.log('leave', member.name, reason))
cluster.on('warning', (warning) => console.warn(warning.message))

await cluster.start()
console.log(name, 'is running')

void cluster.closed.then((error) => {
  if (error === undefined) return
  console.error(error)
  process.exit(1) // so that the supervisor restarts it
})
// #endregion
