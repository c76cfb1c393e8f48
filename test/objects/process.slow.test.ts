/** Objects in a real process, from the built package. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { assertFreshBuild } from '../fresh-build.ts'
import { read, ROOT } from '../repository.ts'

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

it('The main import does not load objects', () => {
  assertFreshBuild()
  expect(read('dist/src/library.js')).not.toContain('OBJECT_MAYBE_SAVED')
  expect(read('dist/src/objects/request.js')).toContain('OBJECT_MAYBE_SAVED')
})
