import { once } from 'node:events'
import { expect, it } from 'vitest'
import { Cluster } from '../../../src/index.ts'
import { realSurroundings } from '../../../src/net/surroundings.ts'

it.each([
  ['ENOSPC', 'free some space'],
  ['EDQUOT', 'free some space'],
  ['EIO', 'check the disk'],
  ['EROFS', 'choose a path on a writable volume'],
  ['ENOENT', 'create its directory'],
])('If writing the saved peers fails with %s, the remedy is to %s', async (code, remedy) => {
  const replace = () => Promise.reject(Object.assign(new Error('write failed'), { code }))
  const storedFile = (path: string) => ({ path, read: async () => undefined, replace })
  const local = { cluster: 'shop', host: '127.0.0.1', port: 0 }
  await using peer = new Cluster(local)
  await peer.start()
  const options = { ...local, seeds: peer.self.address, seedsFile: 'peers.json' }
  await using cluster = new Cluster(options, { ...realSurroundings(), storedFile })
  const [[warning]] = await Promise.all([once(cluster, 'warning'), cluster.start()])
  expect(warning).toMatchObject({ code: 'ROLLCALL_SEEDS_FILE', message: expect.stringContaining(remedy) })
})
