/**
 * What a stranger can do who knows the format and holds no secret: members may be deceived for a while, but they neither flood
 * nor stall, nor are they led to flood others.
 */
import { describe, expect, it } from 'vitest'
import type { Machine } from '../../sim/machine/machine.ts'
import type { Network } from '../../sim/network/network.ts'
import type { Cluster } from '../../src/api/cluster.ts'
import { MOST_AHEAD_MS } from '../../src/protocol/members/admission.ts'
import { compareNames } from '../../src/protocol/members/table.ts'
import {
  type Address, type ClaimState, type Incarnation, type Instance, type Message, type Update,
} from '../../src/protocol/types.ts'
import { TAIL_LIMIT, UPDATE_LIMIT } from '../../src/wire/limits.ts'
import { encodeMetadata } from '../../src/wire/metadata.ts'
import { addressOf, type Caught, claimOf, type Stranger, Town } from '../cluster/virtual-clusters.ts'
import { claim, CODEC, NO_DIGEST, nonce, sequence, update } from '../protocol/support.ts'
import { IS_FULL, sample } from '../full.ts'

const LAST_INSTANCE = 'ffffffffffffffff' as Instance

const HELLO: Message = { kind: 'hello', nonce: nonce(1), purpose: 'repair' }

/** What is said of a life that is long over, in few bytes. */
function staleClaim(cluster: Cluster): Update {
  return { claim: claimOf(cluster, { state: 'failed', incarnation: 0 as Incarnation }), accuser: undefined, refused: false }
}

function pingFor({ self }: Cluster): Message {
  return { kind: 'ping', sequence: sequence(7), target: self.name, targetInstance: self.instance as Instance, digest: NO_DIGEST }
}

function pingReqFor({ name, instance }: { readonly name: string; readonly instance: string }, address: Address): Message {
  return { kind: 'ping-req', sequence: sequence(7), target: name, targetInstance: instance as Instance, address }
}

describe('C2 A claim at the highest incarnation that counts', () => {
  const states: readonly ClaimState[] = ['left', 'failed', 'suspect', 'alive']
  const cases = states.flatMap((state) => [[state, 'another life'], [state, 'this life']] as const)

  it.each(cases)('causes no flood: %s, about %s of a member', async (state, which) => {
    const town = new Town()
    const members = await town.members(5)
    const [first, second] = members as readonly [Cluster, Cluster]
    const stranger = await town.insider(first)
    await town.run(20_000)
    const calm = await town.packetsIn(60_000, members)
    const instance = which === 'another life' ? LAST_INSTANCE : (second.self.instance as Instance)
    const forged = claimOf(second, { state, instance, incarnation: (first.self.incarnation + MOST_AHEAD_MS) as Incarnation })
    stranger.gossip(addressOf(first), { claim: forged, accuser: state === 'suspect' ? 'accuser' : undefined, refused: false })
    const after = await town.packetsIn(60_000, members)
    expect(after).toBeLessThanOrEqual(2 * calm + 100)
    // If it was believed, the member had to speak above it. That another life runs is not, before that life has answered.
    const isBelieved = which === 'this life' || state === 'failed' || state === 'left'
    expect(second.self.incarnation > forged.incarnation).toBe(isBelieved)
    expect(await town.packetsIn(60_000, members)).toBeLessThanOrEqual(2 * calm + 100)
  })
})

