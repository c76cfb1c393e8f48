/** Real processes that host tasks. They share the machine's monotonic clock. */
import { expect } from 'vitest'
import { assertFreshBuild } from '../fresh-build.ts'
import { ordinaryOptions, podName } from '../ordinary.ts'
import { ROOT } from '../repository.ts'
import { measure } from '../features/tasks/spans.ts'
import { machineMs } from './clock.ts'
import { Fleet } from './fleet.ts'
import { hostTasks } from './tasks.ts'

export function processHosts(keys, thread = false) {
  assertFreshBuild({ testPrograms: true })
  const fleet = new Fleet({ thread })
  const start = (name, { own = keys, build = ROOT } = {}) =>
    fleet.start(name, build, ordinaryOptions(name), (member) => member.run(hostTasks, own))
  /** Each key runs once, and none is about to move. */
  async function settled() {
    const statesOf = () => fleet.runAll(({ cluster }) => cluster.stats().tasks.poll)
    const isSettled = (all) =>
      all.every(({ running, waiting }) => running > 0 && waiting === 0) &&
      all.reduce((sum, { running }) => sum + running, 0) === keys.length
    await expect.poll(statesOf, { timeout: 60_000, interval: 250 }).toSatisfy(isSettled)
  }
  return { keys, fleet, start, settled }
}

/** Replaces all processes one by one, once for each build. No key may run twice, or wait for a second. */
export async function expectSmoothReplacement({ keys, fleet, start, settled }, builds) {
  const resultOf = ({ state: { spans, warnings } }) => ({ spans, warnings })
  const results = []
  await settled()

  const since = machineMs()
  for (const build of builds)
    for (const member of fleet.members) {
      await member.run(({ cluster }) => cluster.leave())
      results.push(await member.run(resultOf))
      await fleet.stop(member, 'kill')
      await start(podName(fleet.members.length + results.length), { build })
      await settled()
    }
  const until = machineMs()
  results.push(...(await fleet.runAll(resultOf)))

  const spans = results.flatMap((result) => result.spans)
  const { gapMs, starts } = measure(spans, keys, since, until)
  console.log(`${starts} moves in ${Math.round(until - since)} ms; the longest gap is ${Math.round(gapMs)} ms`)
  expect(measure(spans, keys, 0, until).overlapMs).toBe(0)
  expect(gapMs).toBeLessThan(1000)
  expect(starts).toBeGreaterThan(keys.length)
  expect(results.flatMap(({ warnings }) => warnings)).toEqual([])
}
