/** Who learns what of an error that a handler throws. */
import assert from 'node:assert'
import { once } from 'node:events'
import { describe, expect, it } from 'vitest'
import { Cluster } from '../../../../src/index.ts'
import { remoteError } from '../../../../src/features/messaging/direct/failure.ts'
import { encodedDirect } from '../../../../src/features/shared/payload/values.ts'
import { FakeSurroundings, settle } from '../../../cluster/fakes.ts'
import { startMembers, warningsOf } from '../../../support/members.ts'

const SECRET = 'hunter2'

const errorWith = (fields, options?) => Object.assign(new Error(`no access for ${SECRET}`, options), fields)

async function world() {
  const reported = []
  const options = () => ({ onHandlerError: (error) => reported.push(error) })
  const {
    sim,
    members: [api, worker],
  } = await startMembers({ options })
  const { name } = worker.self
  const failure = (request) => sim.settle(request.catch((error) => error))
  const call = (method, data?, more?) => failure(api.method(method).call(name, data, more))
  const ask = (more?) => failure(api.ask(name, 1, more))
  return { sim, api, worker, call, ask, reported, warnings: warningsOf(worker) }
}

describe('An error without expose: true', () => {
  it.each([
    ['a bug', () => errorWith({})],
    ['a system error', () => errorWith({ code: 'ECONNREFUSED', errno: -111 })],
    ['an SQL error', () => errorWith({ name: 'error', code: '28000' })],
    ['a deadline', () => new DOMException(SECRET, 'TimeoutError')],
    ['a failed assertion', () => assert.fail(SECRET)],
    ['an HTTP error that is not exposed', () => errorWith({ status: 500, expose: false })],
    ['an error with expose: "true"', () => errorWith({ expose: 'true' })],
  ])("such as %s warns with its stack, and stays out of the caller's message", async (_, errorOf) => {
    const { worker, call, warnings, reported } = await world()
    worker.method('login').handle(function findUser() {
      throw errorOf()
    })
    const { message, remote } = await call('login')
    expect([message.includes(SECRET), remote.message.includes(SECRET), reported]).toEqual([false, true, []])
    expect(warnings).toMatchObject([{ code: 'ROLLCALL_REMOTE', cause: { message: expect.stringContaining(SECRET) } }])
    expect(warnings[0].message).toMatch(/"login".*hunter2[^]*\n +at .*findUser.*handler-errors\.slow\.test\.ts/)
  })

  it('shows the errors within it, which may be all that it says', async () => {
    const { worker, call, warnings } = await world()
    const refused = Object.assign(new AggregateError([new Error('connect ECONNREFUSED ::1:5432')]), {
      code: 'ECONNREFUSED',
    })
    worker.method('query').handle(() => Promise.reject(new TypeError('fetch failed', { cause: refused })))
    await call('query')
    expect(warnings[0].message).toMatch(/fetch failed[^]*connect ECONNREFUSED ::1:5432/)
  })

  it('is unexpected if it comes from a nested call, even one that was exposed', async () => {
    const { api, worker, call, warnings } = await world()
    api.method('inner').handle(() => Promise.reject(errorWith({ expose: true })))
    worker.method('outer').handle((_, { from }) => worker.method('inner').call(from.name, 1))
    expect((await call('outer')).message).not.toContain(SECRET)
    expect(warnings).toHaveLength(1)
  })

  it('warns once a minute for each method and code, and one method hides no other', async () => {
    const { sim, worker, call, warnings } = await world()
    for (const name of ['price', 'stock']) worker.method(name).handle((code) => Promise.reject(errorWith({ code })))
    for (const code of ['A', 'B', 'A', 'B']) await call('price', code)
    expect(warnings).toHaveLength(2)
    for (let code = 0; code < 100; code++) await call('price', code)
    await call('stock', 'A')
    expect([warnings.length, warnings.at(-1).message]).toEqual([17, expect.stringContaining('"stock"')])
    await sim.run(60_000)
    await call('price', 'A')
    expect(warnings).toHaveLength(18)
  })

  it('is printed for each method if nobody handles warnings', async () => {
    const printed = []
    const surroundings = Object.assign(new FakeSurroundings(), { unheardWarning: (_, text) => printed.push(text) })
    await using cluster = new Cluster({ name: 'a' }, surroundings)
    await cluster.start()
    for (const name of ['price', 'stock', 'price']) {
      const stop = cluster.method(name).handle((item) => item.cost.net)
      cluster
        .method(name)
        .call('a', {})
        .catch(() => {})
      surroundings.runTo(surroundings.nowMs + 10)
      await settle()
      stop()
    }
    expect(printed).toEqual([expect.stringContaining('"price"'), expect.stringContaining('"stock"')])
    await cluster.close()
  })

  it('of a message handler stays out of the message of ask()', async () => {
    const { worker, ask, reported } = await world()
    worker.on('message', () => Promise.reject(errorWith({})))
    expect((await ask()).message).not.toContain(SECRET)
    expect(reported).toHaveLength(1)
  })
})

describe('An expected error keeps its text, and gives no warning:', () => {
  it.each(['SOLD_OUT', 'ÉPUISÉ', 404, undefined])('one with expose: true and the code %s', async (code) => {
    const { worker, call, warnings } = await world()
    worker.method('reserve').handle(() => Promise.reject(errorWith({ code, expose: true })))
    expect(await call('reserve')).toMatchObject({ message: expect.stringContaining(SECRET), remote: { code } })
    expect(warnings).toEqual([])
  })

  it('a refusal by read', async () => {
    const { worker, call, warnings } = await world()
    worker.method('reserve', { read: () => assert.fail('a count is required') }).handle(() => {})
    expect([(await call('reserve')).message, warnings]).toEqual([expect.stringContaining('a count is required'), []])
  })
})

it('A failure exposes its text only by the field expose, and its code is escaped', () => {
  const errorOf = (more) => remoteError('a', 'pay', encodedDirect({ reason: 'threw', message: SECRET, ...more }))
  expect([undefined, 1, true].map((expose) => errorOf({ expose }).message.includes(SECRET))).toEqual([
    false,
    false,
    true,
  ])
  expect(errorOf({ code: '\u001B[31mDECLINED\n' }).remote.code).toMatch(/^[ -~]+DECLINED[ -~]+$/)
})

describe.each(['method', 'message'])('After its caller has timed out, a %s handler', (kind) => {
  async function reportsOf(errorOf) {
    const { sim, worker, call, ask, warnings, reported } = await world()
    const handler = async ({ signal }) => {
      await once(signal, 'abort')
      throw errorOf(signal)
    }
    worker
      .on('message', handler)
      .method('slow')
      .handle((_, context) => handler(context))
    await (kind === 'method' ? call('slow', 1, { timeoutMs: 100 }) : ask({ timeoutMs: 100 }))
    await sim.run(500)
    return warnings.length + reported.length
  }

  it.each([
    ["axios's error", () => Object.assign(new Error('canceled'), { name: 'CanceledError' })],
    ['an aggregate of aborts', ({ reason }) => new AggregateError([reason, AbortSignal.abort().reason])],
  ])('has only stopped if it rejects with %s', async (_, errorOf) => {
    expect(await reportsOf(errorOf)).toBe(0)
  })

  it.each([
    ['a bug', () => new TypeError('cost is undefined')],
    ['an aggregate with a bug', ({ reason }) => new AggregateError([reason, new TypeError('cost is undefined')])],
  ])('has failed if it rejects with %s', async (_, errorOf) => {
    expect(await reportsOf(errorOf)).toBe(1)
  })
})