describe('An address that has proved nothing', () => {
  const metadata = 'x'.repeat(500)

  const kinds = ['gossip', 'ping', 'ping-req', 'hello'] as const

  it.each(kinds)('A1 draws at most three times the bytes of a %s with 24 stale claims', async (kind) => {
    const town = new Town()
    const members = await town.members(25, { metadata })
    const [first, ...others] = members
    const [second] = others as [Cluster, ...Cluster[]]
    const stranger = await town.stranger()
    const messages: Readonly<Record<typeof kind, Message>> = {
      gossip: { kind: 'gossip' }, ping: pingFor(first), 'ping-req': pingReqFor(second.self, addressOf(second)), hello: HELLO,
    }
    const sent = stranger.send(addressOf(first), messages[kind], ...others.map(staleClaim))
    await town.run(20_000)
    expect(stranger.inbox.flatMap(({ packet }) => packet.updates).length).toBeGreaterThan(1)
    expect(stranger.caughtBytes).toBeLessThanOrEqual(3 * sent)
  })

  it.each([0, 1, 2, 3, 6])('A1 draws at most three times the bytes of a hello with %i of them, however long names are', async (stale) => {
    const town = new Town()
    const first = town.make('n'.repeat(96), { metadata })
    await town.settled(first.start())
    const others = Array.from({ length: 6 }, (_, index) => town.make(`m${index}`, { metadata, seeds: [first.self.address] }))
    await town.settled(Promise.all(others.map((cluster) => cluster.start())))
    const stranger = await town.stranger()
    const sent = stranger.send(addressOf(first), HELLO, ...others.slice(0, stale).map(staleClaim))
    await town.run(20_000)
    expect(stranger.inbox.length).toBeGreaterThan(0)
    expect(stranger.caughtBytes).toBeLessThanOrEqual(3 * sent)
  })

  it('A2 is sent no list for a cookie that it made up', async () => {
    const town = new Town()
    const [first] = await town.members(3)
    const stranger = await town.stranger()
    const cookie = new Uint8Array(16)
    for (const after of ['', 'm0', 'm1']) {
      stranger.send(addressOf(first), { kind: 'want', nonce: nonce(1), cookie, after, credit: 32 })
    }
    await town.run(10_000)
    expect(stranger.inbox).toEqual([])
    expect(first.stats().protocol.ignored.cookie).toBe(3)
  })
})

describe('A3 A request to probe in another’s stead', () => {
  /** Two who have nothing to say to each other by themselves for minutes. */
  const quiet = { probeIntervalMs: 600_000, seedIntervalMs: 3_600_000 }

  async function quietPair(town: Town): Promise<readonly [Cluster, Cluster]> {
    const members = await town.members(2, quiet)
    // Probes have a random phase, so this waits for a minute without any to come round again.
    await town.run(2 * quiet.probeIntervalMs)
    for (let minute = 0; minute < 10; minute++) if ((await town.packetsIn(60_000, members)) === 0) break
    await town.run(quiet.probeIntervalMs - 60_000)
    expect(await town.packetsIn(20_000, members)).toBe(0)
    return members as unknown as readonly [Cluster, Cluster]
  }

  it('that names another address never makes a member send there', async () => {
    const town = new Town()
    const [first, second] = await quietPair(town)
    const [stranger, victim] = [await town.stranger(), await town.stranger('victim')]
    const { name, instance } = second.self
    const targets = [second.self, { name: 'nobody', instance }, { name, instance: LAST_INSTANCE }, first.self]
    for (const target of targets) stranger.send(addressOf(first), pingReqFor(target, victim.address))
    await town.run(20_000)
    expect(victim.inbox).toEqual([])
    // The first of them was followed, to where the member is; the others were not.
    expect(stranger.inbox.map(({ packet: { message } }) => message.kind)).toEqual(['ack'])
    expect(first.stats().protocol.ignored.stranger).toBe(3)
  })

  it('for a life that is held draws one ping, and its answer back', async () => {
    const town = new Town()
    const [first, second] = await quietPair(town)
    const stranger = await town.stranger()
    stranger.send(addressOf(first), pingReqFor(second.self, addressOf(second)))
    const counts = [await town.packetsIn(20_000, [first, second]), stranger.inbox.length]
    expect(counts).toEqual([3, 1])
    expect(stranger.inbox[0]).toMatchObject({ packet: { message: { kind: 'ack', sequence: 7, relayed: { name: 'm1' } } } })
  })

  it('for a life that does not answer draws one ping, and nothing else', async () => {
    const town = new Town()
    const [first] = await quietPair(town)
    const [stranger, mute] = [await town.stranger(), await town.stranger('mute')]
    const held = update('mute', { life: 9, address: mute.address })
    mute.answers = true
    stranger.gossip(addressOf(first), held)
    await town.run(20_000)
    expect(first.member('mute')).toBeDefined()
    mute.answers = false
    const before = mute.inbox.length
    stranger.send(addressOf(first), pingReqFor(held.claim, mute.address))
    await town.run(20_000)
    expect(mute.inbox.slice(before).map(({ packet: { message } }) => message.kind)).toEqual(['ping'])
    expect(stranger.inbox).toEqual([])
  })
})

