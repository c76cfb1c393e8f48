/**
 * A publisher saturates a slow uplink while it holds a lease whose voters are among its subscribers. Its own traffic must cause no
 * removal, lost term or gap, and must still fill the link: `node dist/test/programs/hosts/uplink.js [--seconds N] [--case NAME]`.
 */
import type { ChildProcess } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { nextMessage } from '../../processes/launch.ts'
import { Namespaces, obstacle, removeOnSignal } from './namespaces.ts'
import type { Command, Counts, Settings } from './uplink-host.ts'

interface Case extends Pick<Settings, 'profile' | 'subscribers' | 'messageBytes' | 'messages'> {
  readonly name: string
  readonly megabits: number
  /** How long a full queue delays a packet. */
  readonly queueSeconds: number
  /** The slow link is that of the publisher's site. Its own interface would slow the process down when its buffer is full. */
  readonly behindRouter?: boolean
  /** One more subscriber is at the publisher's site. */
  readonly hasNear?: boolean
}

/** Messages are small, because one that has arrived in part does not count as delivered. */
const STEADY = { profile: 'lan', subscribers: 24, messageBytes: 4000 } as const
const SITE = { ...STEADY, queueSeconds: 2, behindRouter: true } as const

const CASES: readonly Case[] = [
  // These two queues hold about 1,000 full datagrams, as Linux's do by default.
  { ...STEADY, name: 'lan', megabits: 3, queueSeconds: 3.36 },
  { ...STEADY, name: 'fast', profile: 'fast', megabits: 20, queueSeconds: 0.504 },
  { ...SITE, name: 'near', megabits: 1.5, subscribers: 7, hasNear: true },
  { ...SITE, name: 'first-message', megabits: 1.4, subscribers: 64, messageBytes: 20_000, messages: 1 },
]
const HOSTS = { publisher: '10.0.0.1', subscribers: '10.0.0.2', near: '10.0.0.3' }
const MIN_UTILIZATION = 0.7
const REPLY_LIMIT_MS = 30_000
/** A case with a fixed number of messages lasts this many times what the link needs for them. */
const PATIENCE = 2

type Role = keyof typeof HOSTS

function request(child: ChildProcess, command: Command): Promise<Counts> {
  const timeout = sleep(REPLY_LIMIT_MS, undefined, { ref: false }).then(() => {
    throw new Error(`no reply to "${command}" within ${REPLY_LIMIT_MS} ms from ${child.spawnargs.join(' ')}`)
  })
  child.send(command)
  return Promise.race([nextMessage<Counts>(child), timeout])
}

function addHost(spaces: Namespaces, role: Role, link: Case): ChildProcess {
  const members = 1 + link.subscribers + Number(link.hasNear === true)
  const settings: Settings = { ...link, members, host: HOSTS[role], seedHost: HOSTS.subscribers }
  spaces.add(role)
  spaces.plug(role, 'eth0', link.behindRouter === true && role !== 'subscribers' ? 'site' : 'shared')
  spaces.inside(role, `ip addr add ${settings.host}/24 dev eth0`)
  return spaces.spawn(role, 'uplink-host.js', [role, JSON.stringify(settings)])
}

/** Joins the site to the other network. Its `eth0` leads away from the site. */
function addRouter(spaces: Namespaces): void {
  spaces.add('router')
  spaces.plug('router', 'eth0', 'shared')
  spaces.plug('router', 'eth1', 'site')
  spaces.inside('router', 'ip link add both type bridge && ip link set both up')
  spaces.inside('router', 'ip link set eth0 master both && ip link set eth1 master both')
}

function queueStats(spaces: Namespaces, space: string): { bytes: number; drops: number } {
  return JSON.parse(spaces.inside(space, 'tc -s -j qdisc show dev eth0'))[0]
}

const percent = (share: number) => `${(share * 100).toFixed(1)} %`

