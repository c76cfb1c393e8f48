/** Multicast discovery between real processes in network namespaces: `node dist/test/programs/hosts/discovery.js [word]`. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import type { Report } from './member.ts'
import { type Namespaces, runCases } from './namespaces.ts'

const WITHIN_MS = 2000
const LAUNCH_MS = 20_000
const KEY = Buffer.from(Array.from({ length: 32 }, (_, index) => index * 7)).toString('base64')
const MACHINE = { cluster: 'shop', discover: 'machine' }
const LAN = { cluster: 'shop', discover: 'lan', keys: KEY }
const CLI = fileURLToPath(new URL('../../../src/cli/main.js', import.meta.url))

interface Member {
  list: readonly string[]
  readonly warnings: string[]
  start(): void
}

/** Resolves when the process has loaded, so that Node's start-up is not timed. */
async function launch(
  spaces: Namespaces,
  space: string,
  options: object,
  [script, ...words]: [string, ...string[]] = ['member.js'],
) {
  const child = spaces.spawn(space, script, [...words, JSON.stringify(options)])
  const member: Member = { list: [], warnings: [], start: () => void child.send('start') }
  child.on('message', (report: Report) => {
    member.list = report.list
    if (report.type === 'warning') member.warnings.push(report.message)
  })
  await once(child, 'message', { signal: AbortSignal.timeout(LAUNCH_MS) })
  return member
}

async function startTogether(...launching: Promise<Member>[]) {
  const members = await Promise.all(launching)
  for (const member of members) member.start()
  return members
}

async function expectCluster(members: readonly Member[], size: number, subnet: string) {
  const began = performance.now()
  while (!members.every(({ list }) => list.length === size && list.every((entry) => entry.includes(`@${subnet}`)))) {
    assert.ok(performance.now() - began < WITHIN_MS, `not within ${WITHIN_MS} ms: ${JSON.stringify(members)}`)
    await sleep(10)
  }
  assert.deepEqual(
    members.flatMap(({ warnings }) => warnings),
    [],
  )
  console.log(`  ${size} members after ${Math.round(performance.now() - began)} ms`)
}

function connect(spaces: Namespaces, space: string, address: string, device = 'eth0', network = 'shared') {
  spaces.plug(space, device, network)
  spaces.inside(space, `ip addr add ${address}/24 dev ${device}`)
}

function rollcall(spaces: Namespaces, space: string, words: string, key = '') {
  return spaces.inside(space, `ROLLCALL_KEY='${key}' '${process.execPath}' '${CLI}' ${words} --cluster shop`)
}

