/** Secrets that a program's own parser finds in a real `.env` file, where Node's parser does not. */
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { withoutSecrets } from '../../../sim/kernel/secrets.ts'
import { answersNode } from '../node/hosts.ts'
import { deployed, project } from '../node/projects.ts'

answersNode()

/** Runs a program that reads the file, and then assigns these variables. */
async function load(file, text, variables) {
  const folder = project({ [file]: text })
  await using sim = await deployed(folder, { members: 1 })
  await sim.call('m0', ({ require }) => {
    require('node:fs').readFileSync(join(folder, file))
    Object.assign(process.env, variables)
  })
}

it.each([
  ['a default of dotenv-expand', '.env', 'PAY_KEY=${OVERRIDE:-%}', 'madeup_9fA3kQ7zP1xW'],
  ['a colon', '.env', 'PAY_KEY: %', 'madeup_4Lm8Rt2vB6nC'],
  ['an empty variable before it', '.env', 'SENTRY_DSN= \nPAY_KEY=%', 'madeup_2Wq6Xe4cV8bN'],
  ['a dash in the name of its file', '.env-dev', 'PAY_KEY=%', 'madeup_7Hy5Uj1eD3sZ'],
])('hides a key with %s', async (_, file, line, key) => {
  await load(file, `${line.replace('%', key)}\n`, { PAY_KEY: key })
  expect(withoutSecrets(`?key=${key}`)).toMatch(/^\?key=\[hidden:PAY_KEY(?::\d)?\]$/)
})

it('shows a fixture, since a replay could not resolve its marker', async () => {
  await load('.env', 'PORT=8080\n', { ADMIN_TOKEN: 'dev-admin-token-1' })
  expect(withoutSecrets('dev-admin-token-1')).toBe('dev-admin-token-1')
})

it('keeps the marker that a replay can resolve for a key that is copied to another variable', async () => {
  await load('.env', 'MAIL_KEY=madeup_5Tg1Hb7nM9kL\n', { AUTH_TOKEN: 'madeup_5Tg1Hb7nM9kL' })
  expect(withoutSecrets('madeup_5Tg1Hb7nM9kL')).toBe('[hidden:MAIL_KEY]')
})
