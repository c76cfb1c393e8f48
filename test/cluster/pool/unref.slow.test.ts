import { expect, it, onTestFinished } from 'vitest'
import { Cluster } from '../../../src/index.ts'
import { realSurroundings } from '../../../src/net/surroundings.ts'
import { never } from './world.ts'

it('An open call keeps the process alive, and a check does not', async () => {
  const real = realSurroundings()
  const held = new Set()
  function timer(afterMs, then, options) {
    const entry = { cancel: () => (held.delete(entry), inner.cancel()) }
    const inner = real.timer(afterMs, () => (held.delete(entry), then()), options)
    if (!options.unref) held.add(entry)
    return entry
  }
  const peer = new Cluster({ name: 'peer', host: '127.0.0.1', port: 0 })
  onTestFinished(() => peer.close())
  await peer.start()
  const options = { name: 'caller', host: '127.0.0.1', port: 0, seeds: peer.self.address, unref: true }
  const caller = new Cluster(options, { ...real, timer })
  onTestFinished(() => caller.close())
  await caller.start()
  const warned = new Promise((resolve) => caller.on('warning', resolve))

  let onCheck
  const checked = new Promise((resolve) => (onCheck = resolve))
  const pool = caller.pool({ endpoint: ({ name }) => name, check: () => (onCheck(), never()) })
  const call = pool.run(never, { timeoutMs: 10 })
  expect(held.size).toBeGreaterThan(0)
  await Promise.allSettled([call, warned, checked])
  expect(held.size).toBe(0)
})
