/** What the contract suite leaves out: the limits of methods, their counts, and the remote errors of `ask()`. */
import { describe, expect, it } from 'vitest'
import { Cluster, prometheusText } from '../../../../src/index.ts'
import { NAMES_LIMIT } from '../../../../src/features/messaging/direct/outcomes.ts'
import { podNames } from '../../../ordinary.ts'
import { startMembers } from '../../../support/members.ts'
import { range } from '../../topics/support.ts'

const [A, B] = podNames(2)

async function start(options = {}, count = 2) {
  const { sim } = await startMembers({ members: count, options: () => options, runMs: 1234 })
  return { sim, a: sim.cluster(A), b: sim.cluster(B), errorOf: (call) => sim.settle(call.catch((error) => error)) }
}

const fail = (thrown) => () => {
  throw thrown
}
const nonZero = (counts) => Object.fromEntries(Object.entries(counts).filter(([, count]) => count > 0))

describe('method()', () => {
  const cluster = new Cluster({ name: 'idle' })
  const refusal = expect.objectContaining({ code: 'ROLLCALL_OPTIONS' })

  it.each(['', '1st', '(ask)', '__proto__', 'a b', 'größe', 'x'.repeat(65), 'take\n', 7, undefined])(
    'refuses the name %j',
    (name) => expect(() => cluster.method(name)).toThrow(refusal),
  )

  it.each([null, () => {}, { read: true }, { reader: String }])('refuses the options %j', (options) =>
    expect(() => cluster.method('take', options)).toThrow(refusal),
  )

  it.each([[[undefined]], [[String, { read: String }]]])('refuses handle() with %j', (values) =>
    expect(() => cluster.method('take').handle(...values)).toThrow(refusal),
  )
})

