/** Real processes hand their tasks over. They share the machine's monotonic clock. */
import { expect, it } from 'vitest'
import { assertFreshBuild } from '../fresh-build.ts'
import { ordinaryOptions, podName, podNames } from '../ordinary.ts'
import { ROOT } from '../repository.ts'
import { measure } from '../tasks/spans.ts'
import { machineMs } from './clock.ts'
import { Fleet } from './fleet.ts'
import { hostTasks } from './tasks.ts'

const SIZE = 8
const urls = (count) => Array.from({ length: count }, (_, index) => `https://example.test/${index}`)

function hostsOf(keys, thread) {
  assertFreshBuild({ testPrograms: true })
  const fleet = new Fleet({ thread })
  const start = (name, own = keys) =>
    fleet.start(name, ROOT, ordinaryOptions(name), (member) => member.run(hostTasks, own))
  /** Each key runs once, and none is about to move. */
  async function settled() {
    const statesOf = () => fleet.runAll(({ cluster }) => cluster.stats().tasks.poll)
    const isSettled = (all) =>
      all.every(({ running, waiting }) => running > 0 && waiting === 0) &&
      all.reduce((sum, { running }) => sum + running, 0) === keys.length
    await expect.poll(statesOf, { timeout: 60_000, interval: 250 }).toSatisfy(isSettled)
  }
  return { fleet, start, settled }
}

it.each([false, true])(
  'Eight processes with 2,000 keys are replaced without an overlap, or a gap of a second (thread: %s)',
  { timeout: 300_000 },
  async (thread) => {
    const keys = urls(2000)
    const { fleet, start, settled } = hostsOf(keys, thread)
    const resultOf = ({ state: { spans, warnings } }) => ({ spans, warnings })
    const results = []
    for (const name of podNames(SIZE)) await start(name)
    await settled()

    const since = machineMs()
    for (const [index, member] of fleet.members.entries()) {
      await member.run(({ cluster }) => cluster.leave())
      results.push(await member.run(resultOf))
      await fleet.stop(member, 'kill')
      await start(podName(SIZE + index))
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
  },
)

it('The longest lists pass between real protocol threads', { timeout: 120_000 }, async () => {
  const keys = urls(65_536)
  const { start, settled } = hostsOf(keys, true)
  await start(podName(0))
  await start(podName(1), keys.slice(1000))
  await settled()
})
