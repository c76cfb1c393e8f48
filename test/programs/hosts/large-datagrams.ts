/**
 * A saturating publisher sends large datagrams through real kernels that lose them. Every message must arrive in order, without a
 * gap or a suspicion: `node dist/test/programs/hosts/large-datagrams.js [--seconds 10] [--case NAME]`.
 */
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { nextMessage } from '../../processes/launch.ts'
import { Namespaces, obstacle, removeOnSignal } from './namespaces.ts'

const dropping = (match) => (spaces) => {
  for (const space of ['a', 'b']) {
    spaces.rules(space, [
      'add table inet faults',
      'add chain inet faults link { type filter hook input priority 0; }',
      `add rule inet faults link ip protocol udp ${match} drop`,
    ])
  }
}

/** `fault` begins in mid-transfer. */
const CASES = {
  'jumbo-loss-1': { mtu: 9000, fault: dropping('numgen random mod 100 < 1') },
  'jumbo-loss-10': { mtu: 9000, fault: dropping('numgen random mod 100 < 10') },
  'jumbo-falls': {
    mtu: 9000,
    fault: (spaces) => spaces.inside('switch', 'ip link set b-eth0 mtu 1500'),
    warning: /large datagrams to .* keep getting lost/,
  },
  'jumbo-fragmented': { mtu: 16_000, fault: () => {}, warning: /interface of 10.0.0.1 has an MTU of 9000/ },
  'machine-loss-1': { fault: dropping('numgen random mod 100 < 1') },
  'machine-loss-10': { fault: dropping('numgen random mod 100 < 10') },
  'machine-falls': { fault: dropping('meta length > 1500') },
}

function startHosts(spaces, mtu) {
  const key = randomBytes(32).toString('base64')
  return ['a', 'b'].map((space, index) => {
    spaces.add(space)
    spaces.plug(space, 'eth0', 'shared')
    spaces.inside(space, `ip addr add 10.0.0.${index + 1}/24 dev eth0 && ip link set eth0 mtu 9000`)
    spaces.inside('switch', `ip link set ${space}-eth0 mtu 9000`)
    const [where, words] =
      mtu === undefined ? ['a', ['10.0.0.1', `${7390 + index}`]] : [space, [`10.0.0.${index + 1}`, '7390']]
    return spaces.spawn(where, 'large-datagrams-host.js', [...words, '10.0.0.1', key, `${mtu ?? ''}`])
  })
}

function request(child, command) {
  child.send(command, () => {})
  return nextMessage(child)
}

async function check(spaces, title, seconds) {
  const { mtu, fault, warning } = CASES[title]
  const [publisher, subscriber] = startHosts(spaces, mtu)
  await Promise.all([request(publisher, 'start'), request(subscriber, 'start')])
  await request(publisher, 'publish')
  await sleep(1000)
  const before = await request(publisher, 'report')
  fault(spaces)
  await sleep(1000 * seconds)
  const sender = await request(publisher, 'stop')
  let receiver = await request(subscriber, 'report')
  for (let waits = 0; waits < 100 && receiver.received < sender.sent; waits++) {
    await sleep(100)
    receiver = await request(subscriber, 'report')
  }
  const failures = [
    ...sender.problems,
    ...receiver.problems,
    receiver.received < sender.sent && 'messages are missing',
    before.meanBytes < 2500 && 'the datagrams were small from the start',
    warning !== undefined && !sender.warnings.some((text) => warning.test(text)) && 'no warning',
    ...sender.warnings.filter((text) => warning?.test(text) !== true),
  ].filter(Boolean)
  const verdict = failures.length === 0 ? 'passed' : `FAILED: ${failures.slice(0, 5).join('; ')}`
  console.log(`${title}: ${before.sent} messages before the fault, ${sender.sent - before.sent} after it; ${verdict}`)
  return failures.length === 0
}

const { values } = parseArgs({ options: { case: { type: 'string' }, seconds: { type: 'string', default: '10' } } })
const titles = Object.keys(CASES).filter((title) => title === (values.case ?? title))
if (titles.length === 0) throw new Error(`--case must be one of ${Object.keys(CASES).join(', ')}`)

const reason = obstacle()
if (reason !== undefined) throw new Error(`This check cannot run: ${reason}`)
else removeOnSignal()
for (const [index, title] of reason === undefined ? titles.entries() : []) {
  const spaces = new Namespaces(index)
  try {
    if (!(await check(spaces, title, Number(values.seconds)))) process.exitCode = 1
  } finally {
    await spaces.close()
  }
}
