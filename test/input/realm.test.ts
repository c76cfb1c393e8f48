import { runInNewContext as foreign } from 'node:vm'
import { describe, expect, it } from 'vitest'
import { Cluster } from '../../src/index.ts'
import { Town } from '../cluster/virtual-clusters.ts'

describe('Values of another realm', () => {
  it('arrive as metadata and as messages', async () => {
    const town = new Town()
    const [sender, receiver] = await town.members(2)
    const received = []
    receiver.on('message', ({ data }) => received.push(data))
    const value = foreign('({ list: [{ bytes: Uint8Array.of(7) }] })')
    sender.send(receiver.self.name, value)
    await town.settled(sender.setMetadata(value))
    await town.run(1000)
    const expected = { list: [{ bytes: Uint8Array.of(7) }] }
    expect([receiver.member(sender.self.name).metadata, ...received]).toEqual([
      expected,
      { list: [{ bytes: Buffer.of(7) }] },
    ])
  })

  it('serve as options and keys', () => {
    const { keys } = new Cluster(foreign('({ keys: [new Uint8Array(32)] })'))
    expect(keys.fingerprints).toEqual(new Cluster({ keys: [new Uint8Array(32)] }).keys.fingerprints)
  })

  it.each([
    'new Map',
    'new (class Object {})',
    'new (class extends Array {})',
    'Object.create({ a: 1 })',
    'new Int8Array',
  ])('are refused if they are not plain: %s', (code) => {
    expect(() => new Cluster({ metadata: foreign(code) })).toThrow('is of class')
  })
})
