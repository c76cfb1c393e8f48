/** The manual of 0.13 told users to copy these folders, with their servers. The copies run on this build. */
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { extract, sourceOf } from '../compatibility/builds.ts'
import { output, Project, run } from '../package/packed.ts'
import { ROOT } from '../repository.ts'

const project = new Project()
const node = (...args: string[]) => output(project.folder, process.execPath, ...args)

beforeAll(async () => {
  const packages = sourceOf('0.13', 'sim/docs/backends.md').match(/\S+@\d\S*/g)
  await output(project.folder, 'npm', 'install', '--prefer-offline', '--ignore-scripts', '--no-audit', ...packages)
  symlinkSync(ROOT, join(project.folder, 'node_modules/rollcall'), 'junction')
  extract('0.13', project.folder, 'examples/postgres', 'examples/redis')
})
afterAll(() => project[Symbol.dispose]())

it('the Postgres example keeps both verdicts', async () => {
  await node('--liftoff-only', 'examples/postgres/prepare.mjs')
  const replay = ['examples/postgres/check.mjs', 'examples/postgres/paused-holder.json']
  expect(await node(...replay)).toContain('1 run')
  const { errors } = await run(project.folder, 'env', 'FENCING=off', process.execPath, ...replay)
  expect(errors).toMatch(/invoice \d+ was written by/)
})

it('the Redis example books a payment across a failover', async () => {
  const steps = [
    { atMs: 5900, do: 'call', host: 'm1', with: 'pay' },
    { atMs: 6137, do: 'failover', host: 'redis', forMs: 2300 },
  ]
  project.write('failover.json', JSON.stringify({ seed: 1, members: 3, backends: ['redis'], steps }))
  expect(await node('examples/redis/check.mjs', 'failover.json')).toContain('1 succeeded')
})
