/** The table "What success promises" of messaging.md: each call, with a slow, a hung and a leaving receiver. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { MIB, range } from '../features/topics/support.ts'
import { ordinaryOptions } from '../ordinary.ts'
import type { ContractDriver, ContractWorld } from './world.ts'

/** A false positive on a busy machine would be a loss. */
const PATIENT = { probeIntervalMs: 1000, probeTimeoutMs: 500, suspicionFactor: 20 }
const LONG = { timeoutMs: 30_000 }
const SHORT = { timeoutMs: 300 }

/** It has the least budget, 32 MiB, and no memory for more than a few pending calls: a share of any limit counts as free. */
const SMALL_PROCESS = {
  memoryLimits: () => ({ heapBytes: 64 * MIB, containerBytes: Infinity }),
  heap: () => ({ usedBytes: 64 * MIB, limitBytes: 0, totalBytes: 64 * MIB }),
}

/** Together they exceed the queue of such a receiver. */
const BODY = new Uint8Array(200_000)
const BURST = range(65)

export function deliveryContract(driver: ContractDriver): void {
  describe(`What success promises over ${driver.title}:`, () => {
    let world: ContractWorld
    /** `a` makes the calls, and `c` is a healthy receiver beside `b`. */
    let a, b, c
    /** The IDs that the handlers of `b` have finished, and its warnings. */
    let handled, warnings
    let database: Promise<void> | undefined

    const settle = (promise) => world.settle(promise, 60_000)
    const sleep = (timeoutMs) => a.waitFor('nobody', { timeoutMs }).catch(() => {})
    const until = (isDone) =>
      settle(
        (async () => {
          while (!isDone() && a.state === 'running') await sleep(10)
        })(),
      )

    async function save([id]) {
      await database
      await sleep(5)
      handled.push(id)
      return id
    }

    /** Returns how to end it. */
    function hang() {
      const { promise, resolve } = Promise.withResolvers<void>()
      database = promise
      return resolve
    }

    async function start(name, surroundings = {}) {
      const seeds = name === 'a' ? [] : [a.self.address]
      const cluster = world.make({ name, seeds, ...ordinaryOptions(name), ...PATIENT }, surroundings)
      await settle(cluster.on('warning', ({ code }) => name === 'b' && warnings.push(code)).start())
      return cluster
    }

    beforeEach(async () => {
      world = driver.open()
      handled = []
      warnings = []
      database = undefined
      a = await start('a')
      b = await start('b', SMALL_PROCESS)
      c = await start('c')
      b.method('save').handle(save)
      b.on('message', async ({ data, reply }) => reply(await save(data)))
      c.on('message', ({ reply }) => reply('from c'))
      await settle(Promise.all([a, b, c].map((member) => member.waitFor(3))))
    })
    afterEach(() => world.end())

    describe.each([
      ['call()', (id, options) => a.method('save').call('b', [id], options)],
      ['ask()', (id, options) => a.ask('b', [id], options)],
    ])('%s', (_, request) => {
      it('resolves once a slow handler has finished', async () => {
        const finished = range(5).map(async (id) => handled.includes(await request(id, LONG)))
        expect(await settle(Promise.all(finished))).toEqual(range(5).map(() => true))
      })

      it('rejects beside a hung handler, and none that cannot have run does', async () => {
        const recover = hang()
        const errors = await settle(Promise.all(range(30).map((id) => request(id, SHORT).catch((error) => error))))
        recover()
        await until(() => handled.length > 0)
        await settle(sleep(100))
        expect(errors.filter((error) => !(error instanceof Error))).toEqual([])
        expect(handled.filter((id) => errors[id].mayHaveRun !== true)).toEqual([])
      })

      it('is answered by a member that leaves', async () => {
        const replies = Promise.all(range(5).map((id) => request(id, LONG)))
        expect(await settle(Promise.all([replies, b.leave()]))).toEqual([range(5), expect.anything()])
      })
    })

    it('call() is refused once hung calls have used up the memory, and works again afterwards', async () => {
      const recover = hang()
      const call = (id) => a.method('save').call('b', [id, BODY], LONG)
      const first = call(0)
      const refusal = { mayHaveRun: false, remote: { reason: 'refused', code: 'ROLLCALL_OVERFLOW' } }
      await expect(settle(call(1))).rejects.toMatchObject(refusal)
      recover()
      await settle(first.then(() => sleep(10)).then(() => call(2)))
      expect([handled, warnings]).toEqual([[0, 2], ['ROLLCALL_OVERFLOW']])
    })

    describe.each([
      ['askAll()', {}],
      ['askAll() with to', { to: () => true }],
    ])('%s', (_, filter) => {
      async function askAll(options) {
        const names = []
        try {
          for await (const { from } of a.askAll([0], { ...filter, ...options })) names.push(from.name)
          return { names: names.sort((one, other) => one.localeCompare(other)) }
        } catch (error) {
          return { names, error }
        }
      }

      it('ends with the reply of a slow handler', async () => {
        expect(await settle(askAll(LONG))).toEqual({ names: ['b', 'c'] })
      })

      it('throws after the other replies beside a hung handler', async () => {
        hang()
        const error = { code: 'ROLLCALL_TIMEOUT', message: expect.stringMatching(/no reply from "b" .*"to".* catch /) }
        expect(await settle(askAll({ timeoutMs: 2000 }))).toMatchObject({ names: ['c'], error })
      })

      it('ends quietly if a member leaves without its reply', async () => {
        hang()
        const [outcome] = await settle(Promise.all([askAll(LONG), b.leave({ timeoutMs: 500 }).catch(() => {})]))
        expect(outcome).toEqual({ names: ['c'] })
      })
    })

    describe('send()', () => {
      const sendBurst = () => expect(BURST.filter((id) => a.send('b', [id, BODY]))).toEqual(BURST)

      it('reaches a slow handler in order, and an ask() follows it', async () => {
        sendBurst()
        await settle(a.ask('b', ['last'], LONG))
        expect([handled, warnings]).toEqual([[...BURST, 'last'], []])
      })

      it('returns false beside a hung handler, which later gets all that was accepted', async () => {
        const recover = hang()
        b.method('ping').handle(() => 'pong')
        sendBurst()
        // The call passes what is stopped, so all else has arrived by its reply.
        expect(await settle(a.method('ping').call('b', null, LONG))).toBe('pong')
        expect(a.send('b', ['refused'])).toBe(false)
        recover()
        await until(() => handled.length === BURST.length)
        expect(handled).toEqual(BURST)
      })

      it('to oneself is finished in order by a slow member that leaves', async () => {
        const accepted = BURST.filter((id) => b.send('b', [id, BODY]))
        await settle(b.leave(LONG))
        expect([handled, accepted.length > 40]).toEqual([accepted, true])
      })

      it('is finished by a member that leaves', async () => {
        sendBurst()
        await settle(b.leave(LONG))
        expect([handled, warnings]).toEqual([BURST, []])
      })
    })

    describe('publish()', () => {
      let published

      async function publishAll() {
        for (const id of BURST)
          published = await a
            .topic('rows')
            .publish([id, BODY])
            .then(() => id + 1)
      }

      beforeEach(async () => {
        published = 0
        b.topic('rows').subscribe(save, { concurrency: 1 })
        await settle(b.method('save').call('b', ['subscribed']))
        handled = []
      })

      it('reaches a slow handler in order', async () => {
        await settle(publishAll())
        await until(() => handled.length === BURST.length)
        expect([handled, warnings]).toEqual([BURST, []])
      })

      it('waits for a hung handler, which later gets all that was accepted', async () => {
        const recover = hang()
        const publishing = publishAll()
        await settle(sleep(1000))
        expect(published).toBeLessThan(BURST.length / 2)
        recover()
        await settle(publishing)
        await until(() => handled.length === BURST.length)
        expect(handled).toEqual(BURST)
      })

      it('is finished by a member that leaves', async () => {
        await settle(Promise.all(range(20).map((id) => a.topic('rows').publish([id, BODY]))))
        await settle(b.leave(LONG))
        expect([handled, warnings]).toEqual([range(20), []])
      })
    })

    describe('broadcast()', () => {
      const broadcastAll = () => settle(Promise.all(range(30).map((id) => a.broadcast([id]))))

      it.each(['slow', 'hung'])('resolves beside a %s handler, which gets it once', async (state) => {
        const recover = state === 'hung' ? hang() : undefined
        await broadcastAll()
        recover?.()
        await until(() => handled.length >= 30)
        expect(handled.toSorted((one, other) => one - other)).toEqual(range(30))
      })

      it('resolves beside a member that leaves, and reaches the others', async () => {
        let received = 0
        c.on('message', () => received++)
        const left = b.leave()
        await broadcastAll()
        await settle(left)
        await until(() => received >= 30)
        expect(received).toBe(30)
      })
    })
  })
}
