import dns from 'node:dns'
import { promisify } from 'node:util'
import { attempts } from '../web.ts'

export const programs = {
  'localhost and literal addresses': () =>
    Promise.all([
      promisify(dns.lookup)('LOCALHOST', 4),
      dns.promises.lookup('localhost', { order: 'ipv4first' }),
      dns.promises.lookup('::1', { family: 4, all: true }),
    ]),

  'invalid arguments': () =>
    attempts(
      () => dns.lookup('localhost', 5, () => {}),
      () => dns.lookup('localhost', undefined as never),
      () => dns.lookup(1 as never, () => {}),
      () => dns.promises.lookup('localhost', { all: 1 as never }),
      () => dns.resolve('localhost', 'NONE', () => {}),
      () => dns.reverse('no address', () => {}),
      () => dns.setDefaultResultOrder('any' as never),
      () => new dns.Resolver({ tries: 0 }),
    ),
}
