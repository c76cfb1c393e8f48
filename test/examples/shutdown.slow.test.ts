/** The order of "Shut down a service", with the file that the section shows. Each HTTP request calls a method. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { checkProperty } from '../../sim/index.ts'
import { IS_FULL } from '../full.ts'
import { ORDINARY_KEY, podNames } from '../ordinary.ts'
import { read, ROOT } from '../repository.ts'
import { answersNode } from '../sim/node/hosts.ts'
import { entryFiles } from '../sim/node/process/programs.ts'

answersNode()
const save = entryFiles()

const GUIDE = join(ROOT, 'examples/guide')
const SERVICE = join(GUIDE, 'shutdown.mjs')
/** The simulator numbers the hosts that it adds. */
const NUMBERED_HOSTS = Array.from({ length: 16 }, (_, index) => `m${index}`)
const LIMIT = { timeout: 1_200_000 }

const folder = mkdtempSync(join(tmpdir(), 'rollcall-shutdown-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

function deploy(entry, { hosts = podNames(3), servers = hosts.length, requestsPerCheck = 1, ...options }) {
  const env = { ROLLCALL_SEEDS: hosts.slice(0, 2).join(), ROLLCALL_KEY: ORDINARY_KEY }
  const load = { HOSTS: hosts.join(), REQUESTS_PER_CHECK: `${requestsPerCheck}` }
  return checkProperty({
    members: hosts,
    faults: ['deploy'],
    program: (NAME) => ({ entry, env: { ...env, NAME } }),
    backends: { balancer: { entry: join(GUIDE, 'balancer.mjs'), env: load } },
    rollout: { ready: (sim, host) => sim.service('balancer').ready.has(host) },
    invariants: {
      'no request fails': ({ services }) => {
        const [failure] = services.get('balancer')?.failures ?? []
        if (failure !== undefined) throw new Error(failure)
      },
    },
    sometimes: { 'enough hosts serve': (sim) => sim.service('balancer').served.size >= servers },
    shrinkRuns: 0,
    reportDirectory: folder,
    ...options,
  })
}

describe('The documented order loses no request', LIMIT, () => {
  it('in a rollout and a restart of a group', async ({ signal }) => {
    const runs = IS_FULL ? 20 : 2
    expect(await deploy(SERVICE, { runs, signal })).toMatchObject({ faults: { deploy: runs } })
  })

  it.runIf(IS_FULL).for([
    ['with two members', { hosts: podNames(2) }],
    ['with six members', { hosts: podNames(6) }],
    ['under load', { requestsPerCheck: 10 }],
  ])('%s', async ([, options], { signal }) => {
    expect(await deploy(SERVICE, { ...options, seed: 101, runs: 6, signal })).toMatchObject({ runs: 6 })
  })

  it.runIf(IS_FULL)('while hosts are added', async ({ signal }) => {
    // The balancer also checks hosts that do not exist, of which the search warns.
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    onTestFinished(() => warn.mockRestore())
    const options = { faults: ['deploy', 'add'], members: 3, hosts: NUMBERED_HOSTS, servers: 5, runs: 8, signal }
    expect(await deploy(SERVICE, options)).toMatchObject({ runs: 8 })
  })
})

/** The service with the numbered steps of its shutdown in another order. Step 4 is an explicit leave. */
function reordered(order) {
  const source = read('examples/guide/shutdown.mjs')
  const steps = source.match(/^.* \/\/ \d\. \w+\n/gm)
  expect(steps).toHaveLength(3)
  return source.replace(steps.join(''), order.map((number) => steps[number - 1] ?? 'await cluster.leave()\n').join(''))
}

describe('Requests fail if the service', LIMIT, () => {
  it.for([
    ['leaves before it closes its server', [1, 2, 4, 3], /no request fails.*: 502\b/],
    ['does not wait', [1, 3], /no request fails.*ECONNREFUSED/],
    ['does not announce', [2, 3], /no request fails.*ECONNREFUSED/],
  ])('%s', async ([, order, failure], { signal }) => {
    await expect(deploy(save(reordered(order)), { signal })).rejects.toThrow(failure)
  })
})
