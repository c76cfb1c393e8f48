/** A member on a network that prints its events. It needs `ROLLCALL_SEEDS` and `ROLLCALL_KEY`, and runs until a signal. */
import { Cluster } from 'rollcall'

// #region events
const { ROLLCALL_SEEDS, ROLLCALL_KEY } = process.env
const cluster = new Cluster({
  seeds: ROLLCALL_SEEDS, // two or three members, such as '10.0.0.1,10.0.0.2', or a DNS name
  keys: ROLLCALL_KEY, // from `openssl rand -base64 32`
  leaveOn: ['SIGTERM', 'SIGINT'],
})
// #endregion
await cluster.start()
for await (const { type, member } of cluster.events()) console.log(type, member.name, member.metadata)
