/** The examples that the manual links to without quoting them, or quotes without their output. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { IS_FULL } from '../full.ts'
import { Project } from '../package/packed.ts'
import { read, ROOT } from '../repository.ts'
import { steady, Terminal } from './programs.ts'

const OUTPUTS = {
  'quick-start': `
worker-1 joined: true and sees [ 'api-1' ]
api-1 sees worker-1 join, at 127.0.0.1:40123
api-1 sees worker-1 change to { status: 'draining' }
api-1 sees worker-1 leave, reason: left`,
  metrics: `
api-1 saw worker-1 leave: left
departed: worker-1 left
rollcall_members{member="api-1",state="alive"} 1
rollcall_members{member="api-1",state="suspect"} 0
rollcall_members{member="api-1",state="failed"} 0
rollcall_members{member="api-1",state="left"} 1
rollcall_members{member="api-1",state="hidden"} 0`,
  job: `
worker-1 cleans up from now on
worker-2 cleans up from now on
worker-3 cleans up from now on`,
  shards: `
  cache-2 looks up user:1
cache-1 reads user:1 6
cache-2 reads user:1 6
cache-3 reads user:1 6
  cache-3 looks up user:2
cache-1 reads user:2 6
cache-2 reads user:2 6
cache-3 reads user:2 6
cache-1 reads user:1 6
cache-2 reads user:1 6
cache-3 reads user:1 6
cache-1 reads user:2 6
cache-2 reads user:2 6
cache-3 reads user:2 6`,
  reshard: `
4 joined, 0 left
orders is on west-2 and east-1`,
  versions: `
all run, and write format 1
api-1 is updated, and all write format 1
api-2 is updated, and all write format 1
api-3 is updated, and all write format 2`,
  messages: `
api-2 hears { flush: 'user:7' } from api-1 (broadcast)
api-2 hears { drain: true } from api-1 (send)
api-2 hears how busy? from api-1 (ask)
api-2 answers { jobs: 3 }
api-2 hears how busy? from api-1 (ask)
api-2 answers { jobs: 3 }`,
  broadcast: `
cache-1 has { entries: 3 }
job sent { flush: 'prices' }`,
  'guide/calls': /^$/,
  'guide/configurations': /^$/,
  'guide/durable': `
after the power loss: saved`,
  'guide/fault-calls': `
3 of 3 hosts run
m0 reaches m1: false`,
  'guide/features': /^1 entry, 2 copies, 1 candidate$/m,
  'guide/peers': `
1 connection`,
  'guide/refresh': `
the settings are new`,
  'guide/rotation': `
1 key, encryption mode: require`,
  'guide/subscriptions': `
saved order-1
0 entries after a crash of a peer`,
  'deploy-test': `
while draining: 503
exit code: 0`,
  cron: `
the job has moved, and a late write is rejected`,
  pool: /^(?=[^]*resize)(?=[^]*upload)(?=[^]*done by c)encode done by b(?:\n\w+ done by [bc]){2}$/,
  flush: `
api-2 got the flush from api-1, and keeps 0 entries`,
  'guide/partition-events': /m0 removes m2 \(failed\)[^]*m0 adds m2/,
  'guide/call': `
answered by healthy`,
  stranger: /^[1-9]\d* old datagrams .* m3 is still gone$/,
}

const SEARCHES = {
  'lease/property': /^60 runs, [^]*always "one owner": 60 runs\n.*failover": [1-9]/m,
  'lease/simulate': /^ownershipByList fails:[^]*ownershipByLease passes 20 runs$/,
  'ledger/simulate': /^openFile fails:[^]*vanishes[^]*openFileAndSyncFolder passes 100 runs$/,
  'orders/simulate': /^keepEach fails:\n[^]*\nkeepOnce passes 50 runs$/,
}

it.each(Object.entries({ ...OUTPUTS, ...(IS_FULL && SEARCHES) }))(
  'examples/%s.ts prints its result',
  // The retry covers a machine that stalls a real-time example for seconds, so that its members suspect each other.
  { retry: 1 },
  async (name, expected) => {
    await using program = new Terminal(join(ROOT, `dist/examples/${name}.js`), [])
    expect(await program.ended).toBe(0)
    if (typeof expected === 'string') expect(steady(program.output)).toBe(steady(expected.slice(1)))
    else expect(steady(program.output)).toMatch(expected)
  },
)

it('The short test of a program fails one that only answers 500', () => {
  using project = new Project()
  mkdirSync(join(project.folder, 'node_modules'))
  symlinkSync(ROOT, join(project.folder, 'node_modules/rollcall'), 'junction')
  project.write('test.mjs', read('examples/guide/server-test.mjs'))
  project.write('server.mjs', read('examples/guide/server.mjs').replace('response.end', 'response.writeHead(500).end'))
  const result = spawnSync(process.execPath, ['test.mjs'], { cwd: project.folder, encoding: 'utf8' })
  expect(result).toMatchObject({ status: 1, stderr: expect.stringContaining('Error: status 500') })
})

if (IS_FULL) {
  it('The short test of a program passes its partition, its replay and its search', async () => {
    await using program = new Terminal(join(ROOT, 'examples/guide/server-test.mjs'), [])
    expect(await program.ended).toBe(0)
  })
}
