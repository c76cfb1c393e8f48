/** `ask()` with `local`: a member's own handler behaves like a peer's. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { type ContractDriver, type ContractWorld, stage } from './world.ts'

const LOCAL = { local: true }
const PATIENT = { local: true, timeoutMs: 60_000 }

/** One byte over the limit once it is encoded. */
const OVERSIZE = 'x'.repeat(1_051_644)

export function localRequestsContract(driver: ContractDriver): void {
  describe(`a request with local over ${driver.title}`, () => {
    let world: ContractWorld
    const { first, joined } = stage(() => world)
    const codeOf = (call) => world.settle(call.catch(({ code }) => code))

    beforeEach(() => {
      world = driver.open()
    })

    afterEach(async () => {
      await world.end()
    })

    describe.each([
      ['itself', 'a'],
      ['a peer', 'b'],
    ])('to %s', (_title, name) => {
      async function start(options = {}) {
        const caller = await first(options)
        const callee = name === 'a' ? caller : await joined(caller, { name, ...options })
        await world.settle(caller.waitFor(name))
        return { caller, callee, ask: (data, given = {}) => caller.ask(name, data, { ...PATIENT, ...given }) }
      }

      it('reaches the handler in order, after ask() has returned', async () => {
        const { callee, ask } = await start()
        const seen = []
        callee.on('message', ({ from, how, data, reply }) => {
          seen.push([from === callee.member('a'), how, data])
          reply(`first ${String(data)}`)
          reply('second')
        })
        const replies = Promise.all([ask(1), ask(2)])
        expect(seen).toEqual([])
        expect(await world.settle(replies)).toEqual(['first 1', 'first 2'])
        expect(seen).toEqual([1, 2].map((data) => [true, 'ask', data]))
      })

      it('copies the request and the reply', async () => {
        const { callee, ask } = await start()
        const request = { at: new Date(7), url: new URL('http://localhost/'), bytes: Buffer.of(1), list: [1] }
        let received
        callee.on('message', ({ data, reply }) => {
          received = data
          const answer = { bytes: Uint8Array.of(2) }
          reply(answer)
          answer.bytes[0] = 9
        })
        const asked = ask(request)
        request.bytes[0] = 9
        request.list.push(9)
        const reply = await world.settle(asked)
        expect(received).toStrictEqual({
          at: new Date(7),
          url: 'http://localhost/',
          bytes: Buffer.of(1),
          list: [1],
        })
        expect(reply).toStrictEqual({ bytes: Buffer.of(2) })
      })

      it('passes the request and the reply through readMessage', async () => {
        const readMessage = (raw) => {
          if (typeof raw !== 'number') throw new Error('not a number')
          return raw + 1
        }
        const { callee, ask } = await start({ readMessage })
        callee.on('message', ({ data, reply }) => reply(data === 1 ? 'text' : data * 10))
        expect(await codeOf(ask('text'))).toBe('ROLLCALL_REMOTE')
        expect(await codeOf(ask(0))).toBe('ROLLCALL_MESSAGE')
        expect(await world.settle(ask(1))).toBe(21)
      })

      it('rejects a request or a reply that cannot be sent', async () => {
        const { callee, ask } = await start()
        callee.on('message', ({ data, reply }) => reply(data === 'large' ? OVERSIZE : new Map()))
        for (const data of [OVERSIZE, new Map(), 'large', 'map'])
          expect(await codeOf(ask(data))).toBe('ROLLCALL_MESSAGE')
      })

      it('waits for a first handler, but no longer than its timeout', async () => {
        const { callee, ask } = await start()
        const early = ask('early')
        expect(await codeOf(ask('brief', { timeoutMs: 50 }))).toBe('ROLLCALL_TIMEOUT')
        callee.on('message', ({ data, reply }) => reply(data))
        expect(await world.settle(early)).toBe('early')
      })

      it('rejects if the handler throws, which is an uncaught error', async () => {
        const { callee, ask } = await start()
        const error = new Error('broken handler')
        callee.on('message', ({ data, reply }) => {
          if (data === 'throw') throw error
          reply(data)
        })
        expect(await codeOf(ask('throw'))).toBe('ROLLCALL_REMOTE')
        expect(await world.settle(ask('next'))).toBe('next')
        expect(world.uncaught).toEqual([error])
      })

      it('rejects with the reason of its signal', async () => {
        const { callee, ask } = await start()
        const [reason, controller, seen] = [new Error('no longer needed'), new AbortController(), []]
        callee.on('message', ({ data }) => (seen.push(data), controller.abort(reason)))
        await expect(world.settle(ask('never sent', { signal: AbortSignal.abort(reason) }))).rejects.toBe(reason)
        await expect(world.settle(ask('sent', { signal: controller.signal }))).rejects.toBe(reason)
        expect(seen).toEqual(['sent'])
      })

      it.each(['leave', 'close'])('rejects when its caller ends with %s(), and afterwards', async (end) => {
        const { caller, callee, ask } = await start()
        callee.on('message', () => {})
        const open = ask(1).catch(({ code }) => code)
        const ended = caller[end]()
        expect(await codeOf(ask(2))).toBe('ROLLCALL_STATE')
        await world.settle(ended)
        expect(await open).toBe('ROLLCALL_STATE')
      })

      it('gets a reply from a handler that has just called leave()', async () => {
        const { callee, ask } = await start()
        callee.on('message', ({ reply }) => {
          void callee.leave()
          reply('leaving')
        })
        expect(await world.settle(ask('drain'))).toBe('leaving')
      })
    })

    it('is handled before a leave that follows it, but not within that call', async () => {
      const a = await first()
      let handled = 0
      a.on('message', async ({ data, reply }) => (handled++, reply(await data)))
      const replies = Promise.all([1, 2].map((data) => a.ask('a', data, PATIENT)))
      const left = a.leave()
      expect(handled).toBe(0)
      expect(await world.settle(replies)).toEqual([1, 2])
      await world.settle(left)
    })

    it('is withdrawn if it is aborted before its delivery', async () => {
      const a = await first()
      const [controller, seen] = [new AbortController(), []]
      a.on('message', ({ data, reply }) => (seen.push(data), reply(data)))
      const aborted = a.ask('a', 1, { ...LOCAL, signal: controller.signal })
      controller.abort()
      await world.settle(Promise.allSettled([aborted, a.ask('a', 2, PATIENT)]))
      expect(seen).toEqual([2])
    })

    it('lets timers fire while it is repeated without a pause', async () => {
      const a = await first()
      let isOver = false
      a.on('message', ({ reply }) => reply(isOver))
      a.waitFor('nobody', { timeoutMs: 5 }).catch(() => (isOver = true))
      const poll = async () => (await a.ask('a', 'over?', PATIENT)) || poll()
      expect(await world.settle(poll())).toBe(true)
    })

    it('is counted, and sends no packet', async () => {
      const a = await first()
      a.on('message', ({ reply }) => reply(1))
      await world.settle(a.ask('a', 1, PATIENT))
      expect(a.stats()).toMatchObject({
        sent: { packets: 0 },
        messaging: { sent: 1, received: 1, repliesSent: 1, repliesReceived: 1 },
      })
    })

    it('needs the option, a listed name and a running member', async () => {
      const a = await first()
      const refusal = { code: 'ROLLCALL_NO_MEMBER', message: expect.stringContaining('{ local: true }') }
      for (const options of [{}, { local: false }, { local: 'false' }])
        await expect(a.ask('a', 1, options)).rejects.toMatchObject(refusal)
      expect(await codeOf(a.ask('a', 1, { local: 'maybe' }))).toBe('ROLLCALL_OPTIONS')
      expect(await codeOf(a.ask('nobody', 1, LOCAL))).toBe('ROLLCALL_NO_MEMBER')
      expect(await codeOf(world.make({ name: 'idle' }).ask('idle', 1, LOCAL))).toBe('ROLLCALL_STATE')
      const observer = await joined(a, { name: 'o', observe: true })
      expect(await codeOf(observer.ask('o', 1, LOCAL))).toBe('ROLLCALL_STATE')
    })
  })
}
