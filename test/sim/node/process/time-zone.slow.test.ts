import { afterEach, expect, it, vi } from 'vitest'
import { answersNode } from '../hosts.ts'
import { deployed, project } from '../projects.ts'
import { collectWarnings } from '../warnings.ts'

answersNode()
const warnings = collectWarnings()
afterEach(() => vi.unstubAllEnvs())

it.each([
  ['UTC', 'America/New_York', true],
  ['UTC', 'Europe/London', true],
  ['UTC', ':Asia/Kolkata', true],
  ['UTC', 'UTC+3', true],
  ['Europe/Berlin', 'UTC', true],
  ['Europe/Berlin', '', true],
  ['UTC', 'Etc/UTC', false],
  ['UTC', ':UTC', false],
  ['UTC', 'UTC0', false],
  ['UTC', '', false],
  ['UTC+3', 'UTC+3', false],
  ['Europe/Berlin', 'Europe/Paris', false],
  ['Europe/Berlin', ':/etc/localtime', false],
])('In a test with TZ=%s, programs with TZ=%s get one warning: %s', async (own, TZ, warns) => {
  vi.stubEnv('TZ', own)
  await using _ = await deployed(project(), { env: { TZ } })
  expect(warnings).toEqual(warns ? [expect.stringContaining(`sets TZ=${TZ}, but`)] : [])
})

it.each([`process.env.TZ = 'Asia/Tokyo'`, `process.loadEnvFile(__dirname + '/.env')`])(
  'A program that sets TZ while it runs gets the warning: %s',
  async (source) => {
    vi.stubEnv('TZ', 'UTC')
    await using _ = await deployed(project({ 'entry.cjs': source, '.env': 'TZ=Asia/Tokyo' }))
    expect(warnings).toEqual([expect.stringContaining('sets TZ=Asia/Tokyo')])
    expect(process.env['TZ']).toBe('UTC')
  },
)
