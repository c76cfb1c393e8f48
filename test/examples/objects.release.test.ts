/** The two examples of objects, with the built rollcall: in the simulator, and as real processes on real servers. */
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { COMMAND_LIMIT_MS } from '../package/installation.ts'
import { read, ROOT } from '../repository.ts'
import { useRecipe } from './backends/recipe.ts'

const PACKAGES = ['pg@8.23.1', 'ioredis@5.11.1', 'yjs@13.6.33']
const EXAMPLES = ['rooms', 'documents']

const project = useRecipe('objects', [...PACKAGES, '@electric-sql/pglite@0.6.3', 'js-redis-server@0.3.0'])

it('the page installs the tested versions', () => {
  for (const pinned of PACKAGES) expect(read('src/docs/objects.md')).toContain(pinned)
})

it('the examples pass their scripts', async () => {
  const report = await project.node('--test-reporter=tap', 'scenes.mjs').catch(({ stdout, stderr }) => stdout + stderr)
  expect(report).toContain('# fail 0')
})

it.each(EXAMPLES)('%s pass a whole search', { timeout: COMMAND_LIMIT_MS }, async (name) => {
  expect(await project.node('check.mjs', name)).toMatch(/finally "no \w+ is lost or doubled.*": \d{3} runs/)
})

it.each(EXAMPLES)('%s survive faults as five real processes, and a deployment fails no call', async (name) => {
  const program = join(ROOT, 'dist/test/programs/objects/main.js')
  const phases = JSON.parse(await project.run('unshare', '-n', process.execPath, program, name))
  expect(Object.keys(phases)).toEqual(['steady', 'split', 'freeze', 'kill', 'deployment'])
  for (const { writes } of Object.values(phases)) expect(writes).toBeGreaterThan(10)
  expect([phases.steady.failed, phases.deployment.failed]).toEqual([0, 0])
})
