import dns from 'node:dns/promises'
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { realSurroundings } from '../../src/net/surroundings.ts'
import { deferred, systemError } from '../cluster/fakes.ts'
import { mockClock, mockNames, restoreSystem } from './system.ts'

beforeEach(mockClock)
afterEach(restoreSystem)

/** Two names hang ahead of whatever the test resolves. */
function blocked(files: Record<string, string | Error>, zone: Record<string, string>) {
  const { lookup, query } = mockNames(files)
  const [hang, lifetime] = [deferred<never>(), new AbortController()]
  lookup.mockReturnValueOnce(hang.promise)
  query.mockImplementation(async (name) => {
    if (name.startsWith('hangs')) return new Promise(() => {})
    const answer = zone[name] ?? 'ENOTFOUND'
    if (answer.startsWith('E')) throw systemError(answer)
    return [answer]
  })
  const results: Record<string, unknown> = {}
  const resolve = (name: string) => {
    void realSurroundings()
      .resolve(name, lifetime.signal)
      .catch(String)
      .then((result) => (results[name] = result))
  }
  const release = () => hang.reject(systemError('EAI_AGAIN'))
  onTestFinished(() => {
    lifetime.abort()
    release()
  })
  for (const name of ['hangs1', 'hangs2']) resolve(name)
  return { lookup, lifetime, results, resolve, release }
}

const [RIGHT, WRONG] = ['10.0.0.1', '10.0.0.2']
const SEARCH = { 'resolv.conf': 'domain old\nsearch one two\noptions ndots:2' }

it('a healthy system is the only source of answers', async () => {
  const { query } = mockNames()
  expect(await realSurroundings().resolve('seed')).toEqual(['127.0.0.1'])
  expect([query.mock.calls, vi.getTimerCount()]).toEqual([[], 0])
})

it.each([
  ['from the hosts file before DNS', 'seed', { hosts: `${WRONG} x # seed\r\n${RIGHT}\ty SEED` }, { seed: WRONG }],
  ['by search domain below ndots', 'a.b', SEARCH, { 'a.b.two': RIGHT, 'a.b.old': WRONG, 'a.b': WRONG }],
  ['as written from ndots on', 'a.b.c', SEARCH, { 'a.b.c': RIGHT, 'a.b.c.one': WRONG }],
  ['without configuration files', 'seed', { hosts: systemError('ENOENT') }, { seed: RIGHT }],
])('behind hanging names, a name resolves %s', async (_, name, files, zone) => {
  const { lookup, resolve, results } = blocked(files, zone)
  resolve(name)
  await vi.advanceTimersByTimeAsync(400)
  expect(results).toEqual({ [name]: [RIGHT] })
  expect(lookup).toHaveBeenCalledOnce()
})

it.each([
  ['DNS does not know it', {}, {}],
  ['the hosts file is unreadable', { hosts: systemError('EMFILE') }, { seed: WRONG }],
  ['an earlier search domain times out', SEARCH, { 'seed.one': 'ETIMEOUT', 'seed.two': WRONG }],
])('a name is left to the system if %s', async (_, files, zone) => {
  const { resolve, results, release } = blocked(files, zone)
  resolve('seed')
  await vi.advanceTimersByTimeAsync(5000)
  release()
  await vi.advanceTimersByTimeAsync(0)
  expect(results['seed']).toEqual(['127.0.0.1'])
})

it('a name that appears while it waits is found', async () => {
  const zone: Record<string, string> = {}
  const { resolve, results } = blocked({}, zone)
  resolve('seed')
  await vi.advanceTimersByTimeAsync(1000)
  zone['seed'] = RIGHT
  await vi.advanceTimersByTimeAsync(2200)
  expect(results).toEqual({ seed: [RIGHT] })
})

it('aborting cancels queries and queued look-ups', async () => {
  const cancel = vi.spyOn(dns.Resolver.prototype, 'cancel')
  const { lookup, lifetime, results, release } = blocked({}, {})
  await vi.advanceTimersByTimeAsync(400)
  lifetime.abort('closed')
  release()
  await vi.advanceTimersByTimeAsync(0)
  expect(results).toEqual({ hangs1: 'closed', hangs2: 'closed' })
  expect([cancel.mock.calls.length, lookup.mock.calls.length, vi.getTimerCount()]).toEqual([1, 1, 0])
})