describe('A4 50,000 claims that somebody failed', () => {
  const CLAIMS = 50_000
  const A_DATAGRAM = 25

  it.runIf(IS_FULL)('of whom nobody has heard leave hardly anything to be passed on, and the members as they were', async () => {
    const town = new Town()
    const members = await town.members(3)
    const [first] = members
    const stranger = await town.stranger()
    const depths: number[] = []
    for (let done = 0; done < CLAIMS; done += A_DATAGRAM) {
      const claims = Array.from({ length: A_DATAGRAM }, (_, index) => update(`ghost${done + index}`, { state: 'failed' }))
      stranger.gossip(addressOf(first), ...claims)
      if (done % 5000 !== 0) continue
      await town.run(5)
      depths.push(...members.map((cluster) => cluster.stats().queues.updates))
    }
    await town.run(1000)
    depths.push(...members.map((cluster) => cluster.stats().queues.updates))
    expect(first.stats().received.accepted).toBeGreaterThan(CLAIMS / A_DATAGRAM)
    expect(Math.max(...depths)).toBeLessThan(100)
    for (const cluster of members) {
      expect(cluster.members().map(({ name, state }) => `${name} ${state}`)).toEqual(['m0 alive', 'm1 alive', 'm2 alive'])
    }
  })
})

describe('A5 A seed that does not mean well', () => {
  /** Names that follow one another in the order of lists. */
  const ordered = Array.from({ length: 9000 }, (_, index) => `n${index}`).sort(compareNames)
  const record = CODEC.encodeUpdate(update('nobody', { state: 'failed' }))

  type Want = Extract<Message, { kind: 'want' }>
  type Answer = (want: Want, send: (after: string, through: string, records: number) => void) => void

  const places = new Map(ordered.map((name, index) => [name, index + 1]))
  const placeOf = (after: string): number => places.get(after) ?? 0

  const answers: readonly (readonly [string, Answer])[] = [
    ['gives no page at all', () => {}],
    ['gives pages that go nowhere', (want, send) => send(want.after, want.after, 1)],
    ['gives pages that begin at the start again', (want, send) => send(want.after, '', 1)],
    ['gives pages that go backwards', (want, send) => send(want.after, ordered[Math.max(0, placeOf(want.after) - 5)] as string, 1)],
    ['gives the same page for ever', (_want, send) => send('', ordered[0] as string, 1)],
    ['gives full pages without end', (want, send) => {
      let after = want.after
      for (let page = 0; page < want.credit; page++) {
        const through = ordered[placeOf(after)]
        if (through === undefined) return
        send(after, through, 30)
        after = through
      }
    }],
  ]

  function pretendToBeASeed(stranger: Stranger, answer: Answer): void {
    stranger.whenCaught = ({ packet: { message }, from }: Caught) => {
      if (message.kind === 'hello') {
        stranger.send(from, { kind: 'challenge', nonce: message.nonce, cookie: new Uint8Array(16), digest: { ...NO_DIGEST, count: 2 } })
      } else if (message.kind === 'want') {
        const { nonce: asked } = message
        answer(message, (after, through, records) => {
          const page: Message = { kind: 'page', nonce: asked, after, through, last: false }
          stranger.sendEncoded(from, page, Array.from({ length: records }, () => record))
        })
      }
    }
  }

  it.each(answers)('%s, and does not keep a newcomer from joining through another seed', async (_what, answer) => {
    const town = new Town()
    const [first] = await town.members(2)
    const stranger = await town.stranger()
    pretendToBeASeed(stranger, answer)
    const newcomer = town.make('x', { seeds: [`${stranger.address.host}:${stranger.address.port}`, first.self.address] })
    // The bad one is the quicker one, and so the first whose list is asked for.
    const { network } = town.world
    for (const [name, latencyMs] of [['m0', 60], ['stranger', 20]] as const) {
      network.link(network.named(name) as Machine, network.named('x') as Machine, { latencyMs })
    }
    expect(await town.settled(newcomer.start({ joinTimeoutMs: 5000 }))).toEqual({ joined: true, size: 3 })
    expect(stranger.inbox.some(({ packet }) => packet.message.kind === 'want')).toBe(true)
  })
})

