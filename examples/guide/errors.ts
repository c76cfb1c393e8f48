/** Logs a warning, and handles an error by its code. */
// #region errors
import { Cluster, RollcallError } from 'rollcall'

const cluster = new Cluster({ host: '127.0.0.1', port: 0, hungAfterMs: 5000 }) // a mistake: there is no thread
cluster.on('warning', (warning) => console.log(warning.code, warning.message))
await cluster.start()

try {
  await cluster.method('status').call('api-9', 'emails')
} catch (error) {
  if (!(error instanceof RollcallError && error.code === 'ROLLCALL_NO_MEMBER')) throw error
  console.log(error.code, error.message)
}
await cluster.leave()
// #endregion
