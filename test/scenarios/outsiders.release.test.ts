/** What somebody without a place in the cluster achieves where nothing is sealed, so that all it says is well-formed. */
import { describe, expect, it } from 'vitest'
import type { Cluster } from '../../src/api/cluster.ts'
import { MOST_AHEAD_MS } from '../../src/protocol/members/admission.ts'
import { hashText } from '../../src/protocol/tools/hash.ts'
import { type Incarnation, INCARNATION_LIMIT, type Instance, type Update } from '../../src/protocol/types.ts'
import { addressOf, claimOf, Town } from '../cluster/virtual-clusters.ts'
import { claim, update } from '../protocol/support.ts'

function plain(of: Update['claim']): Update {
  return { claim: of, accuser: undefined, refused: false }
}

/** So many members whose only seed has left, and a stranger. */
async function seedless(count: number, options?: Parameters<Town['members']>[1]): Promise<{ readonly town: Town; readonly members: readonly Cluster[]; readonly stranger: Awaited<ReturnType<Town['stranger']>> }> {
  const town = new Town()
  const [seed, ...members] = await town.members(1 + count, options)
  await town.settled(seed.leave())
  await town.run(5000)
  return { town, members, stranger: await town.stranger() }
}

/** What is claimed of all members but one. */
function ofOthers(members: readonly Cluster[], to: Cluster, change: Parameters<typeof claimOf>[1]): readonly Update[] {
  return members.filter((member) => member !== to).map((of) => plain(claimOf(of, { incarnation: (of.self.incarnation + 1) as Incarnation, ...change })))
}

function expectWhole(members: readonly Cluster[]): void {
  const lives = members.map(({ self: { name, instance } }) => `${name} ${instance}`).sort()
  for (const { state, members: list } of members.map((cluster) => ({ state: cluster.state, members: cluster.members() }))) {
    expect([state, list.map(({ name, instance }) => `${name} ${instance}`).sort()]).toEqual(['running', lives])
  }
}

describe('C2 A datagram that says all members have left', () => {
  it.each([
    ['at the last incarnation there is', (): number => INCARNATION_LIMIT],
    ['at the highest that any member believes', ({ self }: Cluster): number => self.incarnation + MOST_AHEAD_MS],
    ['at the next one', ({ self }: Cluster): number => self.incarnation + 1],
  ])('removes nobody for longer than a moment: %s', async (_, incarnationFor) => {
    const town = new Town()
    const members = await town.members(10)
    const stranger = await town.stranger()
    const incarnation = incarnationFor(members[0]) as Incarnation
    for (const state of ['left', 'failed'] as const) {
      stranger.gossip(addressOf(members[0]), ...members.map((member) => plain(claimOf(member, { state, incarnation }))))
    }
    await town.run(2000)
    expectWhole(members)
    // And others go on hearing what they say.
    const changed = members[4] as Cluster
    await town.settled(changed.setMetadata('changed'))
    await town.run(1000)
    for (const member of members) expect(member.member('m4')?.metadata).toBe('changed')
  })
})

describe('D5 One who says to each member that all others have left', () => {
  it.each([
    ['as those lives', false, ''],
    ['as others of their names', true, ''],
    ['though they say much of themselves', false, 'x'.repeat(450)],
  ])('keeps them apart for a moment at most, though there is no seed any more: %s', async (_, isOther, metadata) => {
    const { town, members, stranger } = await seedless(7, { metadata })
    const claims = members.map((member, index) => plain(claimOf(member, {
      state: 'left', incarnation: (member.self.incarnation + 1) as Incarnation, ...(isOther && { instance: `bad000000000000${index}` as Instance }),
    })))
    for (const to of members) stranger.gossip(addressOf(to), ...claims.filter(({ claim: { name } }) => name !== to.self.name))
    await town.run(1000)
    expectWhole(members)
  })
})

