/** Twenty real processes are replaced under load, and finish all work that they have accepted. */
import { describe, expect, it } from 'vitest'
import { serve, socketIoPackages } from '../features/socket-io/mixed-servers.ts'
import { podName, podNames } from '../ordinary.ts'
import { ROOT } from '../repository.ts'
import { Deployment, isAfterSignal, isRefusedByLeaver } from './deployment.ts'
import { orderFrom } from './orders.ts'

const SIZE = 20
/** Each order reaches all members, and twenty processes may have to share one core. */
const LOAD = { intervalMs: 8000, durationsMs: [5, 20, 3000, 5, 300, 50, 5, 1000] }
/** Each member is sent one more order just before its signal. */
const LAST_ORDERS_MS = [3000, 5, 300, 1000, 50]
const SETTLED = { timeout: 15_000, interval: 1000 }
/** A server's clients go with it, so they miss what is in transit then. */
const CLIENT_MARGIN_MS = 2000

async function redeploy(atOnce, settings) {
  const deployment = new Deployment(settings)
  const names = podNames(SIZE)
  await deployment.add(names.slice(0, 1), ROOT)
  await deployment.add(names.slice(1), ROOT)
  await deployment.startLoad(LOAD)
  for (let replaced = 0; replaced < SIZE; replaced += atOnce) {
    const leavers = deployment.members.slice(0, atOnce)
    const caller = deployment.members.at(-1)
    const durationOf = (index) => LAST_ORDERS_MS[(replaced + index) % LAST_ORDERS_MS.length]
    await Promise.all(leavers.map(({ name }, index) => caller.run(orderFrom, name, durationOf(index))))
    await deployment.remove(leavers)
    const successors = Array.from({ length: atOnce }, (_, index) => podName(SIZE + replaced + index))
    await deployment.add(successors, ROOT)
  }
  await deployment.stopLoad()
  return deployment
}

/** Which members lack a record of that type for a message that was published while they were in service. */
function missing(deployment, type, { marginMs = 0, isOwnExpected = false } = {}) {
  const got = new Set(deployment.records(type).map(({ id, pod }) => `${id} at ${pod.name}`))
  const { pods } = deployment
  return deployment.records('published').flatMap(({ id, atMs, pod: from }) =>
    pods
      .filter(({ name }) => isOwnExpected || name !== from.name)
      .filter(({ readyAtMs, signalledAtMs }) => readyAtMs < atMs && atMs < signalledAtMs - marginMs)
      .filter(({ name }) => !got.has(`${id} at ${name}`))
      .map(({ name }) => `${id} from ${from.name} to ${name}`),
  )
}

async function expectNothingLost(deployment) {
  await expect.poll(() => [...missing(deployment, 'received'), ...deployment.cutHandlers()], SETTLED).toEqual([])
  const failed = deployment.failedCalls()
  const count = (type) => deployment.records(type).length
  const drained = deployment.records('published').filter(isAfterSignal).length
  console.log(
    `${count('call')} calls, ${failed.length} without a reply; ${count('began')} handlers; ${count('published')} messages,`,
    `${drained} from leavers; ${count('received')} deliveries; ${count('heard')} events at clients`,
  )
  expect(failed.filter((call) => !isRefusedByLeaver(call))).toEqual([])
  expect(deployment.records('leave').filter(({ reason }) => reason !== 'left')).toEqual([])
  expect(drained, 'handlers that published after SIGTERM').toBeGreaterThan(0)
}

describe.each([
  ['one', 1],
  ['five', 5],
])('Twenty processes are redeployed %s at a time, and lose nothing', (_, atOnce) => {
  it.each([false, true])('with thread: %s', async (thread) => {
    await expectNothingLost(await redeploy(atOnce, { options: { thread } }))
  })

  describe('with Socket.IO clients', () => {
    const packages = socketIoPackages()

    async function prepare(member) {
      await member.run(serve, packages)
      await member.run(({ state }) => {
        state.client.on('event', (id) => state.record('heard', { id }))
        state.onShutdown = () => state.io.close()
      })
    }

    it.each([
      ['plain leaveOn', false],
      ['the onShutdown of the manual', true],
    ])('and %s', async (_, hasShutdownHook) => {
      const deployment = await redeploy(atOnce, { options: { hasShutdownHook }, prepare })
      await expectNothingLost(deployment)
      const unheard = () => missing(deployment, 'heard', { marginMs: CLIENT_MARGIN_MS, isOwnExpected: true })
      await expect.poll(unheard, SETTLED).toEqual([])
    })
  })
})
