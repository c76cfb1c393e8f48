/** Upgrades a service and rolls it back. Run it with `node --test examples/guide/rollback-test.mjs`, and with `BUG=1` to see it fail. */
// #region test
import 'rollcall/sim/node'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { checkProperty } from 'rollcall/sim'

const FILE = '/data/visits.json'
const OLD = { read: ({ count }) => count, write: (count) => ({ count }) }
const NEW = {
  read: ({ count, visits }) => visits ?? count,
  write: (visits) => (process.env.BUG === '1' ? { visits } : { visits, count: visits }),
}

function counter(version) {
  let count = existsSync(FILE) ? version.read(JSON.parse(readFileSync(FILE, 'utf8'))) : 0
  if (count === undefined) throw new Error(`cannot read ${FILE}`)
  return { version, visit: () => writeFileSync(FILE, JSON.stringify(version.write(++count))) }
}

test('a release can be rolled back', { timeout: 120_000 }, async ({ signal }) => {
  const starts = new Map()
  function nextVersion(name) {
    starts.set(name, (starts.get(name) ?? 0) + 1)
    return starts.get(name) === 2 ? NEW : OLD
  }
  await checkProperty({
    signal,
    faults: ['deploy'],
    service: ({ name }) => counter(nextVersion(name)),
    onSimulation: () => starts.clear(), // before each run
    calls: ['visit'],
    call: (service) => service.visit(),
    sometimes: {
      'both versions run': (sim) => new Set([...sim.services.values()].map(({ version }) => version)).size === 2,
      'a host is rolled back': () => [...starts.values()].includes(3),
    },
  })
})
// #endregion
