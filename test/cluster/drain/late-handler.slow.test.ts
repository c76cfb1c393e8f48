/** On real sockets, since a simulated handler takes no time. */
import { expect, it, onTestFinished, vi } from 'vitest'
import { Cluster } from '../../../src/index.ts'
import { ordinaryOptions, podName } from '../../ordinary.ts'

const COUNT = 200
const WORK_MS = 2

async function start(name, seeds) {
  const cluster = new Cluster({ ...ordinaryOptions(name), name, host: '127.0.0.1', port: 0, seeds })
  onTestFinished(() => cluster.close())
  await cluster.on('warning', () => {}).start()
  return cluster
}

it('A late message handler gets the earlier messages in order, over many turns of the event loop', async () => {
  const sender = await start(podName(0), [])
  const receiver = await start(podName(1), [sender.self.address])
  receiver.method('flush').handle(() => {})
  await sender.waitFor(2)
  const sent = Array.from({ length: COUNT }, (_, index) => index)
  for (const index of sent) sender.send(podName(1), index)
  await sender.method('flush').call(podName(1), 1, { timeoutMs: 60_000 })

  const received = []
  let [inTurn, mostInTurn] = [0, 0]
  receiver.on('message', ({ data }) => {
    if (inTurn === 0) setImmediate(() => (inTurn = 0))
    mostInTurn = Math.max(mostInTurn, ++inTurn)
    received.push(data)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, WORK_MS)
  })
  await vi.waitUntil(() => received.length === COUNT, { timeout: 60_000 })
  expect(received).toEqual(sent)
  // A busy machine only makes a slice hold fewer.
  expect(mostInTurn).toBeLessThan(COUNT / 2)
})
