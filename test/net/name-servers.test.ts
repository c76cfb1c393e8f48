import dns from 'node:dns'
import { afterEach, expect, it, vi } from 'vitest'

const [OLD, NEW, CHOSEN] = ['127.0.0.2', '127.0.0.3', '127.0.0.4']
const original = dns.getServers()

afterEach(() => {
  vi.restoreAllMocks()
  dns.setServers(original)
})

/** resolv.conf names OLD at the import, and `current` by the query. Returns the servers that were asked. */
async function askedServers({
  knowing,
  current = [NEW],
  beforeImport = [OLD],
  afterImport = [],
  isUsedEarlier = false,
}) {
  let system = [OLD]
  dns.setServers(beforeImport)
  vi.spyOn(dns, 'Resolver').mockImplementation(
    class {
      getServers = () => system
    },
  )
  vi.resetModules()
  const { NameServers } = await import('../../src/net/name-servers.ts')
  if (afterImport.length > 0) dns.setServers(afterImport)
  if (isUsedEarlier) new NameServers().close()
  system = current
  const asked = []
  vi.spyOn(dns.promises.Resolver.prototype, 'resolveSrv').mockImplementation(async function () {
    asked.push(...this.getServers())
    if (asked.at(-1) === knowing) return []
    throw Object.assign(new Error('no such name'), { code: 'ENOTFOUND' })
  })
  const servers = new NameServers()
  const isFound = await servers.srv('shop.test').then(Boolean, () => false)
  servers.close()
  return { asked, isFound }
}

it.each([[[NEW]], [[NEW, OLD]]])('follows a resolv.conf that changed to %j before the first query', async (current) => {
  expect(await askedServers({ knowing: NEW, current })).toEqual({ asked: [OLD, NEW], isFound: true })
})

it('keeps a server that setServers() may have taken from the first resolv.conf', async () => {
  expect(await askedServers({ knowing: OLD, isUsedEarlier: true })).toEqual({ asked: [OLD], isFound: true })
})

it.each([
  [{ beforeImport: [CHOSEN] }, CHOSEN],
  [{ afterImport: [CHOSEN] }, CHOSEN],
  [{ afterImport: [OLD] }, OLD],
])('takes a negative answer as final after setServers(): %j', async (calls, server) => {
  expect(await askedServers({ knowing: NEW, ...calls })).toEqual({ asked: [server], isFound: false })
})
