/** A cluster whose async handlers are busy rolls from the last release to this build, and back. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { podNames } from '../ordinary.ts'
import { Deployment, isRefusedByLeaver } from '../processes/deployment.ts'
import { LAST_RELEASE, LIMIT, rootOf } from './releases.ts'

const NAMES = podNames(4)
/** About 10 orders are open on each member at any moment, so the moment of a signal hardly changes what it cuts. */
const LOAD = { intervalMs: 100, durationsMs: [1000] }

/** Starts on the last release, and rolls to each version in turn. Returns how many calls have failed. */
async function roll(versions) {
  const [first, ...builds] = [LAST_RELEASE, ...versions].map(rootOf)
  const deployment = new Deployment()
  for (const name of NAMES) await deployment.add([name], first)
  await deployment.startLoad(LOAD)
  for (const build of builds)
    for (const member of deployment.members) {
      await sleep(1500)
      await deployment.remove([member])
      // With the same names, both runs divide the keys alike.
      await deployment.add([member.name], build)
    }
  await deployment.stopLoad()
  expect(deployment.records('leave').filter(({ reason }) => reason !== 'left')).toEqual([])
  const all = deployment.failedCalls()
  // Their number only tells how long the leavers have lived.
  const failed = all.filter((call) => !isRefusedByLeaver(call))
  const calls = `${deployment.records('call').length} calls`
  console.log(
    `to ${versions.join(', then ')}: ${calls}, ${failed.length} failed, ${all.length - failed.length} refused`,
  )
  await Promise.all(deployment.members.map((member) => member.kill()))
  return failed.length
}

// On the way forward the leavers are of the last release, so that roll alone could only equal the other by chance.
it('A roll forward and back under traffic fails no more calls than two rolls of the last release', LIMIT, async () => {
  const before = await roll([LAST_RELEASE, LAST_RELEASE])
  expect(await roll(['current', LAST_RELEASE])).toBeLessThanOrEqual(before)
})
