/** A pod loses its host, and returns at a new address while its peers still list it. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { ordinaryOptions, podNames } from '../ordinary.ts'

/** Resolves once the successor has a seed's list. */
async function restarted(more, { size = 4, start = {} } = {}) {
  const members = podNames(size)
  const pod = members.at(-1)
  const [received, warnings] = [[], []]
  let isBack = false
  function service({ cluster, name }) {
    if (name === members[0]) {
      cluster.topic('orders').subscribe((order) => received.push(order))
      cluster.topic('orders').on('gap', ({ from }) => from.state === 'alive' && received.push('gap'))
    }
    if (!isBack) return {}
    cluster.on('warning', ({ message }) => warnings.push(message))
    return { started: cluster.start(start).catch(({ code }) => code) }
  }
  const options = (host) => ({ ...ordinaryOptions(host), ...more })
  const sim = new Simulation({ seed: 1, members, warm: true, options, service })
  await sim.run(3137)
  sim.vanish(pod)
  await sim.run(53)
  isBack = true
  sim.restart(pod, { newAddress: true })
  await sim.run(97)
  return { sim, successor: sim.cluster(pod), started: sim.service(pod).started, received, warnings }
}

describe.each([
  ['inline', {}],
  ['with the thread', { thread: true }],
  ['under wan', { profile: 'wan' }],
])('While its name is unsettled, a member %s', (_, more) => {
  it.each([
    [2, {}],
    [50, {}],
    [4, { joinTimeoutMs: 311 }],
  ])('loses nothing that it publishes, among %i with %j', async (size, start) => {
    const { sim, successor, received } = await restarted(more, { size, start })
    const orders = Array.from({ length: 60 }, (_item, index) => index)
    for (const order of orders) {
      void successor.topic('orders').publish(order)
      await sim.run(103)
    }
    await sim.run(1013)
    expect(received).toEqual(orders)
  })

  it('does not time out a default start()', async () => {
    const { sim, started, warnings } = await restarted(more, { start: { required: true } })
    expect([await sim.settle(started), warnings]).toEqual([{ joined: true, size: 4 }, []])
  })

  it('keeps to an explicit joinTimeoutMs', async () => {
    const { sim, started } = await restarted(more, { start: { joinTimeoutMs: 311 } })
    expect(await sim.settle(started, { withinMs: 311 })).toEqual({ joined: false, size: 1 })
  })

  it('answers its own requests at once', async () => {
    const { sim, successor } = await restarted(more)
    successor.on('message', ({ reply }) => reply('pong'))
    expect(await sim.settle(successor.ask(successor.self.name, 'ping', { local: true }), { withinMs: 50 })).toBe('pong')
  })

  it('makes a publisher of much data wait', async () => {
    const { sim, successor } = await restarted(more)
    await sim.settle(successor.topic('orders').publish(new Uint8Array(100_000)))
    expect(successor.size).toBe(4)
  })

  it('holds 80 MiB at most once start() has resolved, and reports the loss at both ends', async () => {
    const { sim, successor, started, received, warnings } = await restarted(more, { start: { joinTimeoutMs: 311 } })
    await sim.settle(started)
    warnings.length = 0
    for (let count = 0; count < 84; count++) void successor.topic('orders').publish(new Uint8Array(1_000_000))
    void successor.topic('orders').publish('last')
    await sim.run(7013)
    expect(received).toEqual(['gap', 'last'])
    expect(warnings).toEqual([expect.stringMatching(/^84 of this member's messages .* exceeded 80 MiB/)])
  })

  it('warns of the messages that a leave cuts off', async () => {
    const { sim, successor, warnings } = await restarted(more)
    void successor.topic('orders').publish(1)
    await sim.settle(successor.leave())
    expect(warnings).toEqual([expect.stringMatching(/^1 of this member's messages .* leave\(\) was called/)])
  })
})