/** Runs one case, prints its figures and returns whether it passed. */
async function check(spaces: Namespaces, link: Case, steadySeconds: number): Promise<boolean> {
  const roles: Role[] = link.hasNear === true ? ['publisher', 'subscribers', 'near'] : ['publisher', 'subscribers']
  const children = roles.map((role) => addHost(spaces, role, link))
  const requestAll = (command: Command) => Promise.all(children.map((child) => request(child, command)))
  const shaped = link.behindRouter === true ? 'router' : 'publisher'
  if (shaped === 'router') addRouter(spaces)
  const bytesPerSecond = (link.megabits * 1e6) / 8
  const queueBytes = Math.round(link.queueSeconds * bytesPerSecond)
  spaces.inside(shaped, `tc qdisc add dev eth0 root tbf rate ${link.megabits}mbit burst 32k limit ${queueBytes}`)
  await requestAll('start')

  const dueBytes = link.messages === undefined ? undefined : link.messages * link.messageBytes * link.subscribers
  const seconds = dueBytes === undefined ? steadySeconds : Math.ceil((PATIENCE * dueBytes) / bytesPerSecond)
  const before = queueStats(spaces, shaped)
  const began = performance.now()
  await requestAll('publish')
  await sleep(seconds * 1000)
  const counts = await requestAll('count')
  const after = queueStats(spaces, shaped)
  const [publisher, far] = counts as [Counts, Counts]
  const atSubscribers = (count: keyof Counts) => counts.slice(1).reduce((sum, one) => sum + one[count], 0)
  const busyMs = dueBytes === far.deliveredBytes ? far.deliveryMs : performance.now() - began
  const capacityBytes = (bytesPerSecond * busyMs) / 1000
  const sentBytes = after.bytes - before.bytes
  const { deliveredBytes } = far

  const failures = [
    publisher.removals + atSubscribers('removals') > 0 && 'a member was removed',
    publisher.lostTerms > 0 && 'a term was lost',
    atSubscribers('gaps') > 0 && 'a subscriber got a gap',
    deliveredBytes < (dueBytes ?? 0) && 'a message is missing',
    // The queue sends the payload and more, so this bounds its bytes too.
    deliveredBytes < MIN_UTILIZATION * capacityBytes &&
      `the payload used under ${percent(MIN_UTILIZATION)} of the link`,
  ].filter(Boolean)
  console.log(`${link.name}: ${link.subscribers} subscribers behind ${link.megabits} Mbit/s for ${seconds} s
  payload delivered  ${deliveredBytes} bytes in ${(busyMs / 1000).toFixed(1)} s, ${percent(deliveredBytes / capacityBytes)} of the link
  sent by the qdisc  ${sentBytes} bytes; ${after.drops - before.drops} packets dropped
  retransmissions    ${publisher.retransmissions}
  suspicions         ${publisher.suspicions} at the publisher, ${atSubscribers('suspicions')} at the subscribers
  removals           ${publisher.removals} at the publisher, ${atSubscribers('removals')} at the subscribers
  lost terms         ${publisher.lostTerms}
  gaps               ${atSubscribers('gaps')}
  ${failures.length === 0 ? 'passed' : `FAILED: ${failures.join('; ')}`}`)
  return failures.length === 0
}

async function run(cases: readonly Case[], seconds: number): Promise<void> {
  removeOnSignal()
  for (const [index, link] of cases.entries()) {
    const spaces = new Namespaces(index)
    try {
      if (!(await check(spaces, link, seconds))) process.exitCode = 1
    } finally {
      await spaces.close()
    }
  }
}

const { values } = parseArgs({ options: { seconds: { type: 'string', default: '120' }, case: { type: 'string' } } })
const seconds = Number(values.seconds)
const cases = CASES.filter(({ name }) => name === (values.case ?? name))
if (!(seconds > 0 && seconds <= 86_400))
  throw new Error(`--seconds must be above 0 and at most 86400; got "${values.seconds}"`)
if (cases.length === 0)
  throw new Error(`--case must be one of ${CASES.map(({ name }) => name).join(', ')}; got "${values.case}"`)

const reason = obstacle()
if (reason === undefined) await run(cases, seconds)
else throw new Error(`This check cannot run: ${reason}`)
