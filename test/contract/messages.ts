/** What users of `Cluster` rely on when their services speak to each other. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { type Answer, Cluster, type Message } from '../../src/index.ts'
import type { ContractDriver, ContractWorld } from './world.ts'
import { stage } from './world.ts'

/** One byte over the limit once it is encoded. */
const OVERSIZE = 'x'.repeat(1_051_644)

/** Writes down what a cluster hears, as `a send "data"`. */
function heardBy(cluster: Cluster): string[] {
  const heard: string[] = []
  cluster.on('message', ({ from, how, data }) => heard.push(`${from.name} ${how} ${JSON.stringify(data)}`))
  return heard
}

export function messagesContract(driver: ContractDriver): void {
  describe(`services over ${driver.title}`, () => {
    let world: ContractWorld

    beforeEach(() => {
      world = driver.open()
    })

    afterEach(async () => {
      await world.end()
    })

    const { first, joined, trio } = stage(() => world)
    const nextAt = (cluster: Cluster): Promise<Message> => new Promise((resolve) => cluster.once('message', resolve))

    it('send plain data to one member, which alone hears it, and from whom', async () => {
      const [a, b, c] = await trio()
      const others = heardBy(c)
      const arrives = nextAt(b)
      expect(a.send('b', { flush: 'user:7', bytes: Uint8Array.of(1, 2) })).toBe(true)
      const message = await world.settle(arrives)
      expect(message).toMatchObject({ how: 'send', data: { flush: 'user:7', bytes: Buffer.of(1, 2) } })
      expect(message.from).toBe(b.member('a'))
      await world.settle(a.ask('c', 'still there?', { timeoutMs: 200 }).catch(() => {}))
      expect(others).toEqual(['a ask "still there?"'])
    })

    it('send, ask and reply with what a topic takes', async () => {
      const [a, b, c] = await trio()
      const row = { at: new Date(7), ratio: NaN, cut: '😀'.slice(0, 1), list: [undefined, -0] }
      const sent = { ...row, url: new URL('http://localhost/'), bytes: Buffer.of(1) }
      const received = { ...row, url: 'http://localhost/', bytes: Buffer.of(1) }
      for (const cluster of [b, c]) cluster.on('message', ({ data, reply }) => reply(data ?? sent))
      const arrives = nextAt(b)
      a.send('b', sent)
      const all = [(await world.settle(arrives)).data, await world.settle(a.ask('b', sent))]
      for (const to of [undefined, () => true]) all.push((await world.settle(a.askAll(null, { to }).next())).value.data)
      expect(all).toStrictEqual(Array(4).fill(received))
    })

    it('broadcast to all others, each of whom hears it once', async () => {
      const all = await trio()
      const heard = all.map(heardBy)
      const [a, b, c] = all
      const arrive = [nextAt(b), nextAt(c)]
      await world.settle(a.broadcast({ reload: true }))
      await world.settle(Promise.all(arrive))
      // Comparing brings nothing twice.
      await world.settle(a.waitFor('nobody', { timeoutMs: 1500 }).catch(() => {}))
      expect(heard).toEqual([[], ['a broadcast {"reload":true}'], ['a broadcast {"reload":true}']])
    })

    it('ask one member, whose handler runs once and may take its time to reply', async () => {
      const [a, b] = await trio()
      const heard = heardBy(b)
      b.on('message', async ({ how, data, reply }) => {
        await b.waitFor('nobody', { timeoutMs: 250 }).catch(() => {})
        if (how === 'ask') reply({ has: data })
      })
      expect(await world.settle(a.ask('b', 'job-9'))).toEqual({ has: 'job-9' })
      expect(heard).toEqual(['a ask "job-9"'])
    })

    it('are asked while they still get ready: the question waits for a handler, or for a reader of events()', async () => {
      const [a, b, c] = await trio()
      const answers = Promise.all(['b', 'c'].map((name) => a.ask(name, 'ready?', { timeoutMs: 4000 })))
      await world.settle(a.waitFor('nobody', { timeoutMs: 300 }).catch(() => {}))
      let isAdded = false
      b.on('message', ({ reply }) => reply(isAdded))
      isAdded = true
      void (async () => {
        for await (const event of c.events()) if (event.type === 'message') event.message.reply('read')
      })()
      expect(await world.settle(answers)).toEqual([true, 'read'])
    })

    it('ask all, and read the answers as they come, until all have answered', async () => {
      const [a, b, c] = await trio()
      for (const cluster of [b, c]) cluster.on('message', ({ reply, data }) => reply(`${cluster.self.name} ${String(data)}`))
      const answers: Answer[] = []
      const read = (async () => {
        for await (const answer of a.askAll('?', { timeoutMs: 60_000 })) answers.push(answer)
      })()
      await world.settle(read)
      expect(answers.map(({ from, data }) => [from.name, data]).sort()).toEqual([['b', 'b ?'], ['c', 'c ?']])
    })

    it('get an error after the replies where only some reply', async () => {
      const [a, b] = await trio()
      b.on('message', ({ reply }) => reply(1))
      const answers: unknown[] = []
      const read = (async () => {
        for await (const { from } of a.askAll(null, { timeoutMs: 200 })) answers.push(from.name)
      })()
      await expect(world.settle(read)).rejects.toMatchObject({ code: 'ROLLCALL_TIMEOUT', message: expect.stringMatching(/no reply from "c" .*"to".*catch/) })
      expect(answers).toEqual(['b'])
    })

    it('are told at once that there is nobody to ask, and when whom they ask is gone', async () => {
      const [a, b] = await trio()
      expect(a.send('nobody', 1)).toBe(false)
      await expect(world.settle(a.ask('nobody', 1))).rejects.toMatchObject({ code: 'ROLLCALL_NO_MEMBER' })
      await expect(world.settle(a.ask('a', 1))).rejects.toMatchObject({ code: 'ROLLCALL_NO_MEMBER', message: expect.stringMatching(/own name.*cluster\.self\.name/) })
      const arrives = nextAt(b)
      const refused = expect(a.ask('b', 1, { timeoutMs: 60_000 })).rejects.toMatchObject({ code: 'ROLLCALL_NO_MEMBER' })
      await world.settle(arrives)
      await world.settle(b.leave())
      await world.settle(refused)
    })

    it('wait no longer than they say, or than their signal allows', async () => {
      const [a] = await trio()
      await expect(world.settle(a.ask('b', 1, { timeoutMs: 20 }))).rejects.toMatchObject({ code: 'ROLLCALL_TIMEOUT' })
      const reason = new Error('no longer interested')
      await expect(world.settle(a.ask('b', 1, { signal: AbortSignal.abort(reason) }))).rejects.toBe(reason)
      const controller = new AbortController()
      const answers = a.askAll(1, { signal: controller.signal })
      controller.abort(reason)
      await expect(world.settle(answers.next())).rejects.toBe(reason)
    })

    it('are told what cannot be sent, and how large it is', async () => {
      const a = await first()
      const tooLarge = { code: 'ROLLCALL_MESSAGE', message: 'message takes 1003 bytes encoded, the limit is 900; a topic, send() and ask() take up to 1 MiB' }
      const data = 'x'.repeat(1000)
      expect(() => a.askAll(data)).toThrow(expect.objectContaining(tooLarge))
      await expect(a.broadcast(data)).rejects.toMatchObject(tooLarge)
      const overLimit = { code: 'ROLLCALL_MESSAGE', message: expect.stringContaining('the limit is 1051648') }
      expect(() => a.send('b', OVERSIZE)).toThrow(expect.objectContaining(overLimit))
      await expect(a.ask('b', OVERSIZE)).rejects.toMatchObject(overLimit)
      expect(() => a.send('b', { at: [new Map()] })).toThrow('message.at[0] is of class Map')
    })

    it('hear in observers too what is broadcast, but those cannot speak', async () => {
      const a = await first()
      const observer = await joined(a, { name: 'o', observe: true })
      const arrives = nextAt(observer)
      await world.settle(a.broadcast('news'))
      expect(await world.settle(arrives)).toMatchObject({ data: 'news', how: 'broadcast' })
      expect(() => observer.send('a', 1)).toThrow(expect.objectContaining({ code: 'ROLLCALL_STATE' }))
      await expect(observer.broadcast(1)).rejects.toMatchObject({ code: 'ROLLCALL_STATE' })
    })

    it('speak only while they are members: before and after, calls say so', async () => {
      const cluster: Cluster = world.make({ name: 'a' })
      await expect(cluster.broadcast(1)).rejects.toMatchObject({ code: 'ROLLCALL_STATE' })
      expect(cluster.send('b', 1)).toBe(false)
      await world.settle(cluster.start())
      await world.settle(cluster.broadcast('to nobody'))
      await world.settle(cluster.leave())
      await expect(cluster.ask('b', 1)).rejects.toMatchObject({ code: 'ROLLCALL_STATE' })
      expect(cluster.send('b', 1)).toBe(false)
    })

    it('hear what a member says right before it leaves', async () => {
      const [a, b, c] = await trio()
      const arrive = [a, b].map(nextAt)
      await world.settle(c.broadcast('bye'))
      await world.settle(c.leave())
      expect((await world.settle(Promise.all(arrive))).map(({ data }) => data)).toEqual(['bye', 'bye'])
    })

    it('may reply to all they hear: where nobody has asked, that does nothing', async () => {
      const [a, b] = await trio()
      const arrives = nextAt(b)
      a.send('b', 1)
      const { reply } = await world.settle(arrives)
      const warnings = []
      b.on('warning', ({ code }) => warnings.push(code))
      // A thread goes on probing and acknowledging meanwhile, but a reply would wait in its queue for an acknowledgement.
      const sent = () => (driver.thread ? b.stats().streams.queuedBytes : b.stats().sent.packets)
      const before = sent()
      reply(2)
      reply(OVERSIZE)
      expect([sent(), warnings]).toEqual([before, []])
    })

    it('are told when an answer cannot be sent, on both sides, and nothing is thrown where it is given', async () => {
      const [a, b, c] = await trio()
      const warnings: string[] = []
      b.on('warning', ({ code }) => warnings.push(code)).on('message', ({ reply }) => reply(OVERSIZE))
      c.on('message', ({ reply }) => reply('fits'))
      await expect(world.settle(a.ask('b', 1))).rejects.toMatchObject({ code: 'ROLLCALL_MESSAGE', message: 'the reply from "b" cannot be sent; see the ROLLCALL_MESSAGE warning on that member' })
      expect(warnings).toContain('ROLLCALL_MESSAGE')
      const answers: unknown[] = []
      await expect(world.settle((async () => {
        for await (const { from } of a.askAll(1, { timeoutMs: 60_000 })) answers.push(from.name)
      })())).rejects.toMatchObject({ code: 'ROLLCALL_MESSAGE' })
      expect(answers).toEqual(['c'])
    })

    it('ask by name: a member in its place is refused with what to write', async () => {
      const [a, b] = await trio()
      const mistaken = a.member('b') as unknown as string
      const refusal = { code: 'ROLLCALL_OPTIONS', message: expect.stringContaining('such as member.name') as string }
      await expect(a.ask(mistaken, 1)).rejects.toMatchObject(refusal)
      expect(() => a.send(mistaken, 1)).toThrow(expect.objectContaining(refusal))
      expect(b.state).toBe('running')
    })
  })
}
