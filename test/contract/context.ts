/** What an `AsyncLocalStorage` holds in the user's code, while requests call the cluster. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { KEYS } from '../features/topics/support.ts'
import { type ContractDriver, type ContractWorld, stage } from './world.ts'

/** Adding it gives a warning at once. */
const TEXT_KEY = Buffer.from('a placeholder'.padEnd(32, '.'))
const PATIENT = { probeIntervalMs: 1000, probeTimeoutMs: 500, suspicionFactor: 4 }
const ONE_VOTER = { voters: ['a'], leaseMs: 1130 }

export function contextContract(driver: ContractDriver): void {
  describe.each(KEYS)(`the async context over ${driver.title}, %s`, (_title, keys) => {
    const tenant = new AsyncLocalStorage<string>()
    const inRequest = (call) => tenant.run('request', call)
    let world: ContractWorld
    let seen: Set<string>
    let waiting: Map<string, () => void>
    const { first, joined } = stage(() => world)

    const note = (what) => () => {
      seen.add(`${what} in ${tenant.getStore()}`)
      waiting.get(what)?.()
    }

    /** Makes the call in a request, and waits for the handlers that follow. */
    async function cause(handlers, call) {
      const noted = handlers.map((what) => new Promise<void>((resolve) => waiting.set(what, resolve)))
      await world.settle(Promise.all([...noted, inRequest(call)]), 120_000)
    }

    async function started(options = {}) {
      const cluster = tenant.run('constructor', () => world.make({ name: 'a', ...keys, ...options }))
      await world.settle(tenant.run('start', () => cluster.start()))
      return cluster
    }

    function expectInStart(...handlers) {
      expect([...seen].sort()).toEqual(handlers.map((what) => `${what} in start`).sort())
    }

    beforeEach(() => {
      world = driver.open()
      seen = new Set()
      waiting = new Map()
    })

    afterEach(async () => {
      await world.end()
      tenant.disable()
    })

    it('is that of start() for membership events, whichever call set the timer', async () => {
      const a = await started()
      for (const event of ['join', 'leave', 'close'] as const) inRequest(() => a.on(event, note(event)))
      let b
      await cause(['join'], async () => (b = await first({ name: 'b', seeds: [a.self.address], ...keys })))
      await cause(['leave'], () => Promise.all([world.kill(b), a.setMetadata({ load: 7 }), a.probe('b')]))
      await cause(['close'], () => a.close())
      expectInStart('join', 'leave', 'close')
    })

    it('is that of start() for a seeds function', async () => {
      const seeds = () => (note('seeds')(), [])
      const a = world.make({ name: 'a', seeds, ...keys })
      await world.settle(tenant.run('start', () => a.start({ joinTimeoutMs: 13 })))
      await cause(['seeds'], () => void a.setMetadata({ load: 7 }))
      expectInStart('seeds')
    })

    it('is that of start() for messages, topics, presence and warnings', async () => {
      const a = await started(PATIENT)
      inRequest(() => {
        a.on('message', note('message')).on('warning', note('warning'))
        a.topic('all').subscribe(note('topic'), { local: true })
        a.topic('queued').subscribe(async () => note('queued topic')(), { local: true, concurrency: 1 })
        a.presence.on('change', note('presence'))
      })
      const b = await joined(a, { name: 'b', ...PATIENT, ...keys })
      await world.settle(a.waitFor('b'))
      for (const from of [a, b]) {
        await cause(['topic'], () => from.topic('all').publish(1))
        await cause(['queued topic'], () => Promise.all([1, 2, 3].map((n) => from.topic('queued').publish(n))))
        await cause(['presence'], () => from.presence.set('user', from.self.name))
      }
      await cause(['message'], () => b.send('a', 1))
      await cause(['message'], () => b.broadcast(1))
      await cause(['message'], () => void a.ask('a', 1, { local: true }).catch(() => {}))
      await cause(['warning'], () => a.keys.add(TEXT_KEY))
      expectInStart('message', 'warning', 'topic', 'queued topic', 'presence')
    })

    it.each(['release', 'leave', 'close'])('is that of start() for a lease job, until %s()', async (ending) => {
      const a = await started()
      const store = { load: async () => note('load')(), save: async () => note('save')() }
      let lease
      await cause(['gain'], () => {
        lease = a.lease('job', { ...ONE_VOTER, store }).on('holder', note('holder'))
        lease.on('gain', ({ signal }) => {
          signal.addEventListener('abort', note('abort'))
          note('gain')()
        })
      })
      await cause(['abort'], () => (ending === 'release' ? lease.release() : a[ending]()))
      expectInStart('load', 'save', 'gain', 'holder', 'abort')
    })

    it('is not changed by a handler that enters another', async () => {
      const a = await started(PATIENT)
      a.on('warning', note('warning')).on('close', note('close'))
      a.presence.on('change', () => {
        inRequest(() => a.keys.add(TEXT_KEY))
        tenant.enterWith('handler')
      })
      await cause(['warning'], () => a.presence.set('user', 1))
      await cause(['close'], () => a.leave())
      expectInStart('warning', 'close')
    })

    it('is the caller’s where a promise or an iterator resumes', async () => {
      const a = await started(PATIENT)
      const b = await joined(a, { name: 'b', ...PATIENT, ...keys })
      b.on('message', (message) => message.reply?.(1))
      const calls = {
        waitFor: () => a.waitFor('b'),
        ask: () => a.ask('b', 1, { timeoutMs: 30_000 }),
        timeout: () => a.waitFor('nobody', { timeoutMs: 17 }).catch(() => {}),
        askAll: () => a.askAll(1, { timeoutMs: 30_000 }).next(),
        setMetadata: () => a.setMetadata({ load: 7 }),
        leave: () => a.leave(),
        close: () => a.close(),
      }
      for (const [name, call] of Object.entries(calls)) {
        await world.settle(tenant.run(name, () => call().then(note(name))))
      }
      expect([...seen]).toEqual(Object.keys(calls).map((name) => `${name} in ${name}`))
    })
  })
}
