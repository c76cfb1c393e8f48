/** `srv:` seeds against dnsmasq in network namespaces: `node dist/test/programs/hosts/srv.js`. */
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import type { Report } from './member.ts'
import { Namespaces, obstacle, removeOnSignal } from './namespaces.ts'

const CLI = fileURLToPath(new URL('../../../src/cli/main.js', import.meta.url))
const LIMIT_MS = 20_000
const RECORDS = [
  '--host-record=a.example.test,10.0.0.1',
  '--srv-host=_shop._udp.example.test,a.example.test,7001',
  '--srv-host=_shop._udp.example.test,a.example.test,0',
  '--srv-host=_shop._udp.example.test,missing.example.test,7001',
  // Queries for this target are forwarded to a port where nothing replies.
  '--srv-host=_shop._udp.example.test,a.hanging.test,7001',
  '--server=/hanging.test/10.0.0.2#5300',
  '--srv-host=_none._udp.example.test',
]

async function member(spaces: Namespaces, options: object, space = 'b') {
  const child = spaces.spawn(space, 'member.js', [JSON.stringify({ port: 0, sealing: 'accept', ...options })])
  const state = { size: 0, warnings: '' }
  child.on('message', (report: Report) => {
    state.size = report.list.length
    if (report.type === 'warning') state.warnings += report.message
  })
  await once(child, 'message', { signal: AbortSignal.timeout(LIMIT_MS) })
  child.send('start')
  return state
}

async function until(title: string, holds: () => boolean) {
  const began = performance.now()
  while (!holds()) {
    assert.ok(performance.now() - began < LIMIT_MS, title)
    await sleep(10)
  }
  console.log(`${title}: after ${Math.round(performance.now() - began)} ms`)
}

async function check(spaces: Namespaces) {
  const first = await member(spaces, { port: 7001, seeds: [] }, 'a')
  await member(spaces, { seeds: 'srv:_shop._udp.example.test' })
  await until("the record's port, beside port 0, a missing target and a hanging one", () => first.size === 2)
  await member(spaces, { seeds: 'srv:_shop._udp', thread: true })
  await until('a search domain, with a thread', () => first.size === 3)
  const lost = await member(spaces, { seeds: 'srv:_none._udp.example.test srv:_unknown._udp.example.test' })
  await until('a warning for each useless name', () =>
    /_none\S+ has no address[^]*_unknown\S+ cannot be looked up \(ENOTFOUND\)/.test(lost.warnings),
  )
  for (const command of ['members', 'check', 'keys']) {
    assert.match(
      spaces.inside('b', `'${process.execPath}' '${CLI}' ${command} srv:_shop._udp.example.test`),
      /10\.0\.0\.1:7001/,
    )
  }
}

async function run() {
  execFileSync('dnsmasq', ['--version'])
  removeOnSignal()
  const spaces = new Namespaces(0)
  // `ip netns exec` mounts the files in this folder over those in /etc.
  const etc = `/etc/netns/${spaces.nameOf('b')}`
  let server
  try {
    for (const [index, space] of ['a', 'b'].entries()) {
      spaces.add(space)
      spaces.plug(space, 'eth0', 'shared')
      spaces.inside(space, `ip addr add 10.0.0.${index + 1}/24 dev eth0`)
    }
    mkdirSync(etc, { recursive: true })
    writeFileSync(`${etc}/resolv.conf`, 'nameserver 10.0.0.1\nsearch example.test\n')
    const flags = [
      '--no-daemon',
      '--conf-file=/dev/null',
      '--no-resolv',
      '--no-hosts',
      '--local=/test/',
      '--local=/_udp/',
      ...RECORDS,
    ]
    server = spawn('ip', ['netns', 'exec', spaces.nameOf('a'), 'dnsmasq', ...flags], {
      stdio: ['ignore', 'ignore', 'pipe'],
    })
    await once(server.stderr, 'data')
    await check(spaces)
  } finally {
    server?.kill('SIGKILL')
    rmSync(etc, { recursive: true, force: true })
    await spaces.close()
  }
}

const reason = obstacle()
if (reason === undefined) await run()
else throw new Error(`This check cannot run: ${reason}`)
