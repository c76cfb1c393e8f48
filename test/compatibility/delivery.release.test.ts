/** Members of both releases lose nothing between them. They share this process, over UDP. */
import { setTimeout as sleep } from 'node:timers/promises'
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { ordinaryOptions } from '../ordinary.ts'
import { LAST_RELEASE, LIMIT, load } from './releases.ts'

const BODY = new Uint8Array(200_000)
const COUNT = 100

/** `containerMiB` decides on its budget: 32 MiB for 128. */
async function start(version, name, containerMiB, seeds = []) {
  const container = vi.spyOn(process, 'constrainedMemory').mockReturnValue(containerMiB * 1024 * 1024)
  const options = { name, host: '127.0.0.1', port: 0, seeds, suspicionFactor: 20, ...ordinaryOptions(name) }
  const cluster = new (load(version).Cluster)(options).on('warning', () => {})
  container.mockRestore()
  onTestFinished(() => cluster.close())
  await cluster.start()
  return cluster
}

/** Resolves once nothing has arrived for so long. A fixed time would end before the overflow on a busy machine. */
async function quiet(receiver, seconds) {
  for (let [still, before] = [0, 0]; still < seconds; still++) {
    await sleep(1000)
    const { messaging, topics } = receiver.stats()
    const arrived = messaging.received + topics.received
    if (arrived > before) still = -1
    before = arrived
  }
}

/** Each exceeds the receiver's queue. It returns once the sender has had all accepted, and the receiver can go on. */
const LOADS = {
  async 'sends to a hung loop'(sender, receiver, onHandled) {
    const hung = quiet(receiver, 2)
    void (async () => {
      for await (const event of receiver.events())
        if (event.type === 'message' && event.message.data) onHandled(await hung)
    })()
    for (let sent = 0; sent < COUNT; sent++) while (!sender.send('receiver', BODY)) await sleep(50)
    await hung
  },
  async 'publishes to a hung subscriber'(sender, receiver, onHandled) {
    const hung = quiet(receiver, 8)
    receiver.topic('rows').subscribe(() => hung.then(onHandled), { concurrency: 1 })
    for (let sent = 0; sent < COUNT; sent++) await sender.topic('rows').publish(BODY)
    await hung
  },
  async 'sends before a late handler'(sender, receiver, onHandled) {
    const added = quiet(receiver, 7).then(() => receiver.on('message', onHandled))
    for (let sent = 0; sent < COUNT; sent++) while (!sender.send('receiver', BODY)) await sleep(50)
    await added
  },
}

async function lossOf(run, senderVersion, receiverVersion) {
  const receiver = await start(receiverVersion, 'receiver', 128)
  const sender = await start(senderVersion, 'sender', 2048, [receiver.self.address])
  let handled = 0
  await run(sender, receiver, () => handled++)
  await vi.waitUntil(() => sender.stats().memory.sendingBytes === 0, { timeout: 60_000 })
  await sender.leave()
  await receiver.leave()
  return COUNT - handled
}

/** Two senders leave with more than a slow loop has room for. */
async function lossAtLeave(senderVersion, receiverVersion) {
  const receiver = await start(receiverVersion, 'receiver', 128)
  const senders = []
  for (const name of ['one', 'two']) senders.push(await start(senderVersion, name, 2048, [receiver.self.address]))
  let [handled, delayMs] = [0, 200]
  void (async () => {
    for await (const { message } of receiver.events()) if (message?.data) handled += await sleep(delayMs, 1)
  })()
  for (const sender of senders)
    for (let sent = 0; sent < COUNT; sent++) expect(sender.send('receiver', BODY)).toBe(true)
  await Promise.allSettled(senders.map((sender) => sender.leave()))
  delayMs = 0
  await receiver.leave()
  return 2 * COUNT - handled
}

it('Leaving senders lose nothing, and no more beside the last release than it does alone', LIMIT, async () => {
  const last = await lossAtLeave(LAST_RELEASE, LAST_RELEASE)
  expect([await lossAtLeave('current', 'current'), last > 0]).toEqual([0, true])
  expect(await lossAtLeave(LAST_RELEASE, 'current')).toBeLessThanOrEqual(last)
  // That release drops a loop's whole queue at once, so its loss depends on when exactly that happens.
  expect(await lossAtLeave('current', LAST_RELEASE)).toBeLessThanOrEqual(last + 5)
})

describe.each(Object.entries(LOADS))('%s', (_, run) => {
  beforeAll(() => void load(LAST_RELEASE), LIMIT.timeout)

  it('lose nothing, in this build and beside the last release', LIMIT, async () => {
    const pairs = [
      ['current', 'current'],
      [LAST_RELEASE, 'current'],
      ['current', LAST_RELEASE],
    ]
    expect(await Promise.all(pairs.map(([sender, receiver]) => lossOf(run, sender, receiver)))).toEqual([0, 0, 0])
  })
})
