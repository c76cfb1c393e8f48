/** Each recipe that reads its peers' metadata, beside stray members. test/features/socket-io has the pools that need a package. */
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { ORDINARY_KEY, podNames } from '../ordinary.ts'
import { read, ROOT } from '../repository.ts'
import { answersNode } from '../sim/node/hosts.ts'
import { entryFiles } from '../sim/node/process/programs.ts'
import { STRAY_METADATA } from './strays.ts'

answersNode()
const save = entryFiles()

const STRAYS = podNames(STRAY_METADATA.length)
const ENV = {
  HOST: '0.0.0.0',
  UDP_PORT: '7390',
  HTTP_PORT: '8080',
  ROLLCALL_SEEDS: 'm0,m1',
  ROLLCALL_KEY: ORDINARY_KEY,
}
const example = (path: string): string => join(ROOT, path.endsWith('.js') ? 'dist/examples' : 'examples', path)

const serverOf = (handler: string): string =>
  save(`import { createServer } from 'node:http'
  import { Cluster } from 'rollcall'
  const cluster = new Cluster({ seeds: 'm0,m1', keys: '${ORDINARY_KEY}', metadata: { httpPort: 8080 } })
  createServer(async (_, response) => { ${handler}; response.end(text) }).listen(8080)
  await cluster.start()`)
const BACKEND = serverOf("const text = '5'")

it.each([
  ['pool.md', [example('integrations/pool-service.mjs'), BACKEND]],
  ['service.md', ['roles/front.js', 'roles/worker.js', 'roles/worker.js'].map(example)],
  ['the gateway', ['gateway/gateway.js', 'gateway/service.js'].map(example)],
  ['the tutorial', Array(2).fill(example('tutorial/main.js'))],
  ['deployment.md', Array(2).fill(example('guide/shutdown.mjs'))],
  ['sharding.md', Array(3).fill(example('guide/counter.mjs'))],
])('The service of %s answers every request at its first try', async (_, entries) => {
  await using sim = new Simulation({
    seed: 1,
    members: entries.length,
    program(NAME) {
      if (STRAYS.includes(NAME)) return undefined
      const index = Number(NAME.slice(1))
      return { entry: entries[index], env: { ...ENV, NAME, ROLE: ['front', 'price', 'stock'][index] } }
    },
    options: (name) =>
      STRAYS.includes(name) ? { keys: ORDINARY_KEY, metadata: STRAY_METADATA[STRAYS.indexOf(name)] } : {},
  })
  await sim.run(2345)
  for (const name of STRAYS) sim.add(name)
  await sim.run(4321)
  for (const name of STRAYS) expect(sim.cluster(name).size).toBe(sim.hosts.length)
  for (let count = 0; count < 30; count++) {
    const reply = await sim.call('m0', () => fetch(`http://m0:8080/${count}`, { method: 'POST' }))
    expect([200, 404]).toContain(reply.status)
  }
  expect(Object.values(sim.cluster('m0').stats().poolsByName).filter(({ retries }) => retries > 0)).toEqual([])
  expect(sim.running).toEqual(sim.hosts)
})

// These bind the loopback address, so the strays are in the same process.
it.each([
  ['metadata.js', 'cluster', /listening on/],
  ['reshard.js', 'cluster', /orders is on (?:east-\d and west|west-\d and east)/],
  ['versions.js', 'queue', /all run, and write format 1\n[^]*api-3 is updated, and all write format 2/],
])('%s gives its usual result', async (path, member, expected) => {
  const strays = `for (const metadata of ${JSON.stringify(STRAY_METADATA)})
    await new Cluster({ host: '127.0.0.1', port: 0, seeds: ${member}.self.address, metadata }).start()
    console.log('strays run')`
  const entry = save(read(`dist/examples/${path}`).replace(`await ${member}.start()`, `$&\n${strays}`))
  await using sim = new Simulation({ seed: 1, members: 1, checks: false, program: () => ({ entry }) })
  await sim.run(15_678)
  expect(sim.process('m0').stdout).toContain('strays run')
  expect(sim.process('m0').stdout).toMatch(expected)
})