describe('D5 One who says to each half that the other has left, by numbers for which none of them is a witness', () => {
  it('keeps them apart for a moment at most, though there is no seed any more', async () => {
    const { town, members, stranger } = await seedless(16)
    const place = ({ self: { name } }: Cluster): number => hashText(name)
    for (const [index, to] of members.entries()) {
      const list = [...members].sort((a, b) => place(a) - place(b))
      const others = members.filter((_, other) => (other < 8) !== (index < 8)).map((of) => {
        list.splice(list.indexOf(of), 1)
        const isWitness = (incarnation: number): boolean => {
          const first = Math.max(0, list.findIndex((each) => place(each) >= hashText(of.self.name, incarnation)))
          return [...list, ...list].slice(first, first + 5).includes(to)
        }
        let incarnation = of.self.incarnation + 1
        while (isWitness(incarnation)) incarnation++
        return plain(claimOf(of, { state: 'left', incarnation: incarnation as Incarnation }))
      })
      stranger.gossip(addressOf(to), ...others)
    }
    await town.run(1000)
    expectWhole(members)
  })
})

describe('D5 One who joins under many names, says that all others have left, and goes', () => {
  it('keeps them apart for a minute at most: those that should have told them were made up', async () => {
    const { town, members } = await seedless(8)
    // Only one peer is listed at each address.
    const aliases = await Promise.all(Array.from({ length: 100 }, (_, number) => town.stranger(`made-up-${number}`)))
    for (const [number, alias] of aliases.entries()) {
      const life = claim(`made-up-${number}`, { life: 1000 + number })
      alias.life = life
      alias.answers = true
      for (const to of members) alias.gossip(addressOf(to), plain({ ...life, address: alias.address }))
      if (number % 10 === 9) await town.run(100)
    }
    await town.run(3000)
    for (const { size } of members) expect(size).toBeGreaterThan(100)
    for (const to of members) aliases[99].gossip(addressOf(to), ...ofOthers(members, to, { state: 'left' }))
    for (const alias of aliases) alias.answers = false
    await town.run(90_000)
    expectWhole(members)
  })
})

describe('D5 One who says to each member that all others have left, and floods them with what is long outdated', () => {
  it('keeps them apart for a moment at most', async () => {
    const { town, members, stranger } = await seedless(9)
    const flooders = await Promise.all(Array.from({ length: 20 }, (_, index) => town.stranger(`flooder${index}`)))
    const flood = async (rounds: number): Promise<void> => {
      for (let round = 0; round < rounds; round++) {
        for (const to of members) for (const flooder of flooders) flooder.gossip(addressOf(to), ...ofOthers(members, to, { incarnation: 1 as Incarnation }))
        await town.run(100)
      }
    }
    await flood(10)
    for (const to of members) stranger.gossip(addressOf(to), ...ofOthers(members, to, { state: 'left' }))
    await flood(50)
    expectWhole(members)
  })
})

describe('D5 One who says to an observer that all members have left', () => {
  it('empties its list for a moment at most, though there is no seed any more', async () => {
    const town = new Town()
    const [seed, ...members] = await town.members(5)
    const observer = town.make('observer', { seeds: [seed.self.address], observe: true })
    await town.settled(observer.start())
    await town.settled(seed.leave())
    await town.run(5000)
    const stranger = await town.stranger()
    stranger.gossip(addressOf(observer), ...members.map((member) => plain(claimOf(member, { state: 'left', incarnation: (member.self.incarnation + 1) as Incarnation }))))
    await town.run(1000)
    expect(observer.members().map(({ name }) => name)).toEqual(members.map(({ self: { name } }) => name))
  })
})

describe('V1 One who says that members have left, and are somewhere else, where nobody answers', () => {
  it('keeps them apart for a moment at most', async () => {
    const town = new Town()
    const members = await town.members(8)
    const stranger = await town.stranger()
    const claims = members.flatMap((member) => {
      const moved = { incarnation: (member.self.incarnation + 1_000_000) as Incarnation, address: { host: '10.99.0.9', port: 7390 } }
      return [moved, { state: 'left', incarnation: (member.self.incarnation + 1) as Incarnation } as const].map((change) => plain(claimOf(member, change)))
    })
    for (const to of members) {
      const others = claims.filter(({ claim: { name } }) => name !== to.self.name)
      stranger.gossip(addressOf(to), ...others.slice(0, 8))
      stranger.gossip(addressOf(to), ...others.slice(8))
    }
    await town.run(1000)
    expectWhole(members)
  })
})

