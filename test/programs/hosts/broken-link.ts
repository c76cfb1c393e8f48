/**
 * A firewall rule breaks one link among five encrypted processes. Topics, requests, presence and a lease must keep working across it,
 * also when the relay is killed, and return to it after the repair: `node dist/test/programs/hosts/broken-link.js [--case NAME]`.
 */
import type { ChildProcess } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { kill } from '../../processes/launch.ts'
import type { Command, Report, Settings } from './broken-link-host.ts'
import { breakLinks, type Fault, runFaults } from './firewall.ts'
import type { Namespaces } from './namespaces.ts'
import { eventually, request } from './waiting.ts'

const NAMES = ['m0', 'm1', 'm2', 'm3', 'm4']
const ENDS = ['m0', 'm1'] as const
/** Longer than the lease, and than the wait for the warning. */
const BROKEN_MS = 7000
const AFTER_KILL_MS = 5000

const hostOf = (name: string) => `10.0.0.${NAMES.indexOf(name) + 1}`

function addHost(spaces: Namespaces, name: string, key: string): ChildProcess {
  const settings: Settings = { host: hostOf(name), seeds: hostOf('m0'), key, members: NAMES.length, ends: ENDS }
  spaces.add(name)
  spaces.plug(name, 'eth0', 'shared')
  spaces.inside(name, `ip addr add ${settings.host}/24 dev eth0`)
  return spaces.spawn(name, 'broken-link-host.js', [name, JSON.stringify(settings)])
}

const slowest = (reports: readonly Report[]) => Math.max(...reports.map(({ slowestMs }) => slowestMs)).toFixed(0)

/** Runs one case and prints its figures. */
async function check(spaces: Namespaces, fault: Fault): Promise<void> {
  const key = randomBytes(32).toString('base64')
  const children = new Map(NAMES.map((name) => [name, addHost(spaces, name, key)]))
  const tell = (command: Command) => Promise.all([...children.values()].map((child) => request<Report>(child, command)))
  await tell('start')
  await tell('send')
  await sleep(500)
  await tell('report')

  const repair = breakLinks(spaces, fault, [[ENDS[0]], [ENDS[1]]], hostOf)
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

  repair()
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
    !warnings.has('broken link') && 'nobody warned of the broken link',
    last.some((report) => report.warnings.filter((kind) => kind === 'broken link').length > 1) &&
      'a member warned of the link twice',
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
  if (failures.length > 0) process.exitCode = 1
}

await runFaults(check)
