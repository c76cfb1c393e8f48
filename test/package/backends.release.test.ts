/** One run of each database example, copied from the installed tarball. */
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { read } from '../repository.ts'
import { LIMIT_MS, output, pack, Project } from './packed.ts'

vi.setConfig({ testTimeout: LIMIT_MS, hookTimeout: LIMIT_MS })

const project = new Project()

beforeAll(async () => {
  const commands = read('sim/docs/backends.md').match(/^npm install .*/gm)
  const packages = commands.flatMap((command) => command.match(/\S+@\d\S*/g))
  const flags = ['--prefer-offline', '--ignore-scripts', '--omit=optional', '--no-audit', '--no-fund']
  await output(project.folder, 'npm', 'install', ...flags, (await pack(project.folder)).file, ...packages)
})
afterAll(() => project[Symbol.dispose]())

it.concurrent.each([
  { name: 'postgres', host: 'db', calls: [], printed: /"no invoice number is used twice": 1 run/ },
  {
    name: 'redis',
    host: 'redis',
    calls: [{ atMs: 5900, do: 'call', host: 'm1', with: 'pay' }],
    printed: /1 succeeded/,
  },
])('examples/$name survives a crash of its backend', async ({ name, host, calls, printed }) => {
  const folder = join(project.folder, name)
  cpSync(join(project.folder, 'node_modules/rollcall/examples', name), folder, { recursive: true })
  const steps = [...calls, { atMs: 6137, do: 'crash', host }, { atMs: 7411, do: 'restart', host }]
  project.write(`${name}/crash.json`, JSON.stringify({ seed: 1, members: 3, backends: [host], steps }))
  expect(await output(folder, process.execPath, 'check.mjs', 'crash.json')).toMatch(printed)
})
