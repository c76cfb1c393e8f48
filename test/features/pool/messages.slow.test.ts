/** What a pool's errors and warnings tell, and for how long. */
import { describe, expect, it } from 'vitest'
import { CALLER, coded, fail, never, PEERS, poolWorld, trafficWorld, withRetry } from './world.ts'

const [A] = PEERS
const endpoint = ({ name }) => name

/** The warning after the only peer has failed with this error. */
async function warningFor(error, options = {}) {
  const { sim, pool, warnings } = await poolWorld(1, options)
  for (let call = 0; call < 3; call++) await sim.settle(pool.run(() => Promise.reject(error)).catch(() => {}))
  await sim.run(100)
  expect(warnings).toHaveLength(1)
  return warnings[0].message
}

function revoked() {
  const { proxy, revoke } = Proxy.revocable({}, {})
  revoke()
  return proxy
}

function withBrokenGetter(name) {
  return Object.defineProperty(new Error('status 500'), name, { get: () => JSON.parse('{') })
}

const ODD_VALUES = [
  ...['name', 'message', 'code', 'cause', 'errors'].map((name) => [`a throwing ${name}`, () => withBrokenGetter(name)]),
  ['a revoked proxy', revoked],
  ['a throwing toString', () => ({ toString: () => JSON.parse('{'), toJSON: () => JSON.parse('{') })],
  ['no prototype', () => Object.create(null)],
  ['a symbol', () => Symbol('stop')],
  ['a bigint', () => 1n],
  ['null', () => null],
]

describe('A peer that stays aside', () => {
  const RATE = { perSecond: 5, forMs: 200_000 }

  it('is reported with its latest error, although a blip has just used up its warning', async () => {
    const { sim, load, warnings } = await trafficWorld(2)
    const failing = (text) => (peer) => (peer === A ? Promise.reject(new Error(text())) : peer)
    await load(
      { ...RATE, forMs: 3000 },
      failing(() => 'warming up'),
      withRetry,
    )
    await load({ ...RATE, forMs: 30_000 }, (peer) => peer)
    const fullAt = sim.now + 70_000
    await load(
      RATE,
      failing(() => (sim.now < fullAt ? 'disk is slow' : 'disk is full')),
      withRetry,
    )
    expect(warnings.map(({ message }) => /fail \((.*)\)/.exec(message)[1])).toEqual([
      'warming up',
      'disk is slow',
      'disk is full',
      'disk is full',
    ])
    expect(warnings[1].message).toMatch(/has avoided it for 3\d s/)
  })

  it.each([
    ['its check throws', { check: () => Promise.reject(coded('not ready')) }, fail, 'not ready'],
    ['its check returns false', { check: () => false }, fail, 'status 500'],
    ['its trials hang', { timeoutMs: Infinity }, never, 'status 500'],
  ])('is reported about once a minute while %s', async (_, options, later, cause) => {
    const { sim, pool, warnings, keyOf } = await trafficWorld(2, options)
    const key = keyOf(A)
    for (let call = 0; call < 3; call++) await sim.settle(pool.run(fail, { key }).catch(() => {}))
    for (let second = 0; second < 200; second++) {
      pool.run((peer) => (peer === A ? later() : peer), { key }).catch(() => {})
      await sim.run(1000)
    }
    expect(warnings.map((warning) => warning.cause.message)).toEqual(['status 500', cause, cause, cause])
  })

  it('is not reported again by an idle pool', async () => {
    const { sim, run, warnings } = await trafficWorld(1)
    for (let call = 0; call < 3; call++) await run(fail)
    await sim.run(200_000)
    expect(warnings).toHaveLength(1)
  })

  it('is not said to answer probes once its member is removed', async () => {
    const { sim, pool, run, sleep, warnings } = await poolWorld(1, { keepFailedMs: 300_000, timeoutMs: Infinity })
    const late = pool.run(() => sleep(70_000).then(fail)).catch(() => {})
    for (let call = 0; call < 3; call++) await run(fail)
    await sim.run(500)
    sim.crash(A)
    await sim.settle(late, { withinMs: 80_000 })
    expect(warnings.filter(({ message }) => message.includes('answers probes'))).toHaveLength(1)
  })

  it('is reported by each named pool', async () => {
    const { sim, cluster, warnings } = await poolWorld(1)
    for (const name of ['price', 'stock']) {
      const pool = cluster.pool({ name, endpoint })
      await sim.settle(pool.run(never).catch(() => {}))
    }
    await sim.run(100)
    expect(warnings.map(({ message }) => message.match(/pool "\w+"/g))).toEqual([['pool "price"'], ['pool "stock"']])
  })
})

