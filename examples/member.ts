/** One member of a cluster on 127.0.0.1: `node dist/examples/member.js NAME PORT [SEED...]`. It runs until Ctrl-C. */
// #region member
import { Cluster } from 'rollcall'

const [name, port, ...seeds] = process.argv.slice(2)
const cluster = new Cluster({ name, host: '127.0.0.1', port: Number(port), seeds, leaveOn: ['SIGINT'] })
cluster.on('join', (member) => console.log('join', member.name))
cluster.on('leave', (member, reason) => console.log('leave', member.name, reason))

await cluster.start() // joins through the seeds
const names = cluster.members().map((member) => member.name)
console.log(name, 'is running, and lists', names.join(', '))
// #endregion
