import { describe, expect, it } from 'vitest'
import { Town } from './virtual-clusters.ts'

/** A name that stands for all members there are, as that of a headless service of Kubernetes does. */
function pods(): { readonly town: Town; readonly names: string[]; readonly seeds: () => readonly string[] } {
  const names: string[] = []
  const seeds = (): readonly string[] => {
    if (names.length === 0) throw new Error('no such name')
    return names
  }
  return { town: new Town(), names, seeds }
}

describe('The only member, whose seeds are itself', () => {
  it('has joined as soon as their name is known, though that came after the start, and stays so', async () => {
    const { town, names, seeds } = pods()
    const only = town.make('only', { seeds })
    expect(await town.settled(only.start())).toEqual({ joined: false, size: 1 })
    expect(only.joined).toBe(false)
    names.push(only.self.address)
    await town.run(5000)
    const seen = new Set<boolean>()
    for (let times = 0; times < 600; times++) {
      seen.add(only.joined)
      await town.run(100 + (times % 7) / 10)
    }
    expect([...seen]).toEqual([true])
  })

  it('has joined again when all others have been stopped', async () => {
    const { town, names, seeds } = pods()
    const [one, other] = [town.make('one', { seeds }), town.make('other', { seeds })]
    const started = [one.start(), other.start()]
    await town.run(100)
    names.push(one.self.address, other.self.address)
    await town.settled(Promise.all(started))
    await town.settled(Promise.all([one.waitFor('other'), other.waitFor('one')]))
    await town.settled(other.leave())
    names.pop()
    await town.run(60_000)
    expect([one.size, one.joined]).toEqual([1, true])
  })

  it('has not joined while another seed is silent', async () => {
    const { town, names, seeds } = pods()
    const one = town.make('one', { seeds })
    const start = one.start()
    await town.run(100)
    names.push(one.self.address, '10.255.255.1')
    await town.settled(start)
    const seen = new Set<boolean>()
    for (let times = 0; times < 600; times++) {
      seen.add(one.joined)
      await town.run(100 + (times % 7) / 10)
    }
    expect([...seen]).toEqual([false])
  })
})
