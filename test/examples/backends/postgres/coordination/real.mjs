// Usage, as root: unshare --net node real.mjs. Prints the verdict of each scene with three processes and a real server.
import assert from 'node:assert/strict'
import { execFileSync, execSync, fork } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, chownSync, mkdtempSync, rmSync } from 'node:fs'
import { networkInterfaces, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import scenes from './scenes.mjs'
import { HOSTS, verdictOf } from './verdict.mjs'

assert.deepEqual(
  Object.keys(networkInterfaces()),
  [],
  'This changes the firewall, so it needs a new network namespace.',
)
execSync('ip link set lo up')
const nft = (input) => execFileSync('nft', [input])
nft('add table inet cuts; add chain inet cuts input { type filter hook input priority 0; }')

// Each host reaches the server at another address, so that it can be cut off alone.
const addressOf = (host) => `127.0.0.${10 + HOSTS.indexOf(host)}`
const cut = (host) =>
  ['saddr', 'daddr'].map((side) => nft(`add rule inet cuts input ip ${side} ${addressOf(host)} drop`))
const heal = () => nft('flush chain inet cuts input')

const NOBODY = 65_534
const cwd = mkdtempSync(join(tmpdir(), 'rollcall-postgres-data-'))
chownSync(cwd, NOBODY, NOBODY)
const asNobody = (command) => execSync(command, { cwd, uid: NOBODY, gid: NOBODY, stdio: 'pipe' })
const startServer = () => asNobody(`pg_ctl -D data -l log -o "-F -h ${HOSTS.map(addressOf).join()} -k ''" start`)
const killServer = () => asNobody('pg_ctl -D data -m immediate stop')

asNobody('initdb --no-sync --auth=trust --username=postgres --no-locale -E UTF8 empty')
appendFileSync(join(cwd, 'empty/pg_hba.conf'), 'host all all 127.0.0.0/8 trust\n')

async function play([, APP, MODE, scene]) {
  const children = new Map()
  const replyOf = async (host) =>
    (await once(children.get(host), 'message', { signal: AbortSignal.timeout(30_000) }))[0]
  asNobody('rm -rf data && cp -a empty data')
  startServer()
  try {
    for (const NAME of HOSTS) {
      const env = { APP, MODE, NAME, DATABASE_URL: `postgres://postgres@${addressOf(NAME)}/postgres` }
      children.set(NAME, fork(new URL('./host.mjs', import.meta.url), { env, stdio: ['ignore', 2, 2, 'ipc'] }))
    }
    await Promise.all(HOSTS.map(replyOf))
    return await verdictOf(scene, {
      perform(hosts, name, args) {
        for (const host of hosts) children.get(host).send([name, args])
        return Promise.all(hosts.map(replyOf))
      },
      sleep,
      crash: (host) => children.get(host).kill('SIGKILL'),
      cut,
      heal,
      async restartDatabase() {
        killServer()
        await sleep(500)
        startServer()
      },
    })
  } finally {
    heal()
    for (const child of children.values()) child.kill('SIGKILL')
    killServer()
  }
}

try {
  const verdicts = {}
  for (const scene of scenes) verdicts[scene[0]] = await play(scene)
  console.log(JSON.stringify(verdicts))
} finally {
  rmSync(cwd, { recursive: true, force: true })
}
