/** What services say to each other where one of them does not list the other, or is not ready to hear it. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import type { Cluster } from '../../../../src/api/cluster.ts'
import { HOLD_MS } from '../../../../src/features/shared/intake/hold.ts'
import type { Message } from '../../../../src/cluster/client/message.ts'
import { Town } from '../../../cluster/virtual-clusters.ts'

const wordsOf = ({ from, data }: Message): string => `${from.name} ${String(data)}`

interface Pair {
  readonly town: Town
  /** Lists m1 once its metadata is `ready`. */
  readonly choosy: Cluster
  readonly hidden: Cluster
  /** What either service hears, as `m0 hears send 1`. Both answer all questions. */
  readonly heard: string[]
}

async function choosyPair(): Promise<Pair> {
  const town = new Town()
  const choosy = town.make('m0', { admit: ({ metadata }) => metadata === 'ready' })
  await town.settled(choosy.start())
  const hidden = town.make('m1', { seeds: [choosy.self.address], metadata: 'starting' })
  const heard: string[] = []
  for (const cluster of [choosy, hidden]) {
    cluster.on('message', ({ how, data, reply }) => {
      heard.push(`${cluster.self.name} hears ${how} ${String(data)}`)
      reply('yes')
    })
  }
  await town.settled(hidden.start())
  // By then m0 knows it.
  await town.run(1000)
  return { town, choosy, hidden, heard }
}

describe('A member that is hidden', () => {
  it('is nobody to whom something can be said, or whom one can ask', async () => {
    const { town, choosy, heard } = await choosyPair()
    expect(choosy.send('m1', 1)).toBe(false)
    await expect(town.settled(choosy.ask('m1', 2))).rejects.toMatchObject({ code: 'ROLLCALL_NO_MEMBER' })
    expect(await town.settled(choosy.askAll(3, { timeoutMs: 60_000 }).next(), 100)).toEqual({ value: undefined, done: true })
    await town.run(1000)
    expect(heard).toEqual([])
  })

  it('is heard once it is listed, if that is soon, and never hours later', async () => {
    const { town, hidden, heard } = await choosyPair()
    hidden.send('m0', 'outdated')
    await town.run(HOLD_MS)
    hidden.send('m0', 'recent')
    await town.settled(hidden.setMetadata('ready'))
    await town.run(1000)
    expect(heard).toEqual(['m0 hears send recent'])
  })

  it('is not heard because it was listed before it failed and came back', async () => {
    let admits = true
    const sim = new Simulation({ seed: 1, members: 3, options: (name) => (name === 'm0' ? { admit: () => admits } : {}) })
    const heard: unknown[] = []
    sim.cluster('m0').on('message', ({ data }) => heard.push(data))
    await sim.run(5000)
    sim.partition(['m2'])
    await sim.run(20_000)
    admits = false
    sim.heal()
    await sim.run(20_000)
    expect(sim.cluster('m0').members().map(({ name }) => name)).toEqual(['m0', 'm1'])
    expect(sim.cluster('m2').send('m0', 'here I am')).toBe(true)
    await sim.run(1000)
    expect(heard).toEqual([])
  })
})