describe('N5 One who claims the names of all members, and answers for them', () => {
  it('ends none of them, is warned of, and loses the names once it is gone', async () => {
    const town = new Town()
    const members = await town.members(5)
    const warnings = members.map((member) => {
      const codes: string[] = []
      member.on('warning', ({ code }) => codes.push(code))
      return codes
    })
    await town.run(2000)
    const stranger = await town.stranger()
    stranger.answers = true
    for (let round = 1; round <= 3; round++) {
      for (const to of members) {
        for (const [index, of] of members.entries()) {
          const life = { instance: `bad000000000000${index}` as Instance, incarnation: (of.self.incarnation + 1000 * round) as Incarnation }
          stranger.life = { name: of.self.name, ...life }
          stranger.gossip(addressOf(to), plain(claimOf(of, { ...life, address: stranger.address })))
        }
      }
      await town.run(500)
    }
    expect(members.map(({ state }) => state)).toEqual(members.map(() => 'running'))
    for (const codes of warnings) expect(codes).toContain('ROLLCALL_NAME_TAKEN')
    stranger.answers = false
    await town.run(30_000)
    expectWhole(members)
  })
})

describe('D5 One who answers for all members at his own address, and then is silent', () => {
  it('does not lead them there for longer than a moment, though there is no seed any more', async () => {
    const { town, members, stranger } = await seedless(5)
    stranger.answers = true
    for (const to of members) {
      for (const of of members.filter((member) => member !== to)) {
        const incarnation = (of.self.incarnation + 5) as Incarnation
        stranger.life = { name: of.self.name, instance: of.self.instance as Instance, incarnation }
        stranger.gossip(addressOf(to), plain(claimOf(of, { incarnation, address: stranger.address })))
      }
    }
    await town.run(50)
    stranger.answers = false
    await town.run(10_000)
    const addresses = members.map(({ self: { address } }) => address)
    for (const member of members) expect(member.members().map(({ address }) => address)).toEqual(addresses)
  })
})

describe('H2 One who has taken the names of all members, and then is silent', () => {
  it('does not keep them apart, though there is no seed any more', async () => {
    const { town, members, stranger } = await seedless(5)
    stranger.answers = true
    for (let round = 1; round <= 10; round++) {
      for (const to of members) {
        for (const [index, of] of members.entries()) {
          if (of === to) continue
          const life = { instance: `bad000000000000${index}` as Instance, incarnation: (of.self.incarnation + 5) as Incarnation }
          stranger.life = { name: of.self.name, ...life }
          stranger.gossip(addressOf(to), plain(claimOf(of, { ...life, address: stranger.address })))
        }
      }
      await town.run(500)
    }
    stranger.answers = false
    await town.run(60_000)
    expectWhole(members)
  })
})

describe('V3 A datagram with made-up members, all at the address of somebody else', () => {
  it('sends there no more than three times its bytes', async () => {
    const town = new Town()
    const members = await town.members(20)
    const [stranger, victim] = [await town.stranger(), await town.stranger('victim')]
    const madeUp = Array.from({ length: 15 }, (_, index) => ({ ...update(`made-up-${index}`), claim: claim(`made-up-${index}`, { address: victim.address }) }))
    const sent = stranger.gossip(addressOf(members[0]), ...madeUp)
    await town.run(600_000)
    expect(victim.caughtBytes).toBeLessThanOrEqual(3 * sent)
    expectWhole(members)
  })
})

describe('V1 One who makes up a higher life of a newcomer’s name, where nobody is', () => {
  it('does not keep it out', async () => {
    const town = new Town()
    const members = await town.members(4)
    const stranger = await town.stranger()
    const newcomer = town.make('late', { seeds: [members[0].self.address] })
    const forge = (): void => {
      const madeUp = claim('late', { life: 0xdead, incarnation: members[0].self.incarnation + 1_000_000, address: { host: '10.9.9.9', port: 9 } })
      for (const member of members) for (let copies = 0; copies < 3; copies++) stranger.gossip(addressOf(member), plain(madeUp))
    }
    forge()
    const started = newcomer.start()
    forge()
    await town.settled(started)
    for (let second = 0; second < 5; second++) {
      forge()
      await town.run(1000)
    }
    expectWhole([...members, newcomer])
  })
})
