/** What programs see of the globals that the test has added. */
import { afterEach, expect, it, vi } from 'vitest'
import { answersNode } from '../hosts.ts'
import { temporaryProject } from '../projects.ts'
import { collectWarnings } from '../warnings.ts'

answersNode()
const warnings = collectWarnings()
const project = temporaryProject()
afterEach(() => vi.unstubAllGlobals())

it.each([
  ['appCache', `'appCache'`],
  [Symbol.for('app.cache'), `Symbol.for('app.cache')`],
])('Hosts and later processes do not share the singleton %s with the test', async (key, source) => {
  vi.stubGlobal(key, new Map([['cart', 'of the test']]))
  await using sim = project.simulate(`exports.cache = globalThis[${source}] ??= new Map()`, 2)
  await sim.run(100)
  await sim.call('m0', ({ cache }) => cache.set('cart', 'tea'))
  const carts = () => Promise.all(sim.hosts.map((host) => sim.call(host, ({ cache }) => cache.get('cart'))))
  expect(await carts()).toEqual(['tea', undefined])
  sim.restart('m0')
  await sim.run(100)
  expect(await carts()).toEqual([undefined, undefined])
  expect([globalThis[key].get('cart'), warnings]).toEqual(['of the test', []])
})

it.each([`globalThis.testEvents?.push('charged')`, `if ('testEvents' in global) testEvents.push('charged')`])(
  'A program that misses a global with %s causes one warning',
  async (source) => {
    vi.stubGlobal('testEvents', [])
    await using sim = project.simulate(`setInterval(() => { ${source} }, 100)`, 2)
    await sim.run(1000)
    expect([globalThis.testEvents, warnings]).toEqual([[], [expect.stringContaining('no globalThis.testEvents')]])
  },
)

it('A program does not list such a global', async () => {
  vi.stubGlobal('listedByTest', {})
  expect((await project.evaluate('return Object.keys(globalThis)')).result).not.toContain('listedByTest')
})

it('A program sees polyfills, mocks and bare names', async () => {
  vi.stubGlobal('EventSourceLike', class {})
  vi.stubGlobal('APP_VERSION', '1.2')
  vi.stubGlobal('fetch', () => Promise.resolve(new Response('mocked')))
  const { result } = await project.evaluate(
    `return [typeof globalThis.EventSourceLike, APP_VERSION, await (await fetch('https://api.example.com')).text()]`,
  )
  expect([result, warnings]).toEqual([['function', '1.2', 'mocked'], []])
})
