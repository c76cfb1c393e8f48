/** Objects in a real process, from the built package. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { assertFreshBuild } from '../../fresh-build.ts'
import { read, ROOT } from '../../repository.ts'

const START = `
  import { Cluster } from 'rollcall'
  import { createObjects } from 'rollcall/objects'
  const cluster = new Cluster({ name: 'one', host: '127.0.0.1', port: 0 })
  cluster.on = cluster.once = (event) => console.log('listens to', event)
  Object.defineProperty(cluster, 'closed', { get: () => console.log('reads closed') })
  const store = { load: async () => ({ state: [] }), save: async () => true, version: async () => undefined }
  const objects = createObjects(cluster, 'list', { ...store, unload: (key) => console.log('unloads', key) })
  const add = objects.write('add', (list) => list.push(1))
  await cluster.start()`

it('A leave unloads the objects and lets the process end, and nothing listens for a fatal error', async () => {
  assertFreshBuild()
  const args = ['--input-type=module', '--eval', `${START}; await add('k'); await cluster.leave()`]
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: ROOT, timeout: 100_000 })
  expect(stdout).toBe('unloads k\n')
})

/** Prints what the program prints, which has a heap of 64 MiB. */
async function inSmallHeap(load, program) {
  assertFreshBuild()
  const source = `
    import { setImmediate as turn } from 'node:timers/promises'
    import { Cluster } from 'rollcall'
    import { createObjects } from 'rollcall/objects'
    const cluster = new Cluster({ name: 'one', host: '127.0.0.1', port: 0 })
    const store = { load: () => turn({ state: ${load}, version: '1' }), save: async () => false, version: async () => '1' }
    const read = createObjects(cluster, 'list', store).read('read', () => {})
    await cluster.start()
    ${program}
    console.log(cluster.stats().objectsByKind.list.loads)
    await cluster.leave()`
  const args = ['--max-old-space-size=64', '--max-semi-space-size=4', '--input-type=module', '--eval', source]
  return (await promisify(execFile)(process.execPath, args, { cwd: ROOT, timeout: 100_000 })).stdout
}

it.each([
  ['plain data', 'Array(65_536).fill(0.5)'],
  ['a class', 'new (class { #hidden = Array(65_536).fill(0.5) })()'],
  ['a subclass', 'new (class extends (class { #hidden = Array(65_536).fill(0.5) }) { size = 1 })()'],
  ['a class with public fields', 'new (class { items = Array(65_536).fill(0.5) })()'],
])('Idle objects of %s do not fill the heap', async (_, load) => {
  expect(await inSmallHeap(load, 'for (let key = 0; key < 400; key++) await read(`k${key}`)')).toBe('400\n')
})

it('Large objects that load side by side do not fill the heap', async () => {
  const program = `let next = 0
    await Promise.all(Array.from({ length: 10 }, async () => { while (next < 300) await read('k' + next++) }))`
  expect(await inSmallHeap('Array(131_072).fill(0.5)', program)).toBe('300\n')
})

it('Small objects stay when the service’s own data fills the heap', async () => {
  const program = `for (let count = 0; count < 2000; count++) {
    if (count === 200) globalThis.own = Array.from({ length: 40 }, () => Array(131_072).fill(0.5))
    await read('k' + (count % 100))
  }`
  expect(await inSmallHeap('{ players: [] }', program)).toBe('100\n')
})

it('Objects in use stay beside garbage, and a cache that has warmed after their first call', async () => {
  const program = `await read('k0')
    globalThis.cache = Array.from({ length: 20 }, () => Array(131_072).fill(0.5))
    const requests = []
    for (let count = 0; count < 3000; count++) {
      if (count === 500) console.log(cluster.stats().objectsByKind.list.loads)
      await read('k' + (count % 50))
      requests[count % 100] = Array(6400).fill(0.5)
    }`
  const [early, late] = (await inSmallHeap('Array(16_384).fill(0.5)', program)).split('\n').map(Number)
  // A first load that meets a heap full of garbage replaces an object. Once all are loaded, none may be unloaded.
  expect([early >= 50 && early <= 100, late]).toEqual([true, early])
})

it('Slow writes that wait for one key let the event loop run', async () => {
  assertFreshBuild()
  const program = `
    import { setTimeout as sleep } from 'node:timers/promises'
    import { Cluster } from 'rollcall'
    import { createObjects } from 'rollcall/objects'
    const cluster = new Cluster({ name: 'one', host: '127.0.0.1', port: 0 })
    let version, unsaved = 0, most = 0
    const work = createObjects(cluster, 'job', {
      load: () => sleep(100, { state: {}, version }),
      save: (key, state, change) => sleep(1, (unsaved = 0)).then(() => change.expected === version && !!(version = change.version)),
      version: async () => version,
      timeoutMs: 60_000,
    }).write('work', () => {
      most = Math.max(most, ++unsaved)
      for (const until = performance.now() + 5; performance.now() < until; );
    })
    await cluster.start()
    await Promise.all(Array.from({ length: 10 }, () => work('k')))
    console.log(most)
    await cluster.leave()`
  const args = ['--input-type=module', '--eval', program]
  expect((await promisify(execFile)(process.execPath, args, { cwd: ROOT, timeout: 100_000 })).stdout).toBe('1\n')
})

it('The main import does not load objects', () => {
  assertFreshBuild()
  expect(read('dist/src/library.js')).not.toContain('OBJECT_MAYBE_SAVED')
  expect(read('dist/src/objects.js')).toContain('OBJECT_MAYBE_SAVED')
})
