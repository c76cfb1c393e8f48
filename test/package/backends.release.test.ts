/** One run of each database example, set up by the commands of its page in a service's project. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { blocksIn } from '../readme/programs.ts'
import { read } from '../repository.ts'
import { LIMIT_MS, output, pack, Project } from './packed.ts'

vi.setConfig({ testTimeout: LIMIT_MS, hookTimeout: LIMIT_MS })

const project = new Project()

const manifestOf = (folder: string) => JSON.parse(readFileSync(join(project.folder, folder, 'package.json'), 'utf8'))
let dependencies: object

beforeAll(async () => {
  const flags = ['--prefer-offline', '--ignore-scripts', '--omit=optional', '--no-audit', '--no-fund']
  await output(
    project.folder,
    'npm',
    'install',
    ...flags,
    (await pack(project.folder)).file,
    'pg@8.23.1',
    'ioredis@6.2.0',
  )
  dependencies = manifestOf('.').dependencies
  for (const { language, text } of blocksIn(read('sim/docs/backends.md'))) {
    const setUp = text.replaceAll(/.*node check.mjs.*/g, '').replaceAll('npm install', `npm install ${flags.join(' ')}`)
    if (language === 'sh') await output(project.folder, 'sh', '-ec', setUp)
  }
})
afterAll(() => project[Symbol.dispose]())

it("the page's commands leave the service's own clients alone", () => {
  expect(manifestOf('.').dependencies).toEqual(dependencies)
  expect(manifestOf('node_modules/ioredis').version).toBe('6.2.0')
})

it.concurrent.each([
  { name: 'postgres', host: 'db', calls: [], printed: /"no invoice number is used twice": 1 run/ },
  {
    name: 'redis',
    host: 'redis',
    calls: [{ atMs: 5900, do: 'call', host: 'm1', with: 'pay' }],
    printed: /1 succeeded/,
  },
])('examples/$name survives a crash of its backend', async ({ name, host, calls, printed }) => {
  const folder = join(project.folder, `${name}-example`)
  const steps = [...calls, { atMs: 6137, do: 'crash', host }, { atMs: 7411, do: 'restart', host }]
  project.write(`${name}-example/crash.json`, JSON.stringify({ seed: 1, members: 3, backends: [host], steps }))
  expect(await output(folder, process.execPath, 'check.mjs', 'crash.json')).toMatch(printed)
})
