import dns from 'node:dns'
import { afterEach, expect, it, vi } from 'vitest'
import { NameServers } from '../../src/net/name-servers.ts'

afterEach(() => vi.restoreAllMocks())

it('follows resolv.conf, although the default resolver keeps its first servers', async () => {
  for (const module of [dns, dns.promises]) vi.spyOn(module, 'getServers').mockReturnValue(['127.0.0.2'])
  const system = vi.spyOn(dns.Resolver.prototype, 'getServers')
  const asked = vi.spyOn(dns.promises.Resolver.prototype, 'setServers')
  vi.spyOn(dns.promises.Resolver.prototype, 'resolveSrv').mockResolvedValue([])
  for (const server of ['127.0.0.2', '127.0.0.3']) {
    system.mockReturnValue([server])
    const servers = new NameServers()
    await servers.srv('shop.test')
    servers.close()
    expect(asked).toHaveBeenLastCalledWith([server])
  }
})
