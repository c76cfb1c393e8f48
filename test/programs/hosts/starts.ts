/**
 * What `start()` and `join` report to real processes in network namespaces: `node dist/test/programs/hosts/starts.js [word]`.
 * A restarted member's `join` handlers must reach their peers, and one behind a load balancer must start with the whole list.
 */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { podName } from '../../ordinary.ts'
import { kill } from '../../processes/launch.ts'
import { type Namespaces, runCases } from './namespaces.ts'
import type { Start } from './starter.ts'

const LIMIT_MS = 20_000
const BALANCER = '10.96.0.10'
const BALANCER_STARTS = 12

/** All of a subnet's traffic to other subnets passes `b`. */
function addHost(spaces: Namespaces, subnet: number): string {
  const space = `pod${subnet}`
  spaces.add(space)
  for (const [end, device, last] of [
    [space, 'eth0', 2],
    ['b', `eth${subnet}`, 1],
  ] as const) {
    spaces.plug(end, device, `net${subnet}`)
    spaces.inside(end, `ip addr add 10.0.${subnet}.${last}/24 dev ${device}`)
  }
  spaces.inside(space, `ip route add default via 10.0.${subnet}.1`)
  spaces.inside('b', 'sysctl -qw net.ipv4.ip_forward=1 net.ipv4.conf.all.send_redirects=0')
  return space
}

async function start(spaces: Namespaces, space: string, options: object) {
  const child = spaces.spawn(space, 'starter.js', [JSON.stringify(options)])
  const [result] = (await once(child, 'message', { signal: AbortSignal.timeout(LIMIT_MS) })) as [Start]
  return { child, ...result }
}

async function startThree(spaces: Namespaces) {
  for (const subnet of [1, 2, 3])
    await start(spaces, addHost(spaces, subnet), { name: podName(subnet), seeds: ['10.0.1.2'] })
}

function assertUsable({ joined, size, outcomes, tookMs }: Start) {
  assert.deepEqual({ joined, size, outcomes }, { joined: true, size: 4, outcomes: ['state', 'state', 'state'] })
  console.log(`  4 members and 3 replies, after a start of ${tookMs} ms`)
}

/** As kube-proxy does: each flow goes to a backend at random, and one that returns to its source is masqueraded. */
function balance(spaces: Namespaces, backends: readonly number[], own: number) {
  const map = backends.map((subnet, index) => `${index} : 10.0.${subnet}.2`).join(', ')
  spaces.rules('b', [
    'flush ruleset',
    'table ip balancer {',
    'chain prerouting {',
    'type nat hook prerouting priority dstnat',
    `ip daddr ${BALANCER} dnat to numgen random mod ${backends.length} map { ${map} }`,
    '}',
    'chain postrouting {',
    'type nat hook postrouting priority srcnat',
    `ip saddr 10.0.${own}.2 ip daddr 10.0.${own}.2 masquerade`,
    '}',
    '}',
  ])
}

const CASES: Record<string, (spaces: Namespaces) => Promise<void>> = {
  async 'a pod vanishes, and returns at a new address'(spaces) {
    await startThree(spaces)
    const options = { name: podName(4), seeds: ['10.0.1.2'] }
    const hosts = [4, 5, 6].map((subnet) => addHost(spaces, subnet))
    let running = await start(spaces, hosts[0], options)
    for (const [index, thread] of [false, true].entries()) {
      spaces.inside(hosts[index], 'ip link set eth0 down')
      await kill(running.child)
      running = await start(spaces, hosts[index + 1], { ...options, thread })
      assertUsable(running)
    }
  },

  async 'the seed is a virtual IP that also leads to the starting member'(spaces) {
    await startThree(spaces)
    const host = addHost(spaces, 4)
    balance(spaces, [1, 4, 2, 4], 4)
    // Each start is a new flow.
    for (const timeout of ['timeout', 'timeout_stream'])
      spaces.inside('b', `sysctl -qw net.netfilter.nf_conntrack_udp_${timeout}=1`)
    for (let index = 0; index < BALANCER_STARTS; index++) {
      const started = await start(spaces, host, { name: podName(10 + index), seeds: [BALANCER] })
      assertUsable(started)
      started.child.send('leave')
      await once(started.child, 'exit')
      await sleep(1100)
    }
  },

  async 'a single replica is behind a virtual IP'(spaces) {
    const host = addHost(spaces, 1)
    balance(spaces, [1], 1)
    const { joined, size, tookMs } = await start(spaces, host, { name: podName(1), seeds: [BALANCER] })
    assert.deepEqual({ joined, size }, { joined: true, size: 1 })
    console.log(`  alone after ${tookMs} ms`)
  },
}

await runCases(CASES, process.argv[2])
