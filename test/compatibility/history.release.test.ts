import { expect, it } from 'vitest'
import { Cluster } from '../../src/index.ts'
import { cli, LAST_RELEASE, LIMIT, load, rootOf } from './releases.ts'

it(`history() explains the removal of peers of ${LAST_RELEASE}`, LIMIT, async () => {
  const Peer = load(LAST_RELEASE).Cluster
  const options = { host: '127.0.0.1', port: 0 }
  await using current = new Cluster({ ...options, name: 'current' })
  await current.start()
  const seeds = [current.self.address]
  const [leaving, closing] = ['leaving', 'closing'].map((name) => new Peer({ ...options, name, seeds }))
  await Promise.all([leaving.start(), closing.start()])
  await Promise.all([current, leaving, closing].map((cluster) => cluster.waitFor(({ length }) => length === 3)))
  await leaving.leave()
  await closing.close()
  await current.waitFor(({ length }) => length === 1)
  const causeOf = (peer: string) => current.history().findLast(({ name }) => name === peer)?.cause
  expect([causeOf('leaving'), causeOf('closing')]).toEqual(['left', 'port-closed'])
})

it.each([
  ['current', LAST_RELEASE],
  [LAST_RELEASE, 'current'],
] as const)('why of %s reads the history of members of %s', LIMIT, async (command, members) => {
  rootOf(command) // builds it before any member runs
  const Member = members === 'current' ? Cluster : load(members).Cluster
  await using witness = new Member({ host: '127.0.0.1', port: 0, name: 'witness' })
  await witness.start()
  const seeds = [witness.self.address]
  await using leaving = new Member({ host: '127.0.0.1', port: 0, name: 'leaving', seeds })
  await leaving.start()
  await witness.waitFor('leaving')
  await leaving.leave()
  await witness.waitFor(({ length }) => length === 1)
  const why = async (name: string) => JSON.parse(await cli(command, 'rollcall', 'why', name, ...seeds, '--json'))
  expect([await why('leaving'), await why('witness')]).toMatchObject([
    { cause: 'left' },
    { cause: null, incidents: [] },
  ])
  const { entries } = JSON.parse(await cli('current', 'rollcall', 'history', ...seeds, '--json'))
  expect(entries).toMatchObject([{ kind: 'removal', names: ['leaving'] }])
})
