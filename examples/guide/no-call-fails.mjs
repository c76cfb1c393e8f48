/** Checks that a deployment neither loses a call nor stalls one. */
import { checkProperty } from 'rollcall/sim'

// #region property
await checkProperty({
  faults: ['deploy'],
  service: () => ({ ping: () => 'pong' }),
  calls: ['ping'],
  call: (service) => service.ping(),
  callTimeoutMs: 2000,
  finally: {
    'no call fails': (_sim, calls) => calls.filter(({ skipped }) => !skipped).every(({ error }) => !error),
  },
})
// #endregion
