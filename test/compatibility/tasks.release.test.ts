/** Tasks beside a member of the last release that hosts none. */
import { expect, it } from 'vitest'
import { ordinaryOptions, podNames } from '../ordinary.ts'
import { Fleet } from '../processes/fleet.ts'
import { hostTasks } from '../processes/tasks.ts'
import { LAST_RELEASE, rootOf } from './builds.ts'

it('A seed of the last release holds up no task, and gets no datagram that it does not know', async () => {
  const keys = Array.from({ length: 40 }, (_, index) => `key ${index}`)
  const [seed, ...names] = podNames(3)
  const fleet = new Fleet()
  const old = await fleet.start(seed, rootOf(LAST_RELEASE), ordinaryOptions(seed))
  const hosts = []
  for (const name of names)
    hosts.push(
      await fleet.start(name, rootOf('current'), ordinaryOptions(name), (member) => member.run(hostTasks, keys)),
    )
  const runningOn = (host) => host.run(({ state }) => state.tasks.running.length)

  await expect.poll(() => runningOn(hosts[1]), { timeout: 10_000 }).toBeGreaterThan(0)
  await fleet.stop(hosts[0])
  await expect.poll(() => runningOn(hosts[1]), { timeout: 10_000 }).toBe(keys.length)
  expect(await old.run(({ cluster }) => cluster.stats().received.dropped.kind)).toBe(0)
})
