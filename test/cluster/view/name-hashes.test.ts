import { describe, expect, it } from 'vitest'
import { KNOWN_BYTES_LIMIT, knownNameBytes, nameHashes } from '../../../src/cluster/view/name-hashes.ts'
import { hashText } from '../../../src/protocol/tools/hash.ts'

const listOf = (prefix, length) => Array.from({ length }, (_, index) => ({ name: `${prefix}-7d9f8b6c54-${index}` }))
const isRight = (list, seed) => nameHashes(list, seed).every((hash, at) => hash >>> 0 === hashText(list[at].name, seed))

describe('The hashes of names', () => {
  it('are right when lists share names, repeat them or change', () => {
    const pods = listOf('api', 20)
    const odd = ['', 'a', 'a', '', 'ab', 'a', '\ud83d', 'api'].map((name) => ({ name }))
    const lists = [pods, pods.toSpliced(3, 1), pods.toReversed(), odd, [], [...odd, ...pods], pods]
    expect(lists.map(isRight)).toEqual(lists.map(() => true))
    pods[5].name = 'another'
    expect(isRight(pods, 1)).toBe(true)
  })

  it('take bounded memory while names come and go', () => {
    let most = 0
    for (let deployment = 0; deployment < 200; deployment++) {
      expect(isRight(listOf(`api-${deployment}`, 100), deployment)).toBe(true)
      most = Math.max(most, knownNameBytes())
    }
    expect(most).toBeLessThan(1.25 * KNOWN_BYTES_LIMIT)
  })

  it('stay remembered for a list that is larger than the limit', () => {
    const [large, small] = [listOf('api', 7000), listOf('worker', 10)]
    for (const list of [large, small, large, small]) nameHashes(list, 1)
    expect(knownNameBytes()).toBeGreaterThan(KNOWN_BYTES_LIMIT)
    // Forgets the large list, which other tests in this process must not find.
    for (let index = 0; knownNameBytes() > KNOWN_BYTES_LIMIT; index++)
      nameHashes([{ name: `${index}`.repeat(10_000) }], 1)
  })
})
