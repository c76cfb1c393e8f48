/**
 * A publisher saturates a slow uplink while it holds a lease whose voters are among its subscribers. Its own traffic must cause no
 * removal, lost term or gap, and must still fill the link: `node dist/test/programs/hosts/uplink.js [--seconds N] [--case lan|fast]`.
 */
import type { ChildProcess } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { nextMessage } from '../../processes/launch.ts'
import { Namespaces, obstacle, removeOnSignal } from './namespaces.ts'
import type { Command, Counts, Settings } from './uplink-host.ts'

const CASES = [
  { profile: 'lan', megabits: 3 },
  { profile: 'fast', megabits: 20 },
] as const
const HOSTS = { publisher: '10.0.0.1', subscribers: '10.0.0.2' }
const SUBSCRIBERS = 24
/** About 1,000 full datagrams, the length of Linux's default queue. */
const QUEUE_BYTES = 1_260_000
const MIN_UTILIZATION = 0.7
const REPLY_LIMIT_MS = 30_000

type Case = (typeof CASES)[number]

function request(child: ChildProcess, command: Command): Promise<Counts> {
  const timeout = sleep(REPLY_LIMIT_MS, undefined, { ref: false }).then(() => {
    throw new Error(`no reply to "${command}" within ${REPLY_LIMIT_MS} ms from ${child.spawnargs.join(' ')}`)
  })
  child.send(command)
  return Promise.race([nextMessage<Counts>(child), timeout])
}

function addHost(spaces: Namespaces, role: keyof typeof HOSTS, { profile }: Case): ChildProcess {
  const settings: Settings = { profile, host: HOSTS[role], seedHost: HOSTS.subscribers, subscribers: SUBSCRIBERS }
  spaces.add(role)
  spaces.plug(role, 'eth0', 'shared')
  spaces.inside(role, `ip addr add ${settings.host}/24 dev eth0`)
  return spaces.spawn(role, 'uplink-host.js', [role, JSON.stringify(settings)])
}

function queueStats(spaces: Namespaces): { bytes: number; drops: number } {
  return JSON.parse(spaces.inside('publisher', 'tc -s -j qdisc show dev eth0'))[0]
}

const percent = (share: number) => `${(share * 100).toFixed(1)} %`

/** Runs one case, prints its figures and returns whether it passed. */
async function check(spaces: Namespaces, link: Case, seconds: number): Promise<boolean> {
  const children = [addHost(spaces, 'publisher', link), addHost(spaces, 'subscribers', link)] as const
  spaces.inside('publisher', `tc qdisc add dev eth0 root tbf rate ${link.megabits}mbit burst 32k limit ${QUEUE_BYTES}`)
  await Promise.all(children.map((child) => request(child, 'start')))

  const before = queueStats(spaces)
  const began = performance.now()
  await request(children[0], 'publish')
  await sleep(seconds * 1000)
  const [publisher, subscribers] = await Promise.all([request(children[0], 'count'), request(children[1], 'count')])
  const after = queueStats(spaces)
  const capacityBytes = ((link.megabits * 1e6) / 8) * ((performance.now() - began) / 1000)
  const sentBytes = after.bytes - before.bytes
  const { deliveredBytes } = subscribers

  const failures = [
    publisher.removals + subscribers.removals > 0 && 'a member was removed',
    publisher.lostTerms > 0 && 'a term was lost',
    subscribers.gaps > 0 && 'a subscriber got a gap',
    // The queue sends the payload and more, so this bounds its bytes too.
    deliveredBytes < MIN_UTILIZATION * capacityBytes &&
      `the payload used under ${percent(MIN_UTILIZATION)} of the link`,
  ].filter(Boolean)
  console.log(`${link.profile} at ${link.megabits} Mbit/s for ${seconds} s, ${SUBSCRIBERS} subscribers
  payload delivered  ${deliveredBytes} bytes, ${percent(deliveredBytes / capacityBytes)} of the link
  sent by the qdisc  ${sentBytes} bytes, ${percent(sentBytes / capacityBytes)} of the link; ${after.drops - before.drops} packets dropped
  retransmissions    ${publisher.retransmissions}
  suspicions         ${publisher.suspicions} at the publisher, ${subscribers.suspicions} at the subscribers
  removals           ${publisher.removals} at the publisher, ${subscribers.removals} at the subscribers
  lost terms         ${publisher.lostTerms}
  gaps               ${subscribers.gaps}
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
const cases = CASES.filter(({ profile }) => profile === (values.case ?? profile))
if (!(seconds > 0 && seconds <= 86_400))
  throw new Error(`--seconds must be above 0 and at most 86400; got "${values.seconds}"`)
if (cases.length === 0) throw new Error(`--case must be lan or fast; got "${values.case}"`)

const reason = obstacle()
if (reason === undefined) await run(cases, seconds)
else console.log(`skipped: ${reason}`)
