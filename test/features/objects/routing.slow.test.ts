/** Which member gets a call, and when the call moves on. */
import { describe, expect, it } from 'vitest'
import { answersNode } from '../../sim/node/hosts.ts'
import { NO_DATABASE, outcome, startLists } from './lists.ts'

answersNode()

const KEYS = Array.from({ length: 30 }, (_, index) => `k${index}`)
const ALL_FIRST = KEYS.map(() => ({ value: 1 }))
const addToAll = ({ add }) => Promise.all(KEYS.map((key) => outcome(add(key, 1))))

describe('A caller passes over', () => {
  it.each([4, 50])('the members without that kind of object, among %i', async (count) => {
    const members = Array.from({ length: count }, (_, index) => `m${index}`)
    const { sim, warnings } = await startLists({ members, settings: (_, name) => name === 'm0' && {} })
    const began = sim.now
    expect(await sim.call('m0', addToAll)).toEqual(ALL_FIRST)
    expect(sim.now - began).toBeLessThan(1000)
    expect(warnings).toEqual([])
  })

  it.each([
    ['without a database', NO_DATABASE],
    ['that its own hosts() excludes', { hosts: ({ name }) => name !== 'gateway' }],
  ])('a gateway %s', async (_, own) => {
    const settings = (_table, name) => (name === 'gateway' ? own : {})
    for (const caller of ['gateway', 'a']) {
      const { sim, stats, warnings } = await startLists({ members: ['gateway', 'a', 'b'], settings })
      expect(await sim.call(caller, addToAll)).toEqual(ALL_FIRST)
      expect([stats('a').loaded + stats('b').loaded, warnings]).toEqual([KEYS.length, []])
    }
  })

  it('a member for five seconds', async () => {
    let isReady = false
    const settings = (_, name) => (name === 'late' ? { hosts: () => isReady } : {})
    const { sim, stats } = await startLists({ members: ['early', 'late'], settings })
    await sim.call('early', addToAll)
    isReady = true
    await sim.run(4000)
    await sim.call('early', addToAll)
    expect(stats('late').loads).toBe(0)
    await sim.run(1000)
    await sim.call('early', addToAll)
    expect(stats('late').loads).toBeGreaterThan(0)
  })

  it('a member on which its read has become a write', async () => {
    let defined = 0
    const methods = (objects) => ({ visit: objects[defined++ === 0 ? 'read' : 'write']('visit', () => {}) })
    const { sim, names, table } = await startLists({ methods })
    await sim.call(names[0], ({ visit }) => Promise.all(KEYS.map((key) => visit(key))))
    expect(table.counts).toMatchObject({ load: KEYS.length, save: 0 })
  })

  it('a member at whose metadata hosts() throws, with a warning', async () => {
    const { sim, warnings } = await startLists({
      members: ['a', 'other'],
      options: (name) => ({ metadata: name === 'a' ? { roles: ['lists'] } : {} }),
      settings: (_, name) => name === 'a' && { hosts: ({ metadata }) => metadata.roles.includes('lists') },
    })
    expect(await sim.call('a', addToAll)).toEqual(ALL_FIRST)
    await sim.run(3000)
    expect(warnings).toMatchObject([{ code: 'ROLLCALL_OPTIONS', message: expect.stringContaining('hosts() of') }])
  })
})

it('A call that moves on has the input with which it was made', async () => {
  const { sim, table } = await startLists({ members: ['a', 'b', 'c'], settings: (_, name) => name === 'a' && {} })
  const reused = {}
  await sim.call('a', ({ add }) => Promise.all(KEYS.map((key) => add(key, Object.assign(reused, { key })))))
  expect(KEYS.map((key) => table.stored(key))).toEqual(KEYS.map((key) => [{ key }]))
})

it('A read whose owner is removed too late for another attempt says so', async () => {
  async function read(timeoutMs) {
    const { sim, call, ownerOf, otherThan } = await startLists({ members: 3, settings: () => ({ timeoutMs }) })
    const [owner, began] = [ownerOf(), sim.now]
    sim.pause(owner, 60_000)
    return { ...(await call(otherThan(owner), 'all')), tookMs: sim.now - began }
  }
  const { value, tookMs } = await read(20_000)
  expect(value).toEqual([])
  expect((await read(1.05 * tookMs)).error.message).toContain('was removed as failed')
})

describe('Without a host, a call', () => {
  const settings = (_, name) => (name === 'worker' ? {} : NO_DATABASE)

  it('waits for one', async () => {
    const { sim } = await startLists({ members: ['gateway'], settings })
    const result = outcome(sim.service('gateway').add('k', 1))
    await sim.run(2000)
    sim.add('worker')
    expect(await sim.settle(result)).toEqual({ value: 1 })
  })

  it('fails within its timeout, and names the remedy', async () => {
    const { sim, call } = await startLists({ members: ['gateway', 'other'], settings })
    const began = sim.now
    const error = { code: 'ROLLCALL_NO_MEMBER', mayHaveRun: false, message: expect.stringContaining('with load()') }
    expect(await call('gateway', 'add')).toMatchObject({ error })
    expect(sim.now - began).toBeLessThanOrEqual(10_000)
  })
})

it('Objects change no metadata or presence', async () => {
  const { sim, names, call } = await startLists({ members: 3 })
  const updates = []
  sim.on('update', (...event) => updates.push(event))
  await call(names[0], 'add')
  await sim.run(3000)
  expect([updates, sim.cluster(names[1]).presence.find()]).toEqual([[], []])
})
