import { expect, it } from 'vitest'
import { ORDINARY_KEY as keys } from '../ordinary.ts'
import { addKey, ALL, ROWS, titled, tryStart } from './start-table.ts'

it.each(titled(ROWS))('start() with %s gives %s', async (_, outcome, options) => {
  const state = outcome.startsWith('ROLLCALL') ? 'closed' : 'starting'
  expect(await tryStart(options)).toMatchObject({ outcome, state, uncaught: [] })
})

it.each([
  [{ seeds: '10.0.0.1' }, /no keys.*openssl rand -base64 32.*host: "127.0.0.1".*sealing: "accept"/],
  [{ seeds: '10.0.0.1', before: addKey }, /does not use its keys.*setSealing\("require"\)/],
  [{ keys }, /seeds is unset or blank.*seeds: \[\]/],
  [{ keys, seeds: '$(SEEDS)' }, /\$\(SEEDS\) contains a variable.*write its value/],
  [{ keys, observe: true }, /observer has no seeds.*seeds or discover/],
  [{ discover: 'machine' }, /would merge.*option cluster/],
])('names the remedy for %j', async (options, message) => {
  expect((await tryStart(options)).error.message).toMatch(message)
})

it.each([{}, { port: 0 }, { seeds: '10.0.0.1' }, { keys }, { observe: true }])(
  'starts a simulated member with %j on all addresses',
  async (options) => {
    expect((await tryStart(options, false)).outcome).toBe(ALL)
  },
)
