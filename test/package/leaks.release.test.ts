/** A user's tests of the built package, under Vitest's `--detectAsyncLeaks`. It counts a promise that never settles, too. */
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { ORDINARY_KEY } from '../ordinary.ts'
import { Project, run } from './packed.ts'
import { ROOT } from '../repository.ts'

const SCENES = {
  idle: 'await create()[end]()',
  starting: `
    const cluster = create({ seeds: () => [] })
    await Promise.allSettled([cluster.start(), cluster[end]()])`,
  alone: `
    const cluster = create()
    await cluster.start()
    await cluster[end]()`,
  features: `
    const a = create({ name: 'a', keys: async () => KEY, leaveOn: ['SIGTERM'] })
    await a.start()
    const b = create({ name: 'b', seeds: 'localhost:' + a.self.port, seedsFile: end + thread + '.json' })
    b.on('message', ({ reply }) => reply?.('pong'))
    b.topic('prices').subscribe(() => {})
    const loops = [a.events(), a.settled()].map(async (stream) => { for await (const _ of stream); })
    await b.start()
    await a.waitFor(2)
    a.lease('job', { voters: ['a', 'b'] })
    a.presence.set('user', 1)
    await a.setMetadata({ draining: true })
    await a.topic('prices').publish(1)
    await a.broadcast('hello')
    await a.probe('b')
    await a.pool({ endpoint: ({ name }) => name }).run((name) => a.ask(name, 'ping'))
    await a[end]()
    await Promise.all(loops)
    await b[end]()`,
}

const testOf = (scene: string, end: string, thread: boolean): string => `import { createRequire } from 'node:module'
  const { Cluster } = createRequire(${JSON.stringify(join(ROOT, 'package.json'))})('rollcall')
  const [KEY, end, thread] = ${JSON.stringify([ORDINARY_KEY, end, thread])}
  const shared = { cluster: 'shop', host: '127.0.0.1', port: 0, keys: KEY, thread }
  const create = (options) => new Cluster({ ...shared, ...options }).on('warning', () => {})
  test('ends', async () => { ${scene} })`

it('Vitest finds no leak after leave() or close()', async () => {
  using project = new Project()
  // Leaks are collected at the end of a file, so a later test would hide a brief one.
  for (const [name, scene] of Object.entries(SCENES))
    for (const end of ['leave', 'close'])
      for (const thread of [false, true]) project.write(`${name}-${end}-${thread}.test.mjs`, testOf(scene, end, thread))
  const flags = ['--globals', '--detectAsyncLeaks', '--testTimeout=60000', '--no-isolate', '--maxWorkers=1']
  const vitest = join(ROOT, 'node_modules/vitest/vitest.mjs')
  const { code, out, errors } = await run(project.folder, process.execPath, vitest, 'run', ...flags)
  expect({ code, leaks: (out + errors).match(/\w+ leaking/g) }, out + errors).toEqual({ code: 0, leaks: null })
})