describe('A method', () => {
  it('carries 1 MiB each way under the longest name', async () => {
    const { sim, a, b } = await start()
    const [name, large] = ['carts/v2:get.by_id-'.padEnd(64, 'x'), '0123456789abcdef'.repeat(65_536)]
    b.method(name).handle((data) => data)
    expect((await sim.settle(a.method(name).call(B, large, { timeoutMs: 20_000 }))) === large).toBe(true)
  })

  it('reaches 51 members, including its caller', async () => {
    const { sim, a } = await start({}, 51)
    for (const host of sim.hosts)
      sim
        .cluster(host)
        .method('who')
        .handle(() => host)
    const names = a.members().map(({ name }) => name)
    expect(await sim.settle(Promise.all(names.map((name) => a.method('who').call(name))))).toEqual(names)
    expect(names).toHaveLength(51)
  })

  it.each([
    ['a string', 'no', { message: 'no', code: undefined }],
    ['undefined', undefined, { message: 'undefined', code: undefined }],
    ['a numeric code', Object.assign(new Error('gone'), { code: 404 }), { message: 'gone', code: 404 }],
    ['a long code', Object.assign(new Error('x'), { code: 'x'.repeat(65) }), { message: 'x', code: undefined }],
    ['a long message', new Error('no '.repeat(1e6)), { message: `${'no '.repeat(200).slice(0, 500)}...` }],
    ['what cannot be read', new Proxy({}, { get: fail('trap') }), { message: 'the thrown value cannot be read' }],
  ])('survives a handler that throws %s', async (_, thrown, remote) => {
    const { a, b, errorOf } = await start()
    b.method('fail').handle(fail(thrown))
    expect((await errorOf(a.method('fail').call(B))).remote).toMatchObject({ reason: 'threw', ...remote })
  })

  it('reports the message of a plain object that its handler throws', async () => {
    const { a, b, errorOf } = await start()
    b.method('take').handle(fail({ code: 409, message: 'taken' }))
    expect((await errorOf(a.method('take').call(B, 1))).remote).toMatchObject({
      reason: 'threw',
      code: 409,
      message: 'taken',
    })
  })

  it("may have run if it is aborted with another call's error", async () => {
    const { sim, a, b, errorOf } = await start()
    const [charge, group] = [a.method('charge'), new AbortController()]
    b.method('charge').handle(() => new Promise(() => {}))
    const running = charge.call(B, 1, { signal: group.signal })
    await sim.run(37)
    const first = await errorOf(charge.call('gone', 1))
    group.abort(first)
    expect(await errorOf(running)).toMatchObject({ mayHaveRun: true, cause: first })
    expect([first.mayHaveRun, nonZero(a.stats().messaging.calls.charge)]).toEqual([false, { noMember: 1, aborted: 1 }])
  })

  it('keeps its place among messages after a call that has no handler', async () => {
    const { a, b, errorOf } = await start()
    const got = []
    b.method('take').handle((data) => void got.push(data))
    b.on('message', ({ data }) => got.push(data))
    const calls = [a.method('missing').call(B, 0), a.method('take').call(B, 'call')]
    a.send(B, 'message')
    await errorOf(Promise.allSettled(calls))
    expect(got).toEqual(['call', 'message'])
  })

  it('refuses a request whose read returns a promise', async () => {
    const { a, b, errorOf } = await start()
    b.method('take', { read: async (raw) => raw }).handle(() => 'ran')
    expect(await errorOf(a.method('take').call(B))).toMatchObject({ remote: { reason: 'refused' }, mayHaveRun: false })
  })

  it('says that a nested call may have run the outer handler, although its own has not', async () => {
    const { a, b, errorOf } = await start()
    b.method('outer').handle(() => b.method('inner').call('nobody'))
    const error = await errorOf(a.method('outer').call(B))
    expect(error).toMatchObject({ mayHaveRun: true, remote: { reason: 'threw', code: 'ROLLCALL_NO_MEMBER' } })
  })

  it.each([
    ['has left', (sim) => sim.leave(B)],
    ['was removed as failed', (sim) => sim.partition([B])],
  ])('says that its member %s after the handler began', async (words, fault) => {
    const { sim, a, b, errorOf } = await start({}, 3)
    b.method('hang').handle(() => new Promise(() => {}))
    const call = a.method('hang').call(B, 1, { timeoutMs: 60_000 })
    call.catch(() => {})
    await sim.run(100)
    fault(sim)
    const message = `"${B}" ${words} before its reply arrived`
    expect(await errorOf(call)).toMatchObject({ code: 'ROLLCALL_NO_MEMBER', mayHaveRun: true, message })
  })
})

describe('ask() rejects with ROLLCALL_REMOTE', () => {
  it('once all handlers have thrown, and their errors still go to onHandlerError', async () => {
    const reported = []
    const { sim, a, b, errorOf } = await start({ onHandlerError: (error) => reported.push(error) })
    b.on('message', fail(new Error('first')))
    b.on('message', async ({ data, reply }) => ((await data) === 'all' ? fail(new Error('second'))() : reply('served')))
    const remote = { reason: 'threw', message: 'second' }
    expect(await errorOf(a.ask(B, 'all'))).toMatchObject({ code: 'ROLLCALL_REMOTE', mayHaveRun: true, remote })
    expect(await sim.settle(a.ask(B, 'one'))).toBe('served')
    expect(reported.map(({ message }) => message)).toEqual(['first', 'second', 'first'])
  })

  it('but not for a handler that wraps the abort of its signal, which is no failure', async () => {
    const errors = []
    const { sim, a, b, errorOf } = await start({ onHandlerError: (error) => errors.push(error) })
    b.on('message', async ({ signal }) => {
      await new Promise((resolve) => signal.addEventListener('abort', resolve))
      throw new Error('the load has failed', { cause: new Error('aborted', { cause: signal.reason }) })
    })
    expect((await errorOf(a.ask(B, 1))).code).toBe('ROLLCALL_TIMEOUT')
    await sim.run(137)
    expect([errors, b.stats().messaging.handled['(ask)'].cancelled]).toEqual([[], 1])
  })

  it('but not while a reader of events() may reply', async () => {
    const { sim, a, b } = await start({ onHandlerError: () => {} })
    b.on('message', fail(new Error('broken')))
    void (async () => {
      for await (const { message } of b.events()) message?.reply('read')
    })()
    expect(await sim.settle(a.ask(B, 1))).toBe('read')
  })

  it('if readMessage refuses', async () => {
    const { a, errorOf } = await start({ readMessage: fail(new TypeError('unknown type')) })
    const error = await errorOf(a.ask(B, 1, { timeoutMs: 30_000 }))
    expect(error).toMatchObject({ mayHaveRun: false, message: `"${B}" has refused the request: unknown type` })
  })

  it('if no handler is added in time, and a later one does not get the request', async () => {
    const { sim, a, b, errorOf } = await start()
    const error = await errorOf(a.ask(B, 1, { timeoutMs: 30_000 }))
    expect(error).toMatchObject({ mayHaveRun: false, remote: { reason: 'no-handler' } })
    const ran = []
    b.on('message', ({ data }) => ran.push(data))
    await sim.run(1000)
    expect(ran).toEqual([])
  })
})

