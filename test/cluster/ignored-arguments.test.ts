import { describe, expect, it } from 'vitest'
import { Cluster, ownersOf, prometheusText } from '../../src/index.ts'
import { ORDINARY_KEY } from '../ordinary.ts'
import { FakeSurroundings } from './fakes.ts'
import { Town } from './virtual-clusters.ts'

const handler = () => {}
const { signal } = new AbortController()

const MISTAKES = {
  'peers() takes no filter': (cluster) => cluster.peers({ role: 'db' }),
  'members() takes no filter': (cluster) => cluster.members(({ state }) => state === 'alive'),
  'departed() takes no filter': (cluster) => cluster.departed('api-1'),
  'send(name, data)': (cluster) => cluster.send('m1', 'paid', { id: 7 }),
  'broadcast(data)': (cluster) => cluster.broadcast('paid', undefined, 7),
  'setMetadata(metadata)': (cluster) => cluster.setMetadata('role', 'api'),
  'presence.set(key, value)': (cluster) => cluster.presence.set('user', 1, { ttl: 60 }),
  'keys.add(key)': (cluster) => cluster.keys.add(ORDINARY_KEY, 'ab'.repeat(32)),
  'on(event, handler)': (cluster) => cluster.on('join', handler, { signal }),
  'once(event, handler)': (cluster) => cluster.topic('t').once('gap', handler, { signal }),
  concurency: (cluster) => cluster.topic('t').subscribe(handler, { concurency: 1 }),
  lables: (cluster) => prometheusText(cluster.stats(), { lables: { zone: 'a' } }),
  AbortSignal: (cluster) => ownersOf(cluster.members(), 'key', signal),
}

describe('An argument that would be ignored', () => {
  it.each(Object.entries(MISTAKES))('is refused: %s', async (named, call) => {
    const refusal = { code: 'ROLLCALL_OPTIONS', message: expect.stringContaining(named) }
    await expect(async () => call(new Cluster({}, new FakeSurroundings()))).rejects.toMatchObject(refusal)
  })

  it('rejects publish(), which delivers nothing', async () => {
    const town = new Town()
    const [sender, receiver] = await town.members(2)
    const heard = []
    receiver.topic('orders').subscribe((data) => heard.push(data))
    const { publish } = sender.topic('orders')
    await expect(publish('paid', { id: 7 })).rejects.toThrow('publish(data) takes no further argument')
    await town.settled(Promise.all(['a', 'b'].map(publish)))
    await town.run(1000)
    expect(heard).toEqual(['a', 'b'])
  })

  it('is no mistake if it is undefined, or what map() adds', async () => {
    const town = new Town()
    const [sender, receiver] = await town.members(2)
    const heard = []
    receiver.on('message', ({ data }) => heard.push(data))
    expect(['a', 'b'].map(sender.send.bind(sender, 'm1'))).toEqual([true, true])
    sender.send('m1', 'c', undefined)
    expect(() => sender.send('m1', 'ids', 0, [7])).toThrow('no further argument')
    await town.run(100)
    expect(heard).toEqual(['a', 'b', 'c'])
  })
})
