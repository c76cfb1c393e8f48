/** A member that follows its key file: `openssl rand -base64 32 > rollcall.key`, then `ROLLCALL_SEEDS=127.0.0.1 node dist/examples/key-file.js`. */
// #region key-file
import { readFile } from 'node:fs/promises'
import { Cluster } from 'rollcall'

const cluster = new Cluster({
  cluster: process.env['ROLLCALL_CLUSTER'],
  seeds: process.env['ROLLCALL_SEEDS'],
  keys: () => readFile('rollcall.key'),
})
cluster.on('warning', (warning) => console.warn(warning.message))
await cluster.start()
// #endregion
