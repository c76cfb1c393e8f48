/** What users write by habit from other libraries works, or is told the fix. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { Cluster, ownersOf } from '../../src/index.ts'
import { ORDINARY_KEY } from '../ordinary.ts'
import { KEY, NO_SEED, OPTIONS, tryStart } from '../runtime/start-table.ts'
import { FakeSurroundings, systemError } from './fakes.ts'

it.each([
  ['logger', 'cluster.on("warning"'],
  ['id', 'use name'],
  ['node_id', 'use name'],
  ['tags', 'use metadata'],
  ['secret', 'use keys'],
  ['peers', 'use seeds'],
  ['bindAddr', 'use host'],
  ['signal', 'start({ signal }) to give up starting, and call leave()'],
])('The option %s is told its counterpart, without its value or the list of all', (name, advice) => {
  const create = () => new Cluster({ [name]: 'hunter2' })
  expect(create).toThrow(`${name} is not an option; `)
  expect(create).toThrow(advice)
  expect(create).not.toThrow(/hunter2|suspicionFactor/)
})

it('ownersOf() with a number is told the option', () => {
  expect(() => ownersOf([], 'user:7', 2)).toThrow('write ownersOf(members, key, { count: 2 })')
})

it('JSON.stringify() of a cluster gives what console.log() shows, and no key', () => {
  const cluster = new Cluster({ name: 'api-1', host: '127.0.0.1', port: 7001, keys: ORDINARY_KEY })
  expect(JSON.stringify(cluster)).toBe('{"name":"api-1","state":"idle","address":"127.0.0.1:7001","size":1}')
})

it.each([
  [undefined, []],
  ['leave', ['message']],
  ['message', ['leave', 'leave']],
])('removeAllListeners(%s) leaves the handlers %j, and no waiter is lost', async (name, kept) => {
  await using sim = new Simulation({ seed: 1, members: 2, warm: true })
  await sim.run(100)
  const [cluster, seen] = [sim.cluster('m0'), []]
  for (const event of ['leave', 'message']) cluster.on(event, () => void seen.push(event))
  cluster.once('leave', () => void seen.push('leave'))
  const alone = cluster.waitFor((members) => members.length === 1)
  expect(cluster.removeAllListeners(name)).toBe(cluster)
  sim.cluster('m1').send('m0', 'hello')
  await sim.run(100)
  sim.crash('m1')
  await sim.settle(alone)
  expect(seen).toEqual(kept)
  expect(() => cluster.removeAllListeners('left')).toThrow('there is no event "left"')
})

describe('start()', () => {
  it.each([
    [{}, KEY, [/has no keys/, /seeds is unset/]],
    [{ observe: true, host: '0.0.0.0' }, KEY, [/has no keys/, /observer has no seeds/]],
    [{ host: '0.0.0.0', seeds: 'fd00::1' }, KEY, [/has no keys/, /other address family/]],
  ])('names all that is missing from %j', async (options, code, problems) => {
    const { error } = await tryStart(options)
    expect(error.code).toBe(code)
    expect(error.message.split('\n').slice(1)).toEqual(problems.map((problem) => expect.stringMatching(problem)))
  })

  it('names a single problem in one line', async () => {
    const { error } = await tryStart({ keys: ORDINARY_KEY })
    expect(error).toMatchObject({ code: NO_SEED, message: expect.stringMatching(/^the option seeds is unset.*$/) })
  })

  it.each([
    [{}, false],
    [{ seeds: [] }, false],
    [{ seeds: '10.0.0.1:7002, 10.0.0.2:7001' }, false],
    [{ seeds: 'shop.internal' }, false],
    [{ seeds: 'srv:shop.internal' }, false],
    [{ seeds: () => [] }, false],
    [{ seeds: '10.0.0.1:7002', advertise: { port: 7002 } }, false],
    [{ seeds: '10.0.0.1:7002' }, true],
    [{ seeds: '10.0.0.1:7001', observe: true }, true],
    [{ discover: 'machine', cluster: 'shop' }, true],
  ])('advises port 0 for a taken port only to a member that is no seed: %j', async (options, isAdvised) => {
    const surroundings = Object.assign(new FakeSurroundings(), { bindFailure: systemError('EADDRINUSE') })
    const { message } = await new Cluster({ port: 7001, ...options }, surroundings).start().catch((error) => error)
    expect(message).toContain('another process has this port')
    expect(message.includes('0 for any free port')).toBe(isAdvised)
  })
})

it('A loop over a cluster is told of events()', async () => {
  const cluster = new Cluster({}, new FakeSurroundings())
  await expect(Array.fromAsync(cluster)).rejects.toMatchObject({
    code: OPTIONS,
    message: expect.stringContaining('cluster.events()'),
  })
})
