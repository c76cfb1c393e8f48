/** A member that follows its key file: `npx rollcall key > rollcall.key`, then `node dist/examples/key-file.js`. */
// #region key-file
import { readFile } from 'node:fs/promises'
import { Cluster } from 'rollcall'

const cluster = new Cluster({ seeds: process.env['ROLLCALL_SEEDS'], keys: () => readFile('rollcall.key') })
cluster.on('warning', (warning) => console.warn(warning.message))
await cluster.start()

const error = await cluster.closed
if (error !== undefined) throw error // exit, so that the supervisor restarts the process
// #endregion
