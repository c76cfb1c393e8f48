import { Socket } from 'node:dgram'
import { afterEach, expect, it, vi } from 'vitest'
import { defaultsToIpv6Only } from '../../src/net/dual-stack.ts'
import { systemError } from '../cluster/fakes.ts'

afterEach(() => void vi.restoreAllMocks())

it.each([
  ['EINVAL', true],
  ['EADDRNOTAVAIL', true],
  ['EMFILE', false],
  ['listening', false],
])('on a BSD, %s for an IPv4-mapped address means IPv6 only: %s', async (outcome, expected) => {
  vi.spyOn(process, 'platform', 'get').mockReturnValue('freebsd')
  vi.spyOn(Socket.prototype, 'bind').mockImplementation(function (_, listening) {
    queueMicrotask(outcome === 'listening' ? listening : () => this.emit('error', systemError(outcome)))
    return this
  })
  expect(await defaultsToIpv6Only()).toBe(expected)
})
