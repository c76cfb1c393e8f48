/** A harsh search that leaves the clocks right, for a service whose logins expire. */
import 'rollcall/sim/node'
import { checkProperty } from 'rollcall/sim'

const db = { entry: new URL('./database.mjs', import.meta.url) }
const service = () => ({ query: (path) => fetch(`http://db:5000/${path}`).then((response) => response.json()) })

// #region without-clocks
await checkProperty({
  service,
  backends: { db },
  faults: [
    'partition',
    'cut',
    'held',
    'crash',
    'vanish',
    'restart',
    'leave',
    'pause',
    'reset',
    'long-outage',
    'deploy',
    'slow-service',
    'partial-partition', // with three members or more
    'firewall', // likewise
    'failover', // with a backend
  ],
  runs: 164,
})
// #endregion