describe('A service that listens late', () => {
  it('hears what was said in the last seconds, in order, and nothing that is older', async () => {
    const town = new Town()
    const [a, b] = await town.members(2)
    a.send('m1', 'outdated')
    await town.run(61_000)
    for (const data of ['one', 'two']) {
      a.send('m1', data)
      await town.run(10)
    }
    const heard: string[] = []
    b?.on('message', (message) => heard.push(wordsOf(message)))
    await town.run(10)
    expect(heard).toEqual(['m0 one', 'm0 two'])
  })

  it('hears each message once: all handlers are told together, and who listens once gets the next one next time', async () => {
    const town = new Town()
    const [a, b] = (await town.members(2)) as unknown as readonly [Cluster, Cluster]
    for (const data of [1, 2]) {
      a.send('m1', data)
      await town.run(10)
    }
    const heard: string[] = []
    const listen = (message: Message): void => void heard.push(wordsOf(message))
    b.once('message', listen).once('message', listen)
    await town.run(10)
    expect(heard).toEqual(['m0 1', 'm0 1'])
    b.on('message', listen)
    await town.run(10)
    b.on('message', listen)
    await town.run(10)
    expect(heard).toEqual(['m0 1', 'm0 1', 'm0 2'])
  })

  it.each([false, true])('hears all of many, with thread: %s', async (thread) => {
    const town = new Town()
    const [a, b] = await town.members(2, { thread })
    const numbers = Array.from({ length: 1000 }, (_, index) => index)
    for (const number of numbers) a.send('m1', number)
    await town.run(200)
    const heard: unknown[] = []
    b?.on('message', ({ data }) => heard.push(data))
    await town.run(1000)
    expect(heard).toEqual(numbers)
  })

  it('hears nothing after its end', async () => {
    const town = new Town()
    const [a, b] = await town.members(2)
    a.send('m1', 1)
    await town.run(10)
    const heard: unknown[] = []
    b?.on('message', ({ data }) => heard.push(data))
    void b?.close()
    await town.run(10)
    expect(heard).toEqual([])
  })

  it('is told in simulations as it is in production', async () => {
    const sim = new Simulation({ seed: 1, members: 2, warm: true })
    await sim.run(2000)
    const answer = sim.cluster('m0').ask('m1', '?')
    await sim.run(50)
    sim.cluster('m1').on('message', ({ reply }) => reply('here'))
    expect(await sim.settle(answer, { withinMs: 5000 })).toBe('here')
  })
})

describe('A service whose functions return promises, which may reject', () => {
  it('is told so by warnings, and what they are asked about is refused', async () => {
    const town = new Town()
    const first = town.make('m0')
    await town.settled(first.start())
    const returns = (): Promise<never> => Promise.reject(new Error('too late'))
    // Its own metadata is read by the same function, and refused at once.
    expect(() => town.make('m1', { readMetadata: returns })).toThrow(expect.objectContaining({ code: 'ROLLCALL_METADATA_TYPE' }))
    const second = town.make('m1', { seeds: [first.self.address], readMessage: returns, readMetadata: (raw) => (raw === 'own' ? raw : returns()), metadata: 'own' })
    const warnings: string[] = []
    second.on('warning', ({ code, message }) => warnings.push(`${code} ${/read\w+ returned a promise/.exec(message)?.[0]}`))
    await town.settled(second.start())
    await town.settled(first.waitFor('m1'))
    expect([second.size, warnings]).toEqual([1, ['ROLLCALL_METADATA_TYPE readMetadata returned a promise']])
    await town.settled(first.setMetadata('own'))
    first.send('m1', 1)
    await town.run(1000)
    expect([second.size, warnings.at(-1), second.stats().refused]).toMatchObject([2, 'ROLLCALL_MESSAGE readMessage returned a promise', { metadata: 1, messages: 1 }])
  })
})

describe('An answer that readMessage refuses', () => {
  it('is an error for who has asked that member, follows the other replies where all were asked, and is warned about', async () => {
    const town = new Town()
    const readMessage = (raw: unknown): unknown => {
      if (raw === 'nonsense') throw new TypeError('not understood')
      return raw
    }
    const [asker, ...others] = await town.members(3, { readMessage })
    for (const [index, other] of others.entries()) other.on('message', ({ reply }) => reply(index === 0 ? 'nonsense' : 'fine'))
    const warnings: string[] = []
    asker.on('warning', ({ message }) => warnings.push(message))
    const answers: string[] = []
    const read = async (): Promise<void> => {
      for await (const { from, data } of asker.askAll('?', { timeoutMs: 60_000 })) answers.push(`${from.name} ${String(data)}`)
    }
    await expect(town.settled(read(), 1000)).rejects.toMatchObject({ code: 'ROLLCALL_MESSAGE' })
    expect([answers, warnings]).toEqual([['m2 fine'], [expect.stringMatching(/^a reply from "m1" .* cannot be read \(not understood\)/)]])
    const refusal = { code: 'ROLLCALL_MESSAGE', message: 'the reply from "m1" cannot be read (not understood)', cause: new TypeError('not understood') }
    await expect(town.settled(asker.ask('m1', '?'))).rejects.toMatchObject(refusal)
    expect(asker.stats().refused.messages).toBe(2)
  })
})
