/** A broken path of a multipath network drops one flow, in one direction. The simulator has no source ports to show that. */
import { Socket } from 'node:dgram'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Cluster } from '../../src/index.ts'
import { ordinaryOptions, podName } from '../ordinary.ts'

async function start(index, options) {
  const name = podName(index)
  const cluster = new Cluster({ name, ...ordinaryOptions(name), host: '127.0.0.1', port: 0, ...options })
  onTestFinished(() => cluster.close())
  cluster.method('echo').handle((data) => data)
  await cluster.start()
  return cluster
}

function dropFlow(fromPort, toPort) {
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its socket
  const { send } = Socket.prototype
  const spy = vi.spyOn(Socket.prototype, 'send').mockImplementation(function (bytes, port, ...rest) {
    if (port !== toPort || this.address().port !== fromPort) send.call(this, bytes, port, ...rest)
  })
  onTestFinished(() => spy.mockRestore())
}

it('Two members with a key call each other around a dropped flow', { timeout: 60_000 }, async () => {
  const a = await start(0, { seeds: [] })
  const b = await start(1, { seeds: [a.self.address] })
  await a.waitFor(b.self.name)
  dropFlow(a.self.port, b.self.port)
  const call = (from, to) => from.method('echo').call(to.self.name, from.self.name, { timeoutMs: 30_000 })
  expect(await Promise.all([call(a, b), call(b, a)])).toEqual([a.self.name, b.self.name])
  for (const member of [a, b]) expect(member.stats().received.dropped.replayed).toBe(0)
})