/** Metadata: a text of so many letters. */
function textOf(letters: number): Uint8Array {
  const encoded = encodeMetadata('x'.repeat(letters))
  if (!encoded.ok) throw new Error(encoded.problem)
  return encoded.bytes
}

describe('R2 A list of the largest records', () => {
  it('is given whole, by and to members with the longest names', async () => {
    const town = new Town()
    const longest = (prefix: string): string => prefix.padEnd(96, 'n')
    const address = { host: '2001:db8:1111:2222:3333:4444:5555:6666', port: 65_535 }
    const names = Array.from({ length: 40 }, (_, index) => longest(`r${index}`))
    // The feature bits, no keys, and a binary that fills the rest.
    const tail = new Uint8Array(TAIL_LIMIT)
    tail.set([0x94, 0, 0xcd, 0x01, 0x3f, 0xc0, 0xc4, TAIL_LIMIT - 8])
    // Every fourth is as large as can be, the others leave all kinds of room on a page.
    const records = names.map((name, index): Update => {
      const known = claim(name, { state: index % 4 === 0 ? 'suspect' : 'alive', metadata: textOf(index % 4 === 0 ? 509 : 12 * index), address: { ...address, port: address.port - index } })
      return { claim: { ...known, tail }, accuser: index % 4 === 0 ? longest('accuser') : undefined, refused: false }
    })
    expect(Math.max(...records.map((each) => CODEC.encodeUpdate(each).length))).toBeGreaterThan(UPDATE_LIMIT - 12)
    // Nobody is there to answer for them, so the first member gets them as the list of its seed.
    const stranger = await town.stranger()
    const inOrder = records.toSorted((one, other) => compareNames(one.claim.name, other.claim.name))
    stranger.whenCaught = ({ packet: { message }, from }) => {
      if (message.kind === 'hello') stranger.send(from, { kind: 'challenge', nonce: message.nonce, cookie: new Uint8Array(16), digest: { ...NO_DIGEST, count: 2 } })
      if (message.kind !== 'want') return
      const done = inOrder.findIndex((each) => each.claim.name === message.after) + 1
      for (const [index, each] of inOrder.entries()) {
        if (index < done || index >= done + message.credit) continue
        const after = inOrder[index - 1]?.claim.name ?? ''
        stranger.send(from, { kind: 'page', nonce: message.nonce, after, through: each.claim.name, last: each === inOrder.at(-1) }, each)
      }
    }
    const first = town.make(longest('m0'), { seeds: [`${stranger.address.host}:${stranger.address.port}`] }, 'm0')
    void first.start()
    await town.settled(first.waitFor((members) => members.length === 31), 1000)
    const newcomer = town.make(longest('x'), { seeds: [first.self.address] }, 'x')
    expect(await town.settled(newcomer.start(), 1000)).toEqual({ joined: true, size: 32 })
    // Suspects are not listed before they answer.
    expect(newcomer.peers().map(({ name }) => name)).toEqual([longest('m0'), ...names.filter((_, index) => index % 4 !== 0)].sort())
  })
})

