/**
 * Firewall rules cause a partial partition among real processes: `node dist/test/programs/hosts/partial.js [--case NAME]`.
 * The example gateway must avoid the service that it cannot reach, and use it again after the repair. Members must warn once, and
 * set and clear `indirect`, also with the thread and beside members of the last release.
 * It needs the git history, to build that release. Times are printed and not judged, so that a busy machine fails nothing.
 */
import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { LAST_RELEASE, rootOf, type Version } from '../../compatibility/builds.ts'
import { ORDINARY_KEY, ordinaryOptions, podName } from '../../ordinary.ts'
import { breakLinks, type Fault, runFaults, type Sides } from './firewall.ts'
import type { Namespaces } from './namespaces.ts'
import type { Report } from './partial-member.ts'
import { eventually, request } from './waiting.ts'

const EXAMPLES = { 'api-1': 'service', 'api-2': 'service', gateway: 'gateway' }
const MEMBERS: Record<string, { version: Version; thread: boolean }> = {
  bridge: { version: LAST_RELEASE, thread: false },
  plain: { version: 'current', thread: false },
  thread: { version: 'current', thread: true },
  old: { version: LAST_RELEASE, thread: false },
  far: { version: 'current', thread: false },
}
const SIDES: Sides = [
  ['plain', 'thread'],
  ['old', 'far'],
]
const HOSTS = [...Object.keys(EXAMPLES), ...Object.keys(MEMBERS)]

const REQUESTS_PER_ROUND = 6
/** How long a fault lasts once it is noticed: longer than a suspicion, and than the wait for the warning. */
const HOLD_MS = 7300
/** A peer that the pool has set aside gets trial calls until it is marked `indirect`. */
const MOST_TRIALS = 3
/** Longer than the backoff after those trials, so only the mark keeps the gateway away for so long. */
const AVOIDED_MS = 11_300

const hostOf = (space: string) => `10.0.0.${HOSTS.indexOf(space) + 1}`
const nameOf = (space: string) => podName(HOSTS.indexOf(space))
const unreachableFrom = (space: string) => SIDES[SIDES[0].includes(space) ? 1 : 0].map(nameOf).toSorted()

function addHost(spaces: Namespaces, space: string): void {
  spaces.add(space)
  spaces.plug(space, 'eth0', 'shared')
  spaces.inside(space, `ip addr add ${hostOf(space)}/24 dev eth0`)
}

async function until(title: string, test: () => Promise<boolean>): Promise<void> {
  const beganAt = performance.now()
  assert.ok(await eventually(test), `timed out before ${title}`)
  console.log(`  ${title.padEnd(38)}${(performance.now() - beganAt).toFixed(0)} ms`)
}

/** Returns a function that reads how often one host has tried to connect to another, whether or not a rule stopped it. */
function countConnections(spaces: Namespaces, from: string, to: string): () => number {
  spaces.rules(from, [
    'add table inet attempts',
    'add chain inet attempts out { type filter hook output priority -1; }',
    `add rule inet attempts out ip daddr ${hostOf(to)} tcp flags syn counter`,
  ])
  return () => Number(/packets (\d+)/.exec(spaces.inside(from, 'nft list table inet attempts'))?.[1])
}

async function checkGateway(spaces: Namespaces, fault: Fault): Promise<void> {
  console.log(`${fault.title}: the example gateway`)
  const env = {
    UDP_PORT: '7400',
    HTTP_PORT: '8080',
    ROLLCALL_SEEDS: `${hostOf('api-1')}:7400`,
    ROLLCALL_KEY: ORDINARY_KEY,
  }
  for (const [space, example] of Object.entries(EXAMPLES)) {
    addHost(spaces, space)
    spaces.spawn(space, `../../../examples/gateway/${example}.js`, [], { ...env, NAME: space, HOST: hostOf(space) })
  }
  const client = spaces.spawn('gateway', 'partial-client.js', [])
  const get = () => request<string>(client, `http://${hostOf('gateway')}:8080/`)
  const connections = countConnections(spaces, 'gateway', 'api-2')
  const isAvoided = async () => {
    const before = connections()
    for (let sent = 0; sent < REQUESTS_PER_ROUND; sent++) assert.equal(await get(), 'api-1 answers /\n')
    return connections() === before
  }
  for (const name of ['api-1', 'api-2']) await until(`it uses ${name}`, async () => (await get()).startsWith(name))

  const repair = breakLinks(spaces, fault, [['gateway'], ['api-2']], hostOf)
  await until('it avoids api-2', isAvoided)
  let trials = 0
  for (let triedAt = performance.now(); performance.now() < triedAt + AVOIDED_MS;) {
    if (await isAvoided()) continue
    assert.ok(++trials <= MOST_TRIALS, 'it kept trying api-2 before the repair')
    triedAt = performance.now()
  }
  console.log(`  ${'trial calls'.padEnd(38)}${trials}`)
  repair()
  await until('it uses api-2 again', async () => (await get()).startsWith('api-2'))
  console.log('  passed')
}

async function checkMarks(spaces: Namespaces, fault: Fault): Promise<void> {
  console.log(`${fault.title}: marks with the thread, and with a peer and a bridge of ${LAST_RELEASE}`)
  const children = new Map<string, ChildProcess>()
  const reportOf = (space: string) => request<Report>(children.get(space) as ChildProcess, 'report')
  const all = (chosen: readonly string[], holds: (report: Report, space: string) => boolean) => async () =>
    (await Promise.all(chosen.map(async (space) => holds(await reportOf(space), space)))).every(Boolean)
  for (const [space, { version, thread }] of Object.entries(MEMBERS)) {
    const name = nameOf(space)
    const options = { ...ordinaryOptions(name), name, host: hostOf(space), seeds: hostOf('bridge'), thread }
    addHost(spaces, space)
    children.set(space, spaces.spawn(space, 'partial-member.js', [rootOf(version), JSON.stringify(options)]))
    // It answers once it has started, so nobody warns of a silent seed.
    await reportOf(space)
  }
  const everybody = [...children.keys()]
  const current = everybody.filter((space) => MEMBERS[space]?.version === 'current')
  await until(
    'the lists are whole',
    all(everybody, ({ size }) => size === everybody.length),
  )

  const repair = breakLinks(spaces, fault, SIDES, hostOf)
  await until(
    'the marks match the broken links',
    all(current, ({ marked }, space) => isDeepStrictEqual(marked.toSorted(), unreachableFrom(space))),
  )
  await sleep(HOLD_MS)
  repair()
  await until(
    'the marks are cleared',
    all(current, ({ marked }) => marked.length === 0),
  )

  for (const space of current) {
    const { events, warnings: given } = await reportOf(space)
    // A rule on the way out also fails the system call, of which the socket warns.
    const warnings = given.filter(
      (text) => text.startsWith('ROLLCALL_SEND') && !(fault.hook === 'output' && text.includes('(EPERM)')),
    )
    const peers = unreachableFrom(space)
    assert.deepEqual(events.toSorted(), peers.flatMap((peer) => [`marked ${peer}`, `cleared ${peer}`]).toSorted())
    assert.equal(warnings.length, 1, `${space} must warn once, but gave: ${warnings.join('\n')}`)
    assert.match(warnings.join(), new RegExp(`^ROLLCALL_SEND: .* no direct link to .*${peers.join('.*')}`))
  }
  console.log('  passed')
}

await runFaults(checkGateway, checkMarks)
