/** The arguments of `createObjects()`, and its use without Node's simulated APIs. */
import { describe, expect, it } from 'vitest'
import { Cluster } from '../../../src/index.ts'
import { createObjects } from '../../../src/features/objects/index.ts'
import { startMembers } from '../../support/members.ts'

const STORE = { load: async () => ({ state: [] }), save: async () => true, version: async () => undefined }
const idleCluster = () => new Cluster({ host: '127.0.0.1', port: 0 })
const refusal = (code, text) => expect.objectContaining({ code, message: expect.stringContaining(text) })

describe('createObjects() refuses', () => {
  it.each([
    ['no options', undefined, 'must be an object'],
    ['a missing query', { ...STORE, version: undefined }, 'version is missing'],
    ['a misspelt query', { laod: STORE.load }, 'did you mean load?'],
    ['a query that is no function', { ...STORE, save: 'UPDATE' }, 'save must be a function'],
    ['a list as hosts', { hosts: ['a'] }, 'hosts must be a function'],
    ['a negative staleMs', { staleMs: -1 }, 'staleMs must be a number'],
    ['NaN as idleMs', { idleMs: Number.NaN }, 'idleMs must be a number'],
    ['no room for an object', { maxLoaded: 0 }, 'maxLoaded must be a whole number'],
    ['an endless timeout', { timeoutMs: Infinity }, 'timeoutMs must be a number'],
  ])('%s', (_, options, text) => {
    expect(() => createObjects(idleCluster(), 'room', options)).toThrow(refusal('ROLLCALL_OPTIONS', text))
  })

  it.each(['', 'a room', 'a.b', 'r'.repeat(32), 7])('the kind %o', (kind) => {
    expect(() => createObjects(idleCluster(), kind, STORE)).toThrow(refusal('ROLLCALL_OPTIONS', 'the kind must'))
  })

  it('what is no cluster', () => {
    expect(() => createObjects(undefined, 'room', STORE)).toThrow(refusal('ROLLCALL_OPTIONS', 'must be a Cluster'))
  })

  it('a kind that this member keeps already', () => {
    const cluster = idleCluster()
    createObjects(cluster, 'room', STORE)
    expect(() => createObjects(cluster, 'room', STORE)).toThrow(refusal('ROLLCALL_STATE', 'once for each kind'))
  })
})

it('A method needs a function, and a valid name of its own', () => {
  const rooms = createObjects(idleCluster(), 'room', STORE)
  rooms.write('enter', () => {})
  expect(() => rooms.read('enter', () => {})).toThrow(refusal('ROLLCALL_STATE', '"room.enter" has a handler'))
  expect(() => rooms.read('who is in', () => {})).toThrow(refusal('ROLLCALL_OPTIONS', 'the name of a method'))
  expect(() => rooms.read(() => {})).toThrow(refusal('ROLLCALL_OPTIONS', 'a name and a function'))
})

it.each([STORE, {}])('A call before the start is refused at once', async (options) => {
  const enter = createObjects(idleCluster(), 'room', options).write('enter', () => {})
  await expect(enter('lobby')).rejects.toMatchObject({ code: 'ROLLCALL_STATE', mayHaveRun: false })
})

it('Objects need only the clock and the randomness of their cluster, so a seed repeats their versions', async () => {
  async function run() {
    const versions = []
    const save = (key, _state, { version }) => (versions.push(version), key === 'hung' ? new Promise(() => {}) : true)
    const service = ({ cluster }) => createObjects(cluster, 'room', { ...STORE, save }).write('enter', () => 'in')
    const { sim, names } = await startMembers({ service })
    expect(await sim.call(names[0], (enter) => enter('lobby'))).toBe('in')
    await expect(sim.call(names[0], (enter) => enter('hung'))).rejects.toHaveProperty(
      'remote.code',
      'OBJECT_MAYBE_SAVED',
    )
    return versions
  }
  expect(await run()).toEqual(await run())
})
