import { realServer, simulation } from './support.mjs'
import { writeFileSync } from 'node:fs'
import { timesOut } from './timeouts.mjs'

timesOut(async (leaveTrace) => {
  const [sim, idle] = [simulation(), simulation()]
  await idle.run(13)
  // A client that reconnects on a real timer outlives its test file.
  const { client } = idle.service('m0')
  const port = await realServer(() => writeFileSync('connected', ''))
  setInterval(
    () =>
      Promise.resolve(port)
        .then(client.open)
        .catch(() => {}),
    13,
  ).unref()
  await sim.run(13)
  sim.always('trace', leaveTrace)
  void sim.call('m0', () => new Promise(() => {}), { withinMs: 1e12 })
  for (;;) await sim.run(1e12).catch(() => {})
})
