import { describe, expect, it } from 'vitest'
import { firstHosts } from '../../../sim/scenario/scenario.ts'
import { Cluster } from '../../../src/index.ts'
import { CHOICES, draw, MILDEST } from './conditions.ts'
import { memberOptions } from './members.ts'

function membersOf(conditions) {
  return firstHosts({ members: 20 }).map((host) => memberOptions(host, { ...MILDEST, members: 20, ...conditions }))
}

describe('The members of a comparison', () => {
  it.each(['names', 'keys', 'metadata'])('mostly have ordinary %s, also under a theme', (name) => {
    const values = Array.from({ length: 1000 }, (_, index) => draw(2 * index)[name])
    expect(new Set(values)).toEqual(new Set(CHOICES[name]))
    expect(values.filter((value) => value === MILDEST[name]).length).toBeLessThan(500)
  })

  it.each(['ordinary', 'mixed', 'largest'])('each have their own %s metadata', (metadata) => {
    expect(new Set(membersOf({ metadata }).map((options) => new Cluster(options).self.metadata)).size).toBe(20)
  })

  it('reach the limit of metadata', () => {
    const [{ metadata }] = membersOf({ metadata: 'largest' })
    expect(() => new Cluster({ metadata: `${metadata}x` })).toThrow('512')
  })

  it('have default names, except the voters of a lease', () => {
    expect(membersOf({ names: 'default' }).filter(({ name }) => name)).toEqual([])
    expect(membersOf({ names: 'default', lease: true }).filter(({ name }) => name)).toHaveLength(3)
  })
})
