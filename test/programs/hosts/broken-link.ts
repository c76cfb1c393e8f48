/**
 * A firewall rule breaks one link among five encrypted processes. Topics, requests, presence and a lease must keep working across it,
 * also when the relay is killed, and return to it after the repair: `node dist/test/programs/hosts/broken-link.js [--case NAME]`.
 */
import type { ChildProcess } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { kill, nextMessage } from '../../processes/launch.ts'
import type { Command, Report, Settings } from './broken-link-host.ts'
import { Namespaces, obstacle, removeOnSignal } from './namespaces.ts'

const NAMES = ['m0', 'm1', 'm2', 'm3', 'm4']
const ENDS = ['m0', 'm1'] as const
const CASES = ['input', 'output'].flatMap((hook) =>
  ['drop', 'reject'].flatMap((verdict) => [
    { title: `${hook}-${verdict}`, hook, verdict, hosts: [...ENDS] },
    { title: `${hook}-${verdict}-one-way`, hook, verdict, hosts: [ENDS[0]] },
  ]),
)
/** Longer than the lease, and than the wait for the warning. */
const BROKEN_MS = 7000
const AFTER_KILL_MS = 5000
const LIMIT_MS = 30_000

type Case = (typeof CASES)[number]

const hostOf = (name: string) => `10.0.0.${NAMES.indexOf(name) + 1}`

function request(child: ChildProcess, command: Command): Promise<Report> {
  const timeout = sleep(LIMIT_MS, undefined, { ref: false }).then(() => {
    throw new Error(`no reply to "${command}" within ${LIMIT_MS} ms from ${child.spawnargs.join(' ')}`)
  })
  // If the process has ended, nextMessage() says how.
  child.send(command, () => {})
  return Promise.race([nextMessage<Report>(child), timeout])
}

function addHost(spaces: Namespaces, name: string, key: string): ChildProcess {
  const settings: Settings = { host: hostOf(name), seeds: hostOf('m0'), key, members: NAMES.length, ends: ENDS }
  spaces.add(name)
  spaces.plug(name, 'eth0', 'shared')
  spaces.inside(name, `ip addr add ${settings.host}/24 dev eth0`)
  return spaces.spawn(name, 'broken-link-host.js', [name, JSON.stringify(settings)])
}

function breakLink(spaces: Namespaces, { hook, verdict, hosts }: Case): void {
  for (const name of hosts) {
    const other = hostOf(name === ENDS[0] ? ENDS[1] : ENDS[0])
    spaces.rules(name, [
      'add table inet broken',
      `add chain inet broken link { type filter hook ${hook} priority 0; }`,
      `add rule inet broken link ip ${hook === 'input' ? 'saddr' : 'daddr'} ${other} ip protocol udp ${verdict}`,
    ])
  }
}

/** Whether it became true within the limit. */
async function eventually(test: () => Promise<boolean>): Promise<boolean> {
  const deadline = performance.now() + LIMIT_MS
  while (!(await test())) {
    if (performance.now() > deadline) return false
    await sleep(100)
  }
  return true
}

const slowest = (reports: readonly Report[]) => Math.max(...reports.map(({ slowestMs }) => slowestMs)).toFixed(0)

/** Runs one case, prints its figures and returns whether it passed. */
async function check(spaces: Namespaces, fault: Case): Promise<boolean> {
  const key = randomBytes(32).toString('base64')
  const children = new Map(NAMES.map((name) => [name, addHost(spaces, name, key)]))
  const tell = (command: Command) => Promise.all([...children.values()].map((child) => request(child, command)))
  await tell('start')
  await tell('send')
  await sleep(500)
  await tell('report')

  breakLink(spaces, fault)
  await sleep(BROKEN_MS - 1000)
  const earlier = await tell('report')
  await sleep(1000)
  const broken = await tell('report')
  const loads = broken.map(({ forwarded }, index) => forwarded - (earlier[index] as Report).forwarded)
  if (Math.max(...loads) === 0) throw new Error(`${fault.title}: no member relays; ${JSON.stringify(broken)}`)
  const relay = NAMES[loads.indexOf(Math.max(...loads))] as string

  await kill(children.get(relay) as ChildProcess)
  children.delete(relay)
  await sleep(AFTER_KILL_MS)
  const replaced = await tell('report')

  for (const name of fault.hosts) spaces.rules(name, ['delete table inet broken'])
  const repairedAt = performance.now()
  const isDirect = await eventually(async () => (await tell('report')).every(({ relayedPeers }) => relayedPeers === 0))
  const returnMs = performance.now() - repairedAt
  await sleep(200)
  const direct = await tell('report')
  await sleep(500)
  await tell('stop')
  const isComplete = await eventually(async () => {
    const [first, second] = (await tell('report')) as [Report, Report]
    const hasAll = ({ sent, arrived }: Report, from: Report) =>
      arrived.reply === sent && arrived.topic === from.sent && arrived.presence === from.sent
    return hasAll(first, second) && hasAll(second, first)
  })
  const last = await tell('report')

  const warnings = new Set(last.flatMap((report) => report.warnings))
  const failures = [
    ...last.flatMap((report) => report.failures),
    !isComplete && 'a message, reply or presence change is missing',
    last.some(({ removed }) => removed.some((name) => name !== relay)) && 'a running member was removed',
    !warnings.has('relayed') && 'nobody warned of the broken link',
    warnings.has('ROLLCALL_TIMEOUT') && 'a member found no path',
    (!isDirect || last.some(({ forwarded }, index) => forwarded > (direct[index] as Report).forwarded)) &&
      'the repaired link is not used',
  ].filter(Boolean)
  console.log(`${fault.title}: ${last[0]?.sent} rounds each way
  first message across the broken link  ${slowest(earlier)} ms
  first message after killing ${relay}        ${slowest(replaced)} ms
  direct again after the repair         ${returnMs.toFixed(0)} ms
  warnings                              ${[...warnings].join(', ')}
  ${failures.length === 0 ? 'passed' : `FAILED: ${failures.join('; ')}`}`)
  return failures.length === 0
}

async function run(cases: readonly Case[]): Promise<void> {
  removeOnSignal()
  for (const [index, fault] of cases.entries()) {
    const spaces = new Namespaces(index)
    try {
      if (!(await check(spaces, fault))) process.exitCode = 1
    } finally {
      await spaces.close()
    }
  }
}

const { values } = parseArgs({ options: { case: { type: 'string' } } })
const cases = CASES.filter(({ title }) => title === (values.case ?? title))
if (cases.length === 0)
  throw new Error(`--case must be one of ${CASES.map(({ title }) => title).join(', ')}; got "${values.case}"`)

const reason = obstacle()
if (reason === undefined) await run(cases)
else throw new Error(`This check cannot run: ${reason}`)
