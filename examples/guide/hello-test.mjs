/** Sends requests to hello.mjs behind generated firewalls. It fails until that service allows a retry. */
// #region test
import 'rollcall/sim/node'
import { test } from 'node:test'
import { checkProperty } from 'rollcall/sim'

const entry = new URL('./hello.mjs', import.meta.url)

test('requests get around a firewall', { timeout: 300_000 }, async ({ signal }) => {
  const result = await checkProperty({
    signal, // ends the search if the test times out
    members: 3,
    faults: ['firewall'],
    program: (name) => ({ entry, env: { NAME: name, ROLLCALL_SEEDS: 'm0,m1' } }),
    calls: ['/hello'],
    call: async (_exports, path) => {
      const reply = await fetch(`http://localhost:8080${path}`) // on a simulated host
      if (!reply.ok) throw new Error(`status ${reply.status}`)
      return reply.text()
    },
    finally: { 'no request fails': (_sim, calls) => calls.every(({ error, skipped }) => skipped || !error) },
  })
  console.log(String(result)) // what a pass has covered
})
// #endregion
