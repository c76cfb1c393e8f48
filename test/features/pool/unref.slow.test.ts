import { expect, it, onTestFinished } from 'vitest'
import { Cluster } from '../../../src/index.ts'
import { realSurroundings } from '../../../src/net/surroundings.ts'
import { never } from './world.ts'

/** A real caller with one peer. `held` has the timers that keep its process alive. */
async function started() {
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
  return { caller, held }
}

it('An open call keeps the process alive, and a check does not', async () => {
  const { caller, held } = await started()
  const warned = new Promise((resolve) => caller.on('warning', resolve))

  let onCheck
  const checked = new Promise((resolve) => (onCheck = resolve))
  const pool = caller.pool({ endpoint: ({ name }) => name, check: () => (onCheck(), never()) })
  const call = pool.run(never, { timeoutMs: 10 })
  expect(held.size).toBeGreaterThan(0)
  await Promise.allSettled([call, warned, checked])
  expect(held.size).toBe(0)
})

it('A close() that hangs does not keep the process alive after a leave', async () => {
  const { caller, held } = await started()
  let onClose
  const closing = new Promise((resolve) => (onClose = resolve))
  await caller.pool({ endpoint: ({ name }) => name, close: () => (onClose(), never()) }).run(() => {})
  await Promise.all([caller.leave(), closing])
  expect(held.size).toBe(0)
})
