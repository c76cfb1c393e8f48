/** The installed package under `require()`: in Jest, in Node and Bun, in a bundle and in a traced deployment. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { TYPED_EVENTS } from './node-events.ts'
import { LIMIT_MS, output, pack, Project, run } from './packed.ts'
import { current } from './pinned-tools.ts'

const FILES = {
  'members.test.js': `const { Cluster, RollcallError } = require('rollcall')
    it.each([false, true])('joins and asks, with thread: %s', async (thread) => {
      const options = { host: '127.0.0.1', port: 0, keys: 'ab'.repeat(32), metadata: { zone: 'a' }, thread }
      const one = new Cluster({ ...options, name: 'one' })
      await one.start()
      const two = new Cluster({ ...options, seeds: [one.self.address] })
      await two.start()
      one.on('message', ({ data, reply }) => reply(data))
      expect(await two.ask('one', { items: [1] })).toEqual({ items: [1] })
      await Promise.all([one.leave(), two.leave()])
    }, 60000)
    it('loads the adapter', () => expect(() => require('rollcall/socket.io').createAdapter()).toThrow(RollcallError))
    it('loads tasks', async () => {
      const cluster = new Cluster({ name: 'one', host: '127.0.0.1', port: 0 })
      const { promise, resolve } = Promise.withResolvers()
      const tasks = require('rollcall/tasks').createTasks(cluster, 'poll', (key) => (resolve(key), () => {}))
      expect(() => tasks.set('k')).toThrow(RollcallError)
      tasks.set(['k'])
      await cluster.start()
      expect(await promise).toBe('k')
      await cluster.leave()
    }, 60000)
    it('loads objects', async () => {
      const cluster = new Cluster({ name: 'one', host: '127.0.0.1', port: 0 })
      const store = { load: async () => ({ state: [] }), save: async () => true, version: async () => undefined }
      const add = require('rollcall/objects').createObjects(cluster, 'list', store).write('add', (list, item) => list.push(item))
      await cluster.start()
      expect(await add('k', { id: 1 })).toBe(1)
      await expect(add(7)).rejects.toThrow(RollcallError)
      await cluster.leave()
    }, 60000)`,
  'loads.test.js': `it('creates a member', () => {
      const { Cluster } = require('rollcall')
      expect(new Cluster({ name: 'one', keys: 'ab'.repeat(32), metadata: { zone: 'a' } }).self.name).toBe('one')
    })`,
  'copies.test.js': `it('recognises the errors of the other copy', async () => {
      const copies = [require('rollcall'), await import('rollcall')]
      expect(Object.keys(copies[0]).sort()).toEqual(Object.keys(copies[1]).sort())
      const names = Object.keys(copies[0]).filter((name) => name.endsWith('Error')).sort()
      for (const [one, other] of [copies, copies.toReversed()]) {
        class Own extends other.RollcallError {}
        const types = [...names.map((name) => other[name]), Own]
        const typesOf = (error) => types.map((type) => error instanceof type)
        expect(typesOf(new one.NameConflictError({ name: 'a', address: 'b' }))).toEqual([true, true, false])
        expect(typesOf(new one.RollcallError('ROLLCALL_STATE', ''))).toEqual([false, true, false])
        expect(typesOf(new Own('ROLLCALL_STATE', ''))).toEqual([false, true, true])
        for (const value of [new Error(), null, 'text', Object.create(null), other.RollcallError.prototype])
          expect(typesOf(value)).toEqual([false, false, false])
      }
    }, 60000)`,
  'simulates.test.js': `require('rollcall/sim/node')
    it('converges', async () => {
      const sim = new (require('rollcall/sim').Simulation)({ seed: 1, members: 3 })
      await sim.runUntil(() => sim.converged())
    }, 60000)`,
  'both.cjs': `Promise.all([import('rollcall'), import('rollcall/socket.io')]).then(([{ Cluster }, { createAdapter }]) =>
    console.log(Cluster === require('rollcall').Cluster && createAdapter === require('rollcall/socket.io').createAdapter))`,
  'member.cts': `import { Cluster } from 'rollcall'
    export const cluster = new Cluster({ metadata: { zone: 'a' } })`,
  'inferred.cts': `import { cluster } from './member.cjs'
    export const [same, members, stats] = [cluster, cluster.members(), cluster.stats()]`,
  'mixed.mts': `import type { Cluster } from 'rollcall'
    import { same } from './inferred.cjs'
    export const cluster: Cluster<{ zone: string }> = same`,
  'server.cjs': `console.log(require('rollcall').Cluster.name, require('rollcall/socket.io').createAdapter.name)`,
}

const project = new Project()
const npx = (...args) => run(project.folder, 'npx', '--yes', ...args)
const node = (...args) => output(project.folder, process.execPath, ...args)

beforeAll(async () => {
  const { file } = await pack(project.folder)
  await output(project.folder, 'npm', 'install', '--prefer-offline', '--ignore-scripts', file, '@vercel/nft@1.11.36')
  for (const [path, text] of Object.entries(FILES)) project.write(path, text)
}, LIMIT_MS)

afterAll(() => project[Symbol.dispose]())

describe.each(['jest@29.7.0', 'jest@30.5.2'])('%s', (jest) => {
  const passed = (count) => ({ code: 0, errors: expect.stringMatching(`Tests: +${count} passed`) })

  it('needs no flag and no configuration', async () => {
    expect(await npx(jest, 'members')).toMatchObject(passed(5))
  })

  it('loads it in the jsdom environment', async () => {
    const packages = [jest, jest.replace('@', '-environment-jsdom@')].map((name) => `--package=${name}`)
    expect(await npx(...packages, 'jest', '--env=jsdom', 'loads')).toMatchObject(passed(1))
  })

  it('is told the flag that the simulator needs', async () => {
    const told = (text) => ({ code: 1, errors: expect.stringContaining(text) })
    expect(await npx(jest, 'simulates')).toMatchObject(told('set NODE_OPTIONS=--experimental-vm-modules'))
    const flagged = await npx('--node-options=--experimental-vm-modules', jest, 'simulates')
    expect(flagged).toMatchObject(jest.includes('@29') ? told('load it with import()') : passed(1))
  })

  it('may import the ES module too', async () => {
    expect(await npx('--node-options=--experimental-vm-modules', jest, 'copies')).toMatchObject(passed(1))
  })
})

it.each(['node16', 'nodenext'])('TypeScript has one set of types under %s, and can name them', async (module) => {
  project.link('@types/node')
  const flags = ['--strict', '--declaration', '--types', 'node', '--module', module, '--outDir', 'out']
  expect(await npx('--package=typescript@5.9.3', 'tsc', ...flags, 'mixed.mts')).toMatchObject({ code: 0, out: '' })
})

it('TypeScript 5.9 types once() and on() of node:events in both kinds of file', async () => {
  project.link('@types/node')
  const files = ['events.mts', 'events.cts']
  for (const file of files) project.write(file, TYPED_EVENTS)
  const flags = ['--strict', '--noEmit', '--types', 'node', '--module', 'nodenext']
  expect(await npx('--package=typescript@5.9.3', 'tsc', ...flags, ...files)).toMatchObject({ code: 0, out: '' })
})

it('Node and Bun load one copy', async () => {
  expect(await node('both.cjs')).toBe('true\n')
  expect(await npx(current('bun'), 'both.cjs')).toMatchObject({ out: 'true\n' })
})

it.each([
  ['esbuild', ['esbuild@0.28.2', '--bundle', '--platform=node']],
  ['esbuild without the condition "module"', ['esbuild@0.28.2', '--bundle', '--platform=node', '--conditions=own']],
  ['Bun', [current('bun'), 'build', '--target=node', '--format=cjs']],
])('A bundle of %s has one copy', async (_, command) => {
  expect(await npx(...command, 'both.cjs', '--outfile=bundle.cjs')).toMatchObject({ code: 0 })
  expect(await node('bundle.cjs')).toBe('true\n')
  expect(readFileSync(join(project.folder, 'bundle.cjs'), 'utf8').match(/rollcall\.placeCluster/g)).toHaveLength(1)
})

it('A deployment of only the traced files runs', async () => {
  using deployment = new Project()
  const trace = `require('@vercel/nft').nodeFileTrace(['server.cjs']).then(({ fileList }) => {
    for (const file of fileList) fs.cpSync(file, path.join(process.argv[1], file))
  })`
  await node('--eval', trace, deployment.folder)
  expect(await output(deployment.folder, process.execPath, 'server.cjs')).toBe('Cluster createAdapter\n')
})
