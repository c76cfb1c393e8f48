/** A cluster whose async handlers are busy rolls from the last release to this build, and back. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { podNames } from '../ordinary.ts'
import { Deployment, isRefusedByLeaver } from '../processes/deployment.ts'
import { LAST_RELEASE, LIMIT, rootOf } from './releases.ts'

/** About 10 orders are open on each member at any moment. */
const LOAD = { intervalMs: 100, durationsMs: [1000] }

it('A roll forward and back under traffic fails no accepted call', LIMIT, async () => {
  const [last, current] = [rootOf(LAST_RELEASE), rootOf('current')]
  const deployment = new Deployment()
  for (const name of podNames(4)) await deployment.add([name], last)
  await deployment.startLoad(LOAD)
  for (const build of [current, last])
    for (const member of deployment.members) {
      await sleep(1500)
      await deployment.remove([member])
      await deployment.add([member.name], build)
    }
  await deployment.stopLoad()
  expect(deployment.records('call').length).toBeGreaterThan(100)
  expect(deployment.records('leave').filter(({ reason }) => reason !== 'left')).toEqual([])
  expect(deployment.failedCalls().filter((call) => !isRefusedByLeaver(call))).toEqual([])
})