describe('The warning', () => {
  const refusal = (address) => Object.assign(new Error(`connect ECONNREFUSED ${address}`), { code: 'ECONNREFUSED' })
  const wrapped = (cause, message = 'fetch failed') => new TypeError(message, { cause })
  const circular = new Error('one', { cause: new Error('two') })
  circular.cause.cause = circular

  it.each([
    ['fetch failed: connect ECONNREFUSED a', wrapped(refusal('a'))],
    [
      'fetch failed: AggregateError: connect ECONNREFUSED a: connect ECONNREFUSED b',
      wrapped(new AggregateError([refusal('a'), refusal('b')])),
    ],
    ['ECONNRESET', Object.assign(new Error(), { code: 'ECONNRESET' })],
    ['price: status 500', wrapped(new Error('status 500'), 'price: status 500')],
    ['one: two', circular],
    [`${'very '.repeat(100)}...: deep`, wrapped('deep', 'very '.repeat(2000))],
    ['{"status":503,"token":***}', { status: 503, token: 'hunter2' }],
    [String.raw`a\nb\u{1b}[2J: c\u{2028}d`, wrapped('c\u2028d', 'a\nb\u001b[2J')],
  ])('gives the reason %#', async (reason, error) => {
    expect(await warningFor(error)).toContain(` fail (${reason}), although`)
  })

  it.each(ODD_VALUES)('survives an error with %s', async (_, create) => {
    expect(await warningFor(create())).toMatch(/ fail \(.+\), although/)
  })

  it.each([
    ['a status', false, new Error('status 502: upstream ETIMEDOUT')],
    ['a reset', false, wrapped(coded('ECONNRESET'))],
    ['a refusal', true, wrapped(new AggregateError([refusal('a')]))],
    ['a connect timeout', true, wrapped(coded('UND_ERR_CONNECT_TIMEOUT'))],
    ["the client's own deadline", true, new DOMException('too late', 'TimeoutError')],
  ])('for %s names firewalls: %s', async (_, isNamed, error) => {
    expect((await warningFor(error)).includes('firewall')).toBe(isNamed)
  })

  it('for a timeout names firewalls', async () => {
    const { sim, run, warnings } = await poolWorld(1)
    await run(never)
    await sim.run(100)
    expect(warnings[0].message).toMatch(/no reply came.*firewalls/)
  })

  it('hides the secrets of the endpoint and of all errors, and stays on one line', async () => {
    const url = 'http://shop:hunter2@api/\n?token=hunter3'
    const error = wrapped(new Error('hunter2 is wrong, and so is Bearer hunter4'), `cannot fetch ${url}`)
    const message = await warningFor(error, { endpoint: () => url })
    expect(message).toContain(String.raw` at http://api/\n?token=*** fail (cannot fetch http://api/\n?token=***: `)
    expect(message).not.toMatch(/hunter|\n/)
  })

  it('about open() has the causes, and no secret', async () => {
    const open = () => Promise.reject(wrapped(new Error('AUTH hunter2 failed'), 'no client'))
    const { run, warnings } = await poolWorld(1, { endpoint: () => 'redis://:hunter2@db', open })
    await run(never)
    expect(warnings[0].message).toContain('(no client: AUTH *** failed)')
  })
})

