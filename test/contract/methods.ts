/** `cluster.method()`: a member's own handler behaves like a peer's. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { type ContractDriver, type ContractWorld, stage } from './world.ts'

const PATIENT = { timeoutMs: 60_000 }

const soldOut = () => Object.assign(new Error('no seat is left'), { code: 'SOLD_OUT', expose: true })

/** Rejects as `fetch` and `setTimeout` do when their signal aborts. */
const untilAborted = (signal) =>
  new Promise((_, reject) =>
    signal.addEventListener('abort', () => reject(new Error('aborted', { cause: signal.reason }))),
  )

export function methodsContract(driver: ContractDriver): void {
  describe(`a method over ${driver.title}`, () => {
    let world: ContractWorld
    const { first, joined } = stage(() => world)
    const errorOf = (call) =>
      world.settle(
        call.then(
          () => expect.unreachable(),
          (error) => error,
        ),
      )

    beforeEach(() => {
      world = driver.open()
    })

    afterEach(async () => {
      const { uncaught } = world
      await world.end()
      expect(uncaught).toEqual([])
    })

    describe.each([
      ['itself', 'a'],
      ['a peer', 'b'],
    ])('on %s', (_title, name) => {
      async function start(options = {}) {
        const caller = await first(options)
        const callee = name === 'a' ? caller : await joined(caller, { name, ...options })
        await world.settle(caller.waitFor(name))
        const warnings = []
        callee.on('warning', (warning) => warning.code === 'ROLLCALL_REMOTE' && warnings.push(warning))
        const call = (method, data?, given = {}) => caller.method(method).call(name, data, { ...PATIENT, ...given })
        return { caller, callee, warnings, call }
      }

      it('replies with what its own handler returns, apart from readMessage and the message event', async () => {
        const { caller, callee, call } = await start({ readMessage: (raw) => `read ${raw}` })
        const heard = []
        callee.on('message', ({ data, reply }) => (heard.push(data), reply('reply')))
        callee.method('double', { read: Number }).handle((number) => 2 * number)
        callee.method('echo').handle(async (data, { from }) => ({ from: from.name, data }))
        callee.method('same').handle((data) => data)
        const calls = [call('double', '21'), call('echo', [new Date(5)]), call('same'), call('same', null)]
        expect(await world.settle(Promise.all(calls))).toEqual([
          42,
          { from: 'a', data: [new Date(5)] },
          undefined,
          null,
        ])
        expect(await world.settle(caller.ask(name, 'ask', { ...PATIENT, local: true }))).toBe('read reply')
        expect(heard).toEqual(['read ask'])
      })

      it('never changes large data that a handler or a caller has kept', async () => {
        const { callee, call } = await start()
        const sent = Array.from({ length: 12 }, (_, index) => Buffer.alloc(60_000 - 100 * index, `${index},`))
        const [kept, replies] = [[], []]
        callee.method('keep').handle(async (data) => (kept.push(data), data))
        for (const data of sent.slice(0, 6)) replies.push(await world.settle(call('keep', data)))
        replies.push(...(await world.settle(Promise.all(sent.slice(6).map((data) => call('keep', data))))))
        const isIntact = (data, index) => data.equals(sent[index]) && data.buffer.byteLength === data.length
        expect([kept.map(isIntact), replies.map(isIntact)]).toEqual([sent.map(() => true), sent.map(() => true)])
      })

      it('starts its handlers in order with those of ask(), after call() has returned', async () => {
        const { caller, callee, call } = await start()
        const seen = []
        callee.on('message', ({ data, reply }) => reply(seen.push(data)))
        callee.method('note').handle((data) => seen.push(data))
        const calls = [call('note', 1), caller.ask(name, 2, { ...PATIENT, local: true }), call('note', 3)]
        expect(seen).toEqual([])
        await world.settle(Promise.all(calls))
        expect(seen).toEqual([1, 2, 3])
      })

      it('rejects with the failure of the other end, but not with its stack', async () => {
        const { callee, call, warnings } = await start()
        function secretFrame() {
          throw soldOut()
        }
        callee.method('throws').handle(secretFrame)
        callee.method('rejects').handle(async () => secretFrame())
        callee.method('refuses', { read: secretFrame }).handle(() => 'ran')
        callee.method('stopped').handle(() => 'ran')()
        const thrown = { message: 'no seat is left', code: 'SOLD_OUT' }
        const missing = { reason: 'no-handler', message: expect.stringContaining('handle()'), code: undefined }
        for (const [method, mayHaveRun, remote] of [
          ['throws', true, { reason: 'threw', ...thrown }],
          ['rejects', true, { reason: 'threw', ...thrown }],
          ['refuses', false, { reason: 'refused', ...thrown }],
          ['stopped', false, missing],
          ['unknown', false, missing],
        ]) {
          const error = await errorOf(call(method))
          expect(error).toMatchObject({ code: 'ROLLCALL_REMOTE', mayHaveRun, remote })
          expect(error.message).toContain(`${JSON.stringify(method)}: ${error.remote.message}`)
          expect(`${error.stack} ${JSON.stringify(error)}`).not.toContain('secretFrame')
        }
        expect(warnings).toEqual([])
      })

      it('warns where its handler has a bug: an error that is not exposed, or a reply that cannot be sent', async () => {
        const { callee, call, warnings } = await start()
        const bug = new TypeError('x is not a function')
        callee.method('bug').handle(() => Promise.reject(bug))
        callee.method('map').handle(() => new Map())
        const { reason, message, code } = (await errorOf(call('bug'))).remote
        expect([reason, message, code]).toEqual(['threw', bug.message, undefined])
        expect((await errorOf(call('map'))).remote).toMatchObject({ reason: 'threw', code: 'ROLLCALL_MESSAGE' })
        expect(warnings.map(({ cause }) => cause)).toEqual([bug, expect.objectContaining({ code: 'ROLLCALL_MESSAGE' })])
      })

      it('passes the reply through readReply', async () => {
        const { caller, callee } = await start()
        const cause = new Error('not a number')
        const readReply = (raw) => {
          if (typeof raw !== 'number') throw cause
          return raw + 1
        }
        callee.method('same').handle((data) => data)
        const same = caller.method('same', { readReply })
        expect(await world.settle(same.call(name, 1, PATIENT))).toBe(2)
        const error = await errorOf(same.call(name, 'text', PATIENT))
        expect(error).toMatchObject({ code: 'ROLLCALL_MESSAGE', mayHaveRun: true, cause })
      })

      describe.each(['call', 'ask'])("aborts the handler's signal of %s()", (how) => {
        it.each([
          ['abort', 'ROLLCALL_TIMEOUT'],
          ['timeout', 'ROLLCALL_TIMEOUT'],
          ['leave', name === 'a' ? 'ROLLCALL_STATE' : 'ROLLCALL_NO_MEMBER'],
          ['close', 'ROLLCALL_STATE'],
        ])('at a %s, which is no failure', async (end, code) => {
          const { caller, callee, call, warnings } = await start()
          let onStart
          const started = new Promise((resolve) => (onStart = resolve))
          const work = ({ signal }) => {
            const aborted = untilAborted(signal)
            onStart({ signal, aborted })
            return aborted
          }
          callee.on('message', work)
          callee.method('work').handle((_, context) => work({ ...context }))
          const controller = new AbortController()
          const options = { signal: controller.signal, timeoutMs: end === 'timeout' ? 500 : 60_000 }
          const request = how === 'call' ? call('work', 1, options) : caller.ask(name, 1, { ...options, local: true })
          request.catch(() => {})
          const { signal, aborted } = await world.settle(started)
          if (end !== 'timeout') expect(signal.aborted).toBe(false)
          if (end === 'abort') controller.abort()
          if (end === 'leave') await world.settle(caller.leave())
          if (end === 'close') await world.settle(callee.close())
          expect((await errorOf(aborted)).cause).toMatchObject({ code })
          expect(warnings).toEqual([])
        })
      })

      it('gets a reply from a handler that has just called leave()', async () => {
        const { callee, call } = await start()
        callee.method('drain').handle(() => (void callee.leave(), 'leaving'))
        expect(await world.settle(call('drain'))).toBe('leaving')
      })
    })

    it('may get its handler on the line after start()', async () => {
      const a = await first()
      const b = world.make({ name: 'b', seeds: [a.self.address] })
      const calls: Promise<string>[] = []
      const call = (from, method) =>
        calls.push(
          from
            .method(method)
            .call('b', 1, PATIENT)
            .catch(({ remote }) => remote.reason),
        )
      a.once('join', () => (call(a, 'hello'), call(a, 'never')))
      b.once('join', () => call(b, 'hello'))
      await world.settle(b.start().then(() => b.method('hello').handle(() => 'hi')))
      await world.settle(a.waitFor('b'))
      expect((await world.settle(Promise.all(calls))).sort()).toEqual(['hi', 'hi', 'no-handler'])
    })

    it('has one handler at a time', async () => {
      const a = await first()
      const stop = a.method('who').handle(() => 'first')
      expect(() => a.method('who').handle(() => 'second')).toThrow(expect.objectContaining({ code: 'ROLLCALL_STATE' }))
      stop()
      a.method('who').handle(() => 'third')
      stop()
      expect(await world.settle(a.method('who').call('a', 1, PATIENT))).toBe('third')
    })

    it('has certainly not run if its call is refused here', async () => {
      const a = await first()
      const observer = await joined(a, { name: 'o', observe: true })
      const requests = [
        (from, ...values) => from.method('take').call(...values),
        (from, ...values) => from.ask(...values),
      ]
      for (const request of requests) {
        for (const [code, ...values] of [
          ['ROLLCALL_OPTIONS', a, a.self, 1],
          ['ROLLCALL_OPTIONS', a, 'a', 1, { timeout: 5 }],
          ['ROLLCALL_OPTIONS', a, 'a', 1, null],
          ['ROLLCALL_MESSAGE', a, 'a', new Map()],
          ['ROLLCALL_NO_MEMBER', a, 'nobody', 1],
          ['ROLLCALL_STATE', world.make({ name: 'idle' }), 'idle', 1],
          ['ROLLCALL_STATE', observer, 'a', 1],
        ])
          expect(await errorOf(request(...values))).toMatchObject({ code, mayHaveRun: false })
      }
    })
  })
}
