import { expect, it } from 'vitest'
import { Cluster } from '../../src/index.ts'
import { LIMIT, load } from './releases.ts'

it.concurrent.each(['0.2', '0.3', '0.4'] as const)(
  'history() explains the removal of peers of %s',
  LIMIT,
  async (version) => {
    const options = { host: '127.0.0.1', port: 0 }
    await using current = new Cluster({ ...options, name: 'current' })
    await current.start()
    const seeds = [current.self.address]
    const [leaving, closing] = ['leaving', 'closing'].map(
      (name) => new (load(version).Cluster)({ ...options, name, seeds }),
    )
    await Promise.all([leaving.start(), closing.start()])
    await Promise.all([current, leaving, closing].map((cluster) => cluster.waitFor(({ length }) => length === 3)))
    await leaving.leave()
    await closing.close()
    await current.waitFor(({ length }) => length === 1)
    const causeOf = (peer: string) => current.history().findLast(({ name }) => name === peer)?.cause
    expect([causeOf('leaving'), causeOf('closing')]).toEqual(['left', 'port-closed'])
  },
)
