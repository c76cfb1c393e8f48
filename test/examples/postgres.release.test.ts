/** The Postgres recipe of sim/docs/backends.md, unchanged, with the built rollcall, and beside a real server. */
import { beforeAll, expect, it } from 'vitest'
import { COMMAND_LIMIT_MS } from '../package/installation.ts'
import { read } from '../repository.ts'
import { useRecipe } from './backends/recipe.ts'
import { withServer } from './backends/servers.ts'

const PACKAGES = ['@electric-sql/pglite@0.6.3', 'pg@8.23.1']
const CLIENTS = ['postgres@4.4.0', 'drizzle-orm@0.45.4', 'typeorm@1.1.4']
const REPEATED_NUMBER = /invoice \d+ was written by m\d and m\d/

const project = useRecipe('postgres', [...PACKAGES, ...CLIENTS])
const json = async (...args: string[]) => JSON.parse(await project.node(...args))
const containing = (...texts: string[]) => texts.map((text) => expect.stringContaining(text))

beforeAll(async () => {
  await project.node('prepare.mjs')
})

it('the page installs the tested versions', () => {
  expect(read('sim/docs/backends.md')).toContain(PACKAGES.join(' '))
})

it('a paused holder repeats an invoice number without fencing, in the same way each time', async () => {
  const replay = () => json('search.mjs', 'property.mjs', '{ "replay": "paused-holder.json" }', 'FENCING=off')
  const [first, second] = [await replay(), await replay()].map(({ failure, hash }) => [failure.split('\n')[0], hash])
  expect(first).toEqual([expect.stringMatching(REPEATED_NUMBER), expect.any(String)])
  expect(second).toEqual(first)
})

it('the same scenario passes with fencing', async () => {
  expect(await project.node('check.mjs', 'paused-holder.json')).toContain(
    'finally "no invoice number is used twice": 1 run',
  )
})

it('the search finds the planted bug', async () => {
  expect((await json('search.mjs', 'property.mjs', '{}', 'FENCING=off')).failure).toMatch(REPEATED_NUMBER)
})

it("the test's own queries see no uncommitted rows", async () => {
  expect(await json('turns.mjs', 'conditions')).toEqual([[], '42P01', [], [], []])
})

it('a host that loses power in a transaction does not stall the others', async () => {
  expect(await json('turns.mjs', 'powerLoss')).toEqual({ rows: [], log: expect.stringContaining('PATIENCE_MS') })
})

it('PATIENCE_MS lets a slow transaction commit, and must be a number', async () => {
  expect(await json('turns.mjs', 'slowCommit', '9000')).toEqual([{ number: 1, host: 'm0' }])
  await expect(json('turns.mjs', 'slowCommit', '9s')).rejects.toThrow('PATIENCE_MS must be')
})

it('warns of connection options that have no effect', async () => {
  expect(await json('turns.mjs', 'connectionOptions')).toEqual(containing('idle_in_transaction', 'a session setting'))
})

it('clients see what they see of a real server, except for the stated limits, which warn once', async () => {
  const real = JSON.parse(await withServer('postgres', (address) => project.node('real.mjs', address)))
  const simulated = await json('simulated.mjs', 'database.mjs', '5432')
  expect(simulated.same).toEqual(real.same)
  const limits = Object.entries(real.limits).map(([name, result]) => [name, result, simulated.limits[name]])
  expect(limits).toEqual([
    ['notified', true, false],
    ['secondAdvisoryLock', false, true],
    ['idleTimeoutExpires', true, false],
    ['settingOfAnother', null, 'first'],
    ['temporaryTableOfAnother', '42P01', []],
    ['transactionAwaitsAnother', 'committed', expect.stringContaining('PATIENCE_MS')],
    ['copyIn', '57014', '0A000'],
    ['sleep', [{ slept: 1 }], '0A000'],
  ])
  expect(simulated.warnings.same).toEqual([])
  expect(simulated.warnings.limits).toEqual(
    containing('LISTEN', 'advisory lock', 'idle_in_transaction', 'session setting', 'temporary', 'COPY', 'pg_sleep'),
  )
  expect(simulated.simulatedOnly).toEqual({ tls: [[{ one: 1 }], [{ one: 1 }]] })
})

it.each(['pg', 'drizzle', 'typeorm'])(
  'a correct service on %s passes 30 harsh runs',
  { timeout: COMMAND_LIMIT_MS },
  async (stack) => {
    const { failure, runs, calls } = await json('search.mjs', 'shop-property.mjs', '{ "runs": 30 }', `STACK=${stack}`)
    expect({ failure, runs }).toEqual({ runs: 30 })
    expect(calls.succeeded).toBeGreaterThan(calls.made / 3)
  },
)
