import { describe, expect, it } from 'vitest'
import { Cluster } from '../../../src/index.ts'
import { formatPeers } from '../../../src/runtime/saved-peers/format.ts'
import { Town } from '../../cluster/virtual-clusters.ts'

const GOOD = formatPeers('test', [{ address: { host: '10.9.9.9', port: 7390 }, seenAtMs: 0 }])

describe.each([false, true])('A member with only a seedsFile, with thread: %s,', (thread) => {
  async function start(contents) {
    const town = new Town()
    const surroundings = town.process('lone')
    const file = surroundings.storedFile('peers.json')
    if (contents !== undefined) await town.settled(file.replace(contents))
    const cluster = new Cluster({ name: 'lone', cluster: 'test', thread, seedsFile: 'peers.json' }, surroundings)
    cluster.on('warning', () => {})
    const { joined } = await town.settled(cluster.start({ joinTimeoutMs: 500 }))
    return { town, cluster, joined, file }
  }

  it('founds a cluster if there is no file', async () => {
    expect((await start()).joined).toBe(true)
  })

  it.each([
    ['is cut short', GOOD.slice(0, -5)],
    ['is not its own', `// peers\n${GOOD}`],
  ])('has not joined until a peer finds it, if the file %s', async (_, contents) => {
    const { town, cluster, joined, file } = await start(contents)
    await town.run(60_000)
    expect([joined, cluster.joined, await town.settled(file.read())]).toEqual([false, false, contents])
    await town.settled(town.make('peer', { seeds: cluster.self.address }).start())
    await town.run(5000)
    expect([cluster.joined, cluster.size]).toEqual([true, 2])
  })
})
