import { Socket } from 'node:dgram'
import { expect, it, onTestFinished, vi } from 'vitest'
import { bound, deaf } from './sockets.ts'

it('The memory of a datagram is used again once the system has taken it, and no sooner', async () => {
  const transport = await bound(deaf)
  const queued = []
  const spy = vi.spyOn(Socket.prototype, 'send').mockImplementation((bytes, _port, _host, sent) => {
    queued.push({ bytes, sent })
  })
  onTestFinished(() => spy.mockRestore())
  const send = (fill) => transport.send(transport.bound, transport.allocate(40_000).fill(fill))
  for (let fill = 0; fill < 10; fill++) {
    send(fill)
    if (fill === 1) queued.shift().sent(null)
  }
  expect(queued.map(({ bytes }) => [...new Set(bytes)])).toEqual([[1], [2], [3], [4], [5], [6], [7], [8], [9]])
  for (const { sent } of queued) sent(null)
  expect(transport.allocate(40_000).fill(10)).toHaveLength(40_000)
  expect(queued.some(({ bytes }) => bytes[0] === 10)).toBe(true)
})
