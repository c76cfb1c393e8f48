import { describe, expect, it } from 'vitest'
import { findingsOf, type Told } from './findings.ts'

const NAMES = ['a', 'b', 'c', 'd']

/** All know one another from the beginning. */
const JOINED: readonly Told[] = NAMES.flatMap((observer) =>
  NAMES.filter((about) => about !== observer).map((about) => ({ observer, about, what: 'join' as const, atMs: 0 })))

function leave(observer: string, about: string, atMs: number): Told {
  return { observer, about, what: 'leave', atMs }
}

describe('What a soak finds', () => {
  it('is when the last of the others removed each that was killed', () => {
    const told = [...JOINED, leave('a', 'd', 1500), leave('b', 'd', 1700), leave('c', 'd', 1600)]
    expect(findingsOf(told, new Map([['d', 1000]]), 9000)).toEqual({ goneAfterMs: [700], removedAlive: [] })
  })

  it('is the whole time where somebody never removed it, unless that one died itself', () => {
    const told = [...JOINED, leave('a', 'd', 1500), leave('b', 'd', 1700), leave('a', 'c', 2900), leave('b', 'c', 3000)]
    expect(findingsOf(told, new Map([['d', 1000]]), 9000).goneAfterMs).toEqual([8000])
    expect(findingsOf(told, new Map([['d', 1000], ['c', 1200]]), 9000).goneAfterMs).toEqual([700, 1800])
  })

  it('is who was removed while it ran, each once, and not again when it dies', () => {
    const told = [...JOINED, leave('a', 'd', 500), leave('b', 'd', 600), leave('c', 'd', 1600)]
    expect(findingsOf(told, new Map([['d', 1000]]), 9000)).toEqual({ goneAfterMs: [600], removedAlive: ['d'] })
  })
})
