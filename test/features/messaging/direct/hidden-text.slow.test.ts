/** The text of an error without `expose: true` reaches the caller only as `error.remote.message`. */
import { format, inspect } from 'node:util'
import { describe, expect, it } from 'vitest'
import { createObjects } from '../../../../src/features/objects/index.ts'
import { startMembers, warningsOf } from '../../../support/members.ts'

const SECRET = 'hunter2'
const SEEN = Symbol('seen')

/** As pino does: it marks each value that has a `message`, reads that, and goes on with the enumerable fields. */
function logged(value) {
  if (typeof value?.message !== 'string') return value
  value[SEEN] = true
  const fields = Object.entries(value).map(([key, field]) => [key, logged(field)])
  delete value[SEEN]
  return { message: value.message, ...Object.fromEntries(fields) }
}

const printed = (value) => inspect(value, { depth: null, showHidden: true })

const COPIES = {
  JSON: (error) => JSON.stringify(error),
  'JSON with a list of keys': (error) => JSON.stringify(error, Object.getOwnPropertyNames(error)),
  'JSON of remote': ({ remote }) => JSON.stringify(remote),
  spread: (error) => printed([{ ...error }, { ...error.remote }]),
  inspect: (error) => printed(error) + format('%s %o %O %j', error, error, error, error),
  structuredClone: (error) => printed(structuredClone([error, { ...error }, error.remote])),
  'a logger': (error) => JSON.stringify(logged(error)),
  'a cause': (cause) => printed(new Error('failed', { cause })) + printed(new AggregateError([cause])),
}

const objectsOf = (member, store = {}) =>
  createObjects(member, 'rows', {
    load: async () => ({ state: {} }),
    save: async () => true,
    version: async () => undefined,
    ...store,
  })

const REQUESTS = {
  'a call': (api, worker, fail) => (worker.method('m').handle(fail), api.method('m').call(worker.self.name)),
  'a local call': (api, _, fail) => (api.method('m').handle(fail), api.method('m').call(api.self.name)),
  'ask()': (api, worker, fail) => (worker.on('message', fail), api.ask(worker.self.name, 1)),
  "an object's write": (api, worker, fail) => [api, worker].map((each) => objectsOf(each).write('m', fail))[0]('key'),
  "an object's load()": (api, worker, load) =>
    [api, worker].map((each) => objectsOf(each, { load }).read('m', () => 1))[0]('key'),
  "an object's save()": (api, worker, save) =>
    [api, worker].map((each) => objectsOf(each, { save }).write('m', (state) => (state.count = 1)))[0]('key'),
}

async function failureOf(request, fields = {}) {
  const { sim, members } = await startMembers({ options: () => ({ onHandlerError() {} }) })
  warningsOf(...members)
  const fail = () => {
    throw Object.assign(new Error(`no access for ${SECRET}`), { code: 'DENIED', ...fields })
  }
  return sim.settle(request(...members, fail).catch((error) => error))
}

describe('A hidden text', () => {
  it.each(Object.entries(REQUESTS))('of %s is in no copy of the error', async (_, request) => {
    const error = await failureOf(request)
    expect(error.remote.message).toContain(SECRET)
    expect(Object.keys(COPIES).filter((name) => COPIES[name](error).includes(SECRET))).toEqual([])
  })

  it('does not travel on when a handler passes its error to the next caller', async () => {
    const error = await failureOf((api, worker, fail) => {
      api.method('inner').handle(fail)
      worker.method('outer').handle(() => worker.method('inner').call(api.self.name))
      return api.method('outer').call(worker.self.name)
    })
    expect(error.remote.message).toMatch(/"inner": see the log of that member, or remote.message$/)
  })

  it.each([
    ['ROLLCALL_TIMEOUT', {}],
    ['ROLLCALL_REMOTE', { to: () => true }],
  ])('is in no copy of the %s of askAll()', async (code, options) => {
    const error = await failureOf((api, worker, fail) => {
      worker.on('message', fail)
      return Array.fromAsync(api.askAll(1, options))
    })
    expect(error.code).toBe(code)
    expect([COPIES.JSON, COPIES.inspect, COPIES['a logger']].filter((copy) => copy(error).includes(SECRET))).toEqual([])
  })

  it('leaves the other fields in JSON', async () => {
    const error = await failureOf(REQUESTS['a call'])
    expect(JSON.parse(JSON.stringify(error))).toEqual({
      name: 'RollcallError',
      code: 'ROLLCALL_REMOTE',
      message: error.message,
      mayHaveRun: true,
      remote: { reason: 'threw', code: 'DENIED' },
    })
    expect(JSON.parse(JSON.stringify(error, ['stack']))).toEqual({ stack: error.stack })
  })
})

it('An exposed text is in JSON and in logs', async () => {
  const error = await failureOf(REQUESTS['a call'], { expose: true })
  const remote = { reason: 'threw', message: `no access for ${SECRET}`, code: 'DENIED' }
  for (const copy of [JSON.parse(JSON.stringify(error)), { ...error }, logged(error)])
    expect(copy.remote).toEqual(remote)
})