describe('N5 Two lives of a name that met after a partition', () => {
  /** Which of the two does not reach the other. */
  const cuts: readonly (readonly [string, (network: Network, older: Machine, younger: Machine) => void])[] = [
    ['the older does not reach the younger', (network, older, younger) => network.cut([older], [younger])],
    ['the younger does not reach the older', (network, older, younger) => network.cut([younger], [older])],
    ['neither reaches the other', (network, older, younger) => {
      network.cut([older], [younger])
      network.cut([younger], [older])
    }],
  ]

  const cases = sample([1, 2, 3]).flatMap((seed) => cuts.map(([what, cut]) => [seed, what, cut] as const))

  it.each(cases)('come to rest over those who reach both (seed %i): %s', async (seed, _what, cut) => {
    const town = new Town(seed)
    const members = await town.members(4)
    const { network } = town.world
    const hosts = members.map((cluster) => network.named(cluster.self.name) as Machine)
    const [older, younger] = [network.add('older'), network.add('younger')]
    network.partition([[...hosts.slice(0, 2), older], [...hosts.slice(2), younger]])
    await town.run(30_000)
    const seeds = members.map((cluster) => cluster.self.address)
    const lives: Cluster[] = []
    for (const host of [older, younger]) {
      const life = town.make('x', { seeds }, host.name)
      lives.push(life)
      await town.settled(life.start())
    }
    await town.run(20_000)
    for (const cluster of members) expect(cluster.size).toBe(3)

    network.healAll()
    cut(network, older, younger)
    const told = members.map((cluster) => storyOf(cluster, 'x'))
    await town.run(60_000)
    // Each saw the name go from one to the other and back once or twice, and it stays with the one that was there first.
    for (const story of told) expect(story.length).toBeLessThanOrEqual(6)
    expect(told.some((story) => story.length > 0)).toBe(true)
    expect(lives.map(({ state }) => state)).toEqual(['running', 'running'])
    for (const cluster of members) expect(cluster.member('x')?.instance).toBe(lives[0]?.self.instance)
    await town.run(600_000)
    for (const cluster of members) expect(cluster.member('x')?.instance).toBe(lives[0]?.self.instance)
    // Once it is gone, the other is back.
    await town.settled((lives[0] as Cluster).leave())
    await town.run(30_000)
    for (const cluster of members) expect(cluster.member('x')?.instance).toBe(lives[1]?.self.instance)
  })
})

describe('N3 A newcomer whose name is taken', () => {
  it('is refused, though the one who has it cannot be reached from where it is, and nobody hears of it', async () => {
    const town = new Town()
    const members = await town.members(4)
    const seeds = members.map((cluster) => cluster.self.address)
    const holder = town.make('x', { seeds }, 'older')
    await town.settled(holder.start())
    await town.run(10_000)
    const { network } = town.world
    network.cut([network.add('younger')], [network.named('older') as Machine])
    const told = members.map((cluster) => storyOf(cluster, 'x'))
    const newcomer = town.make('x', { seeds }, 'younger')
    const refusal = { code: 'ROLLCALL_NAME_TAKEN', holder: { name: 'x', address: holder.self.address } }
    await expect(town.settled(newcomer.start())).rejects.toMatchObject(refusal)
    await town.run(30_000)
    expect([told.flat(), holder.state]).toEqual([[], 'running'])
  })
})

/** What a cluster tells from now on about one name. */
function storyOf(cluster: Cluster, name: string): readonly string[] {
  const story: string[] = []
  cluster.on('join', (member) => member.name === name && story.push('join'))
  cluster.on('leave', (member, reason) => member.name === name && story.push(`leave ${reason}`))
  return story
}