describe('Requests are counted', () => {
  it('by method and outcome, at both ends', async () => {
    const { sim, a, b } = await start()
    const read = (raw) => (raw === 'refuse' ? fail(new Error('no'))() : raw)
    const results = { hang: () => new Promise(() => {}), throw: fail({ code: 'NO' }), ok: () => 1 }
    b.method('take', { read }).handle((data) => results[data]())
    const take = a.method('take')
    await sim.settle(
      Promise.allSettled([
        ...['ok', 'ok', 'throw', 'refuse', 'hang', new Map()].map((data) => take.call(B, data)),
        take.call('nobody', 'ok'),
        take.call(B, 'ok', { signal: AbortSignal.abort() }),
        a.method('constructor').call(B),
        a.ask(B, 1),
      ]),
    )
    await sim.run(100)
    const counts = (all) => Object.entries(all).map(([name, each]) => [name, nonZero(each)])
    expect(counts(a.stats().messaging.calls)).toEqual([
      ['take', { ok: 2, threw: 1, refused: 1, timeout: 1, noMember: 1, aborted: 1, other: 1 }],
      ['constructor', { noHandler: 1 }],
      ['(ask)', { timeout: 1 }],
    ])
    expect(counts(b.stats().messaging.handled)).toEqual([
      ['take', { ok: 2, threw: 1, refused: 1, cancelled: 1 }],
      ['(other)', { noHandler: 1 }],
      ['(ask)', { cancelled: 1 }],
    ])
    expect(prometheusText(a.stats())).toContain('rollcall_calls_total{method="take",outcome="timeout"} 1\n')
    expect(prometheusText(b.stats(), { labels: { outcome: 'own' } })).toContain(
      'rollcall_calls_handled_total{outcome="own",method="take",rollcall_outcome="cancelled"} 1\n',
    )
  })

  it('under a bounded number of names, to which no peer can add', async () => {
    const { sim, a, b } = await start()
    await sim.settle(Promise.allSettled(range(600).map((index) => a.method(`unknown-${index}`).call(B))))
    const { calls } = a.stats().messaging
    expect([Object.keys(calls).length, calls['(other)'].noHandler]).toEqual([NAMES_LIMIT + 1, 600 - NAMES_LIMIT])
    expect(Object.keys(b.stats().messaging.handled)).toEqual(['(other)'])
  })
})

it('The failure of a simulation shows the method and the data of requests', async () => {
  const { sim, a, b } = await start()
  b.on('message', ({ reply }) => reply(1))
  b.method('merge').handle(() => 1)
  const requests = [a.ask(B, { colour: 'red' }), a.method('merge').call(B, [7]), a.method('split').call(B, [8])]
  await sim.settle(Promise.allSettled(requests))
  sim.always('it fails', () => false)
  const { message } = await sim.run(1000).catch((error) => error)
  expect(message).toContain(`message of ${A} (ask) with {"colour":"red"}`)
  expect(message).toContain(`serves "merge" for ${A} with [7]`)
  expect(message).toContain(`call "split" of ${B} with [8] fails: "${B}" has no handler`)
})
