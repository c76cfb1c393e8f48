/** What users see when they set a backend up wrongly. */
import { join } from 'node:path'
import { afterEach, expect, it, vi } from 'vitest'
import { redis } from '../../../sim/backends/index.ts'
import { installCommands } from '../../../sim/backends/install-commands.ts'
import { checkProperty, Simulation } from '../../../sim/index.ts'
import { project } from '../node/projects.ts'

afterEach(() => void vi.restoreAllMocks())

const refusal = (pattern: RegExp) => ({ code: 'SIMULATION_OPTIONS', message: expect.stringMatching(pattern) })

function workIn(version: string): void {
  const folder = project({ 'node_modules/js-redis-server/package.json': JSON.stringify({ version }) })
  vi.spyOn(process, 'cwd').mockReturnValue(join(folder, 'test'))
}

it('resolves to a plain backend that may crash', async () => {
  workIn('0.3.0')
  expect(structuredClone(await redis())).toMatchObject({ entry: expect.any(String), crashes: true })
  expect(await redis({ crashes: false })).toMatchObject({ crashes: false })
})

it('names the command for a missing package, and for a wrong version', async () => {
  await expect(redis()).rejects.toMatchObject(refusal(/is not installed[^]*npm install .* js-redis-server@0.3.0$/))
  workIn('0.2.0')
  await expect(redis()).rejects.toMatchObject(refusal(/has version 0.2.0[^]*npm install .* js-redis-server@0.3.0$/))
})

it.each([
  [{ persist: false }, /did you mean persists/],
  [{ crashes: 'no' }, /crashes must be true or false/],
  ['redis://redis', /must be an object/],
  [null, /must be an object/],
])('refuses the options %j', async (options, pattern) => {
  await expect(redis(options)).rejects.toMatchObject(refusal(pattern))
})

it('explains a forgotten await', async () => {
  const hint = /backends.cache is a promise; await it/
  expect(() => new Simulation({ seed: 1, members: 1, backends: { cache: redis() } })).toThrow(hint)
  for (const cache of [redis(), () => redis(), redis])
    await expect(checkProperty({ backends: { cache }, finally: { holds: () => true } })).rejects.toThrow(hint)
})

it.each([
  ['package-lock.json', ['npm pkg set --prefix .. "overrides.a.b=>=1"', 'npm install --save-dev --save-exact a@1.0.0']],
  ['pnpm-lock.yaml', ['pnpm add --save-dev --save-exact a@1.0.0']],
  ['yarn.lock', ['yarn add --dev --exact a@1.0.0']],
  ['bun.lock', ['bun add --dev --exact a@1.0.0']],
])('installs in a workspace with %s', (lockFile, commands) => {
  const root = project({ [lockFile]: '' })
  expect(installCommands({ name: 'a', version: '1.0.0', unusedPeers: ['b'] }, [join(root, 'app'), root])).toEqual(
    commands,
  )
})
