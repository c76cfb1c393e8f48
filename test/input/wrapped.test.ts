import { runInNewContext } from 'node:vm'
import { expect, it } from 'vitest'
import { Cluster } from '../../src/index.ts'

it.each([
  ['a promise', Promise.resolve({ host: '127.0.0.1' }), 'Promise. Await it'],
  ['a URL', new URL('udp://127.0.0.1:7001'), 'URL. Pass its parts'],
  ['a Map', new Map([['port', 7001]]), 'Map. Convert it'],
  ["another realm's Map", runInNewContext('new Map()'), 'Map. Convert it'],
  ['a query', new URLSearchParams('port=7001'), 'URLSearchParams. Convert it'],
])('new Cluster() refuses %s for its options and for advertise', (_, value, text) => {
  const refusal = (name) =>
    expect.objectContaining({
      code: 'ROLLCALL_OPTIONS',
      message: expect.stringContaining(`${name} must be a plain object; got a ${text}`),
    })
  expect(() => new Cluster(value)).toThrow(refusal('the options'))
  expect(() => new Cluster({ advertise: value })).toThrow(refusal('advertise'))
})

it('new Cluster() takes an instance that has only getters', () => {
  class Configuration {
    get name() {
      return 'api-1'
    }
  }
  expect(new Cluster(new Configuration()).self.name).toBe('api-1')
})