/** Each begins with the unconnected hosts `a` and `b`. */
const CASES: Record<string, (spaces: Namespaces) => Promise<void>> = {
  async 'loopback alone, with a thread, a second cluster name and the CLI'(spaces) {
    const other = { ...MACHINE, cluster: 'other' }
    const members = await startTogether(
      ...[MACHINE, { ...MACHINE, thread: true }, other, other].map((options) => launch(spaces, 'a', options)),
    )
    await expectCluster(members, 2, '127.0.0.1')
    assert.equal(rollcall(spaces, 'a', 'members --discover machine').match(/127\.0\.0\.1/g)?.length, 2)
    await sleep(100)
    assert.deepEqual(
      members.map(({ list }) => list.length),
      [2, 2, 2, 2],
    )
  },

  async 'node:cluster workers with "machine" send nothing out'(spaces) {
    connect(spaces, 'a', '10.0.0.1')
    connect(spaces, 'b', '10.0.0.2')
    spaces.inside('a', 'ip route add default via 10.0.0.2')
    spaces.rules('a', [
      'add table ip count',
      'add chain ip count out { type filter hook postrouting priority 0; }',
      'add rule ip count out oifname != lo counter',
    ])
    const sentOut = () => Number(/packets (\d+)/.exec(spaces.inside('a', 'nft list table ip count'))?.[1])
    const members = await startTogether(
      launch(spaces, 'a', MACHINE, ['discoverer.js', 'primary']),
      launch(spaces, 'b', MACHINE),
    )
    await expectCluster(members.slice(0, 1), 3, '127.0.0.1')
    await sleep(1000)
    assert.deepEqual(
      members.map(({ list }) => list.length),
      [3, 1],
    )
    assert.equal(sentOut(), 0)
    await startTogether(launch(spaces, 'a', LAN))
    await sleep(500)
    assert.ok(sentOut() > 0, 'the counter must see "lan"')
  },

  async 'a bridge without a default route, with a second cluster name and the CLI'(spaces) {
    connect(spaces, 'a', '10.0.0.1')
    connect(spaces, 'b', '10.0.0.2')
    const members = await startTogether(
      ...['a', 'b'].flatMap((space) =>
        [LAN, { ...LAN, cluster: 'other' }].map((options) => launch(spaces, space, options)),
      ),
    )
    await expectCluster(members, 2, '10.0.0.')
    assert.match(rollcall(spaces, 'b', 'check --discover lan', KEY), /10\.0\.0\.1:/)
    await sleep(100)
    assert.deepEqual(
      members.map(({ list }) => list.length),
      [2, 2, 2, 2],
    )
  },

  async 'two interfaces, of which the first and the default route lead elsewhere'(spaces) {
    for (const [index, space] of ['a', 'b'].entries()) {
      connect(spaces, space, `172.17.${index}.1`, 'eth0', `only-${space}`)
      spaces.inside(space, 'ip route add default dev eth0')
      connect(spaces, space, `10.0.0.${index + 1}`, 'eth1')
    }
    const first = await startTogether(launch(spaces, 'a', LAN))
    await sleep(1000)
    await expectCluster([...first, ...(await startTogether(launch(spaces, 'b', LAN)))], 2, '10.0.0.')
  },

  async 'more interfaces than one socket may join on'(spaces) {
    spaces.inside('a', 'sysctl -qw net.ipv4.igmp_max_memberships=2')
    for (const index of [1, 2, 3, 4]) connect(spaces, 'a', `172.17.${index}.1`, `eth${index}`, `only-${index}`)
    connect(spaces, 'a', '10.0.0.1')
    connect(spaces, 'b', '10.0.0.2')
    await expectCluster(await startTogether(launch(spaces, 'a', LAN), launch(spaces, 'b', LAN)), 2, '10.0.0.')
    assert.match(spaces.inside('a', 'ip maddr show dev eth0'), /239\.255\.73\.89/)
  },

  async 'an interface that comes up late'(spaces) {
    connect(spaces, 'b', '10.0.0.2')
    const members = await startTogether(...['a', 'a', 'b'].map((space) => launch(spaces, space, LAN)))
    await expectCluster(members.slice(0, 2), 2, '127.0.0.1')
    await sleep(1000)
    connect(spaces, 'a', '10.0.0.1')
    await expectCluster(members, 3, '10.0.0.')
  },

  async 'an interface that is replaced between two checks, with the same name and addresses'(spaces) {
    connect(spaces, 'b', '10.0.0.2')
    connect(spaces, 'a', '10.0.0.1')
    spaces.plug('a', 'spare', 'shared')
    const members = await startTogether(launch(spaces, 'a', LAN), launch(spaces, 'a', { ...LAN, host: '10.0.0.1' }))
    await expectCluster(members, 2, '10.0.0.')
    const mac = /ether (\S+)/.exec(spaces.inside('a', 'ip link show eth0'))?.[1]
    const steps = [
      'link set spare down',
      'addr add 10.0.0.1/24 dev spare',
      'link del eth0',
      `link set spare name eth0 address ${mac} up`,
    ]
    spaces.inside('a', steps.map((step) => `ip ${step}`).join(' && '))
    await sleep(1000)
    assert.match(spaces.inside('a', 'ip maddr show dev eth0'), /239\.255\.73\.89 users 2/)
    await expectCluster([...members, ...(await startTogether(launch(spaces, 'b', LAN)))], 3, '10.0.0.')
  },

  async 'a taken port warns, close() frees every socket, and unref lets the process end'(spaces) {
    const [code] = await once(spaces.spawn('a', 'discoverer.js', ['lifecycle']), 'exit', {
      signal: AbortSignal.timeout(LAUNCH_MS),
    })
    assert.equal(code, 0)
  },
}

await runCases(CASES, process.argv[2])