describe("A pool's name begins", () => {
  const NAMED = expect.stringMatching(/^pool "price": /)

  it.each([
    ['a timeout', {}, ({ run }) => run(never)],
    ['an empty pool', { weight: () => 0 }, ({ run }) => run(never)],
    ['a closed pool', {}, ({ run, pool }) => (void pool.close(), run(never))],
    ['a hung open()', { open: never }, ({ run }) => run(never, { timeoutMs: 40_000 })],
    ['a removal', {}, ({ run, sim }) => (sim.crash(A), run(never, { retry: true, timeoutMs: Infinity }))],
  ])('the error for %s', async (_, options, call) => {
    expect((await call(await poolWorld(1, { name: 'price', ...options }))).message).toEqual(NAMED)
  })

  it.each([
    ['close()', { close: fail }, ({ run, pool }) => run(() => 'ok').then(() => void pool.close())],
    ['repeats only some', {}, ({ load }) => load({ perSecond: 1000, forMs: 300 }, fail, withRetry)],
    [
      'keepFailedMs',
      { keepFailedMs: 60_000 },
      ({ sim, run }) => (sim.partition([CALLER]), sim.run(20_000).then(() => run(() => 'ok'))),
    ],
  ])('the warning with "%s"', async (text, options, cause) => {
    const world = await poolWorld(2, { name: 'price', ...options })
    await cause(world)
    await world.sim.run(100)
    expect(world.warnings.find(({ message }) => message.includes(text)).message).toEqual(NAMED)
  })
})

it.each([0, 2])('An empty pool allows for peers that are down or draining, among %i listed', async (peers) => {
  const { run } = await poolWorld(peers, { endpoint: () => undefined })
  expect((await run(never)).message).toContain('may be down or draining')
})

describe('Arguments:', () => {
  it('a signal in place of the options is refused, and a controller still serves', async () => {
    const { run, stats } = await poolWorld(1, { name: 'price' })
    const controller = new AbortController()
    expect(await run(never, controller.signal)).toMatchObject({
      code: 'ROLLCALL_OPTIONS',
      message: expect.stringMatching(/"price"[^]*\{ signal \}/),
    })
    expect(stats().calls).toBe(0)
    expect(await run(() => (controller.abort('enough'), never()), controller)).toBe('enough')
  })

  it.each([
    [{ timeoutMs: 'Infinity' }, {}],
    [{}, { timeoutMs: ' "infinity" ' }],
  ])('the pool %j and the call %j have no timeout', async (options, runOptions) => {
    const { run, sleep } = await trafficWorld(1, options)
    expect(await run(() => sleep(20_000, 'done'), runOptions)).toBe('done')
  })

  it.each([7, 'a\nb', '__proto__', 'x'.repeat(1000)])('the name %# is refused', async (name) => {
    await expect(poolWorld(0, { name })).rejects.toThrow(/name must/)
  })

  it('a blank name is none', async () => {
    const { run } = await poolWorld(0, { name: '' })
    expect((await run(never)).message).toMatch(/^the pool is empty/)
  })

  it.each(ODD_VALUES)('an abort reason with %s rejects the call, also at a hung peer', async (_, create) => {
    const { sim, pool, warnings, abortAfter, keyOf } = await trafficWorld(2, { timeoutMs: 1000 })
    const reason = create()
    const [hung, other] = [keyOf(A), keyOf(PEERS[1])]
    const calls: Promise<unknown>[] = []
    for (let call = 0; call < 20; call++) {
      const signal = abortAfter(700, reason)
      calls.push(pool.run(never, { key: hung, signal }).catch((error) => error === reason))
      await sim.settle(pool.run(() => 'ok', { key: other }))
      await sim.run(130)
    }
    expect(await sim.settle(Promise.all(calls))).toEqual(Array(20).fill(true))
    expect(warnings.map(({ code, cause }) => [code, cause === reason])).toEqual([['ROLLCALL_SEND', true]])
  })
})
