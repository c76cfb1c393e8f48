import { describe, expect, it } from 'vitest'
import { Cluster, metricFamilies } from '../../src/index.ts'

describe('metricFamilies', () => {
  const cluster = new Cluster({ host: '127.0.0.1', port: 0 })

  it('applies the prefix and the common labels', () => {
    const families = metricFamilies({ prefix: 'shop_', labels: { cluster: 'a"b' } })
    const leaves = families.find(({ name }) => name === 'shop_leaves_total')
    expect(leaves).toMatchObject({ type: 'counter', labelNames: ['cluster', 'reason'] })
    expect(leaves.samples({ ...cluster.stats(), leaves: { left: 2 } })).toEqual([
      { labels: { cluster: 'a"b', reason: 'left' }, value: 2 },
    ])
  })

  it('declares the labels of a metric that has no series yet', () => {
    const keys = metricFamilies().find(({ name }) => name === 'rollcall_keys')
    expect(keys.labelNames).toEqual(['fingerprint'])
    expect(keys.samples(cluster.stats())).toEqual([])
  })

  it.each([
    ['options must be', () => metricFamilies('shop_')],
    ['prefix must be', () => metricFamilies({ prefix: '1' })],
    ['labels.state', () => metricFamilies({ labels: { state: 'x' } })],
    ['cluster.stats()', () => metricFamilies()[0].samples(cluster)],
    ['cluster.stats()', () => metricFamilies()[0].samples()],
  ])('rejects invalid input with "%s"', (message, call) => {
    expect(call).toThrow(
      expect.objectContaining({ code: 'ROLLCALL_OPTIONS', message: expect.stringContaining(message) }),
    )
  })
})
