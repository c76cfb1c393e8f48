/** No error or warning has a real secret, and a replay without one does not pass. */
import fs from 'node:fs'
import { inspect } from 'node:util'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { checkProperty, play, SimulationError } from '../../../sim/index.ts'
import { withoutSecrets } from '../../../sim/kernel/secrets.ts'
import { forgetWarnings } from '../../../sim/kernel/warnings.ts'

const TOKEN = 'madeup-Zq8-77x'
const service = () => ({})
const calling = (payload: string) => ({
  seed: 1,
  members: 1,
  steps: [{ atMs: 1300, do: 'call', host: 'm0', with: payload } as const],
})

beforeEach(() => void vi.stubEnv('API_TOKEN', TOKEN))
afterEach(() => {
  vi.unstubAllEnvs()
  vi.restoreAllMocks()
})

it.each([
  ['APIKEY', '[hidden:APIKEY]'],
  ['ROLLCALL_KEYS', '[hidden:ROLLCALL_KEYS]'],
  ['KEYCLOAK_CLIENT_SECRET', '[hidden:KEYCLOAK_CLIENT_SECRET]'],
  ['KEYCLOAK_CLIENT_ID', 'shop-api'],
  ['KEYBOARD', 'shop-api'],
])('shows the value of %s as %s', (name, shown) => {
  vi.stubEnv(name, 'shop-api')
  expect(withoutSecrets('shop-api')).toBe(shown)
})

it("An error hides a secret in its message, its stack and its cause's fields", () => {
  const cause = Object.assign(new TypeError('Invalid URL'), { input: `db:${TOKEN}` })
  const text = inspect(new SimulationError('SIMULATION_START', `got ${TOKEN}`, { cause }))
  expect(text).toMatch(/got \[hidden:API_TOKEN\][^]*input: 'db:\[hidden:API_TOKEN\]'/)
  expect(text).not.toContain(TOKEN)
})

it('A repeated error does not read the environment again', () => {
  const { message } = new SimulationError('SIMULATION_STATE', `again ${TOKEN}`)
  const read = vi.spyOn(fs, 'readdirSync')
  expect(new SimulationError('SIMULATION_STATE', `again ${TOKEN}`).message).toBe(message)
  expect(read).not.toHaveBeenCalled()
})

it('The warnings of play() and of a property test hide a secret', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  const options = { service, call: () => Promise.reject(new Error(`401 ${TOKEN}`)) }
  await play(calling('read'), options)
  forgetWarnings()
  await checkProperty({ ...options, replay: calling('read') })
  const hidden = expect.stringContaining('401 [hidden:API_TOKEN]')
  expect(warn.mock.calls.map(([message]) => message)).toEqual([hidden, hidden])
})

it('A replay passes only if each marker has become its value', async () => {
  const options = { service, call: () => {} }
  await expect(play(calling('[hidden:API_TOKEN]'), options)).resolves.toMatchObject({ outcome: { ok: true } })
  const [replay, message] = [calling('[hidden:UNSET_TOKEN:2]'), expect.stringContaining('value of UNSET_TOKEN,')]
  await expect(play(replay, options)).rejects.toMatchObject({ code: 'SIMULATION_STATE', message })
  await expect(checkProperty({ ...options, replay })).rejects.toMatchObject({ code: 'PROPERTY_NOT_COVERED', message })
})
