/** The commands overwrite nothing of another kind, and share no secret. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, expect, it, vi } from 'vitest'
import { project, saveIn } from '../node/projects.ts'
import { program, said } from './support.ts'

afterEach(() => vi.unstubAllEnvs())

const SCENARIO = JSON.stringify({ seed: 5, members: 3, steps: [] })

it.each([
  ['--trace', SCENARIO],
  ['--html', SCENARIO],
  ['--html', '<!doctype html>\n<title>Shop</title>'],
  ['--save', '{ "name": "shop" }'],
])('run %s keeps a file that holds %j', async (flag, text) => {
  const file = saveIn(project(), 'kept', text)
  const { status, errors } = await said(['run', '--members', '2', flag, file])
  expect([status, readFileSync(file, 'utf8')]).toEqual(['usage', text])
  expect(errors).toMatch(/Name\sa\snew\sfile/)
})

it('run replaces its own outputs', async () => {
  const folder = project()
  const flags = ['save', 'trace', 'html'].flatMap((flag) => [`--${flag}`, join(folder, flag)])
  for (const seed of ['1', '2'])
    expect(await said(['run', '--members', '2', '--seed', seed, ...flags])).toMatchObject({ status: 'passed' })
  expect(JSON.parse(readFileSync(join(folder, 'save'), 'utf8')).seed).toBe(2)
})

it('swarm keeps another failure of the same seed, and its result has no secret but still merges', async () => {
  vi.stubEnv('API_KEY', 'madeup_4eC39HqLyjWDarjt')
  const module = `export default { service: () => ({}), calls: [process.env.API_KEY], call: (_, key) => key,
    finally: { paid() { throw new Error('refused ' + process.env.API_KEY) } } }`
  const folder = project({ 'module.mjs': module, 'out/rollcall-seed-1.json': SCENARIO })
  const out = join(folder, 'out')
  const flags = `--seeds 1..1 --members 2 --workers 1 --service ${join(folder, 'module.mjs')} --out ${out} --json`
  const { output, errors } = await program(`swarm ${flags}`)
  const [{ file }] = JSON.parse(output).failures
  expect(readFileSync(join(out, 'rollcall-seed-1.json'), 'utf8')).toBe(SCENARIO)
  expect(file).toContain(readdirSync(out).find((name) => name.startsWith('seed-1-')))
  const merged = await said(['merge', saveIn(folder, 'result.json', output)], 200)
  expect(merged.output).toContain('refused [hidden:API_KEY]')
  expect(output + errors + merged.output + readFileSync(file, 'utf8')).not.toContain('4eC39H')
})
