/**
 * Real hosts as a stage: network namespaces of Linux on one switch, with a process in each. Needs root, `ip` and `nft`. Nothing leaves
 * these namespaces, and they are removed in the end.
 *
 * ```
 *   m0 eth0 ───┐                    ┌─── wan  router of m3  lan ─── eth0 m3
 *   m1 eth0 ───┼─── bridge shared ──┤
 *   m2 eth0 ───┘                    └─── relay, where packets take their time
 *      eth1 ─────── bridge storage
 * ```
 */
import type { ChildProcess } from 'node:child_process'
import { isIPv6 } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type { HostAddress, LinkOptions } from '../../../sim/index.ts'
import type { Report } from './member.ts'
import { Namespaces } from './namespaces.ts'
import { type HostsScenario, hostsOf, optionsOf } from './scenarios.ts'
import type { Stage } from './stage.ts'

/** The bridge that all hosts share, and the network of addresses given as text. */
const SHARED = 'shared'

const RELAY = 'relay'
const RELAY_ADDRESS = '10.0.1.250'
const RELAY_FIRST_PORT = 8000
const MEMBER_PORT = 7390

interface RealHost {
  /** In the order in which its interfaces come up. */
  addresses: readonly HostAddress[]
  router: { readonly address: string; readonly ports: Readonly<Record<string, number>> } | undefined
  /** Key: network. Value: its device, with the addresses that are set now. Bound: the networks of the scenario. */
  readonly devices: Map<string, { readonly name: string; set: readonly string[] }>
  process: ChildProcess | undefined
  readonly reports: Report[]
}

/** Plays a scenario on real hosts. Rejects with what is wrong. */
export async function playReally(scenario: HostsScenario, number: number): Promise<void> {
  const stage = new RealStage(scenario, number)
  try {
    await stage.open()
    await scenario.story(stage, hostsOf(scenario))
  } finally {
    await stage.close()
  }
}

class RealStage implements Stage {
  readonly #scenario: HostsScenario
  /** Key: name. */
  readonly #hosts: ReadonlyMap<string, RealHost>
  readonly #spaces: Namespaces
  /** What the layout asked for, until there are hosts. */
  readonly #waiting: (() => void)[] = []
  #isOpen = false

  constructor(scenario: HostsScenario, number: number) {
    this.#scenario = scenario
    this.#spaces = new Namespaces(number)
    this.#hosts = new Map(hostsOf(scenario).map((name, index): [string, RealHost] =>
      [name, { addresses: [`10.0.0.${1 + index}`], router: undefined, devices: new Map(), process: undefined, reports: [] }]))
  }

  /** Makes the hosts and starts their members. All at once, when all processes run: on a busy machine that takes a while. */
  async open(): Promise<void> {
    this.#scenario.layout?.(this)
    for (const name of this.#hosts.keys()) this.#connect(name)
    this.#isOpen = true
    for (const then of this.#waiting) then()
    const processes = [...this.#hosts.keys()].map((name) => this.#spawnMember(name))
    while ([...this.#hosts.values()].some(({ reports }) => reports.length === 0)) await sleep(50)
    for (const process of processes) process.send('start')
  }

  close(): Promise<void> {
    return this.#spaces.close()
  }

  addresses(name: string, addresses: readonly HostAddress[]): void {
    this.#host(name).addresses = addresses
    if (!this.#isOpen) return
    for (const [other, host] of this.#hosts) {
      if (other === name) continue
      const kept = host.addresses.filter((one) => !addresses.some((taken) => textOf(taken) === textOf(one)))
      if (kept.length === host.addresses.length) continue
      host.addresses = kept
      this.#configure(other)
    }
    this.#configure(name)
    this.#publishPorts(name)
    for (const other of this.#hosts.keys()) this.#spaces.inside(other, 'ip neigh flush all')
  }

  translate(name: string, router?: string, ports: Readonly<Record<string, number>> = {}): void {
    if (this.#isOpen) throw new Error('a real host gets its router before its member starts')
    this.#host(name).router = router === undefined ? undefined : { address: router, ports }
  }

  disconnect(name: string, forMs: number): void {
    const { devices } = this.#host(name)
    for (const device of devices.values()) {
      this.#spaces.inside(name, `ip addr flush dev ${device.name} && ip link set ${device.name} down`)
      device.set = []
    }
    setTimeout(() => {
      for (const device of devices.values()) this.#spaces.inside(name, `ip link set ${device.name} up`)
      this.#configure(name)
    }, forMs)
  }

  cut(from: readonly string[], to: readonly string[]): void {
    const senders = from.flatMap((name) => this.#host(name).addresses.map(textOf))
    for (const name of to) for (const sender of senders) this.#filter(name, `ip saddr ${sender} drop`)
  }

  network({ loss, mtu, latencyMs }: LinkOptions): void {
    if (!this.#isOpen) return void this.#waiting.push(() => this.network({ loss, mtu, latencyMs }))
    for (const name of this.#hosts.keys()) {
      if (mtu !== undefined) this.#filter(name, `meta length > ${mtu} drop`)
      if (loss !== undefined) this.#filter(name, `meta l4proto udp numgen random mod 1000 < ${Math.round(1000 * loss)} drop`)
    }
    if (Array.isArray(latencyMs)) this.#delay(latencyMs as [number, number])
  }

  crash(name: string): void {
    this.#host(name).process?.kill('SIGKILL')
  }

  restart(name: string): void {
    this.crash(name)
    this.#spawnMember(name).send('start')
  }

  async run(forMs: number): Promise<void> {
    await sleep(forMs)
  }

  list(host: string): readonly string[] {
    return this.#host(host).reports.at(-1)?.list ?? []
  }

  count(host: string, event: 'join' | 'leave', about: string): number {
    return this.#host(host).reports.filter((report) => report.type === event && report.about === about).length
  }

  warnings(host: string): readonly string[] {
    return this.#host(host).reports.flatMap((report) => (report.type === 'warning' ? [report.message] : []))
  }

  #host(name: string): RealHost {
    const host = this.#hosts.get(name)
    if (host === undefined) throw new Error(`there is no host ${name}`)
    return host
  }

  #spawnMember(name: string): ChildProcess {
    const host = this.#host(name)
    const options = { sealing: 'accept', ...optionsOf(this.#scenario, name) }
    host.process = this.#spaces.spawn(name, 'member.js', [JSON.stringify(options)])
    const { process } = host
    process.on('message', (report) => {
      if (host.process === process) host.reports.push(report as Report)
    })
    return process
  }

  /** Plugs a host into its networks, or into its router and that into the shared one. */
  #connect(name: string): void {
    const { addresses, router, devices } = this.#host(name)
    this.#spaces.add(name)
    for (const network of new Set(addresses.map(networkOf))) {
      const device = `eth${devices.size}`
      devices.set(network, { name: device, set: [] })
      if (router === undefined || network !== SHARED) this.#spaces.plug(name, device, network)
      else this.#addRouter(name, device, router)
    }
    this.#configure(name)
  }

  #addRouter(name: string, device: string, { address }: NonNullable<RealHost['router']>): void {
    const space = `${name}-router`
    const inner = textOf(this.#host(name).addresses[0] ?? '')
    this.#spaces.add(space)
    this.#spaces.plug(space, 'wan', SHARED)
    this.#spaces.inside(space, `ip addr add ${address}/8 dev wan && sysctl -qw net.ipv4.ip_forward=1`)
    this.#spaces.inside(name, `ip link add ${device} type veth peer name lan netns ${this.#spaces.nameOf(space)} && ip link set ${device} up`)
    this.#spaces.inside(space, `ip addr add ${gatewayOf(inner)}/16 dev lan && ip link set lan up`)
    this.#spaces.rules(space, [
      'add table ip nat',
      'add chain ip nat pre { type nat hook prerouting priority -100; }',
      'add chain ip nat post { type nat hook postrouting priority 100; }',
      'add rule ip nat post oifname wan masquerade',
    ])
    this.#publishPorts(name)
  }

  /** Points the router's ports at the host's current address. Existing conntrack entries keep the old one. */
  #publishPorts(name: string): void {
    const { addresses, router } = this.#host(name)
    if (router === undefined) return
    const inner = textOf(addresses[0] ?? '')
    this.#spaces.rules(`${name}-router`, [
      'flush chain ip nat pre',
      ...Object.entries(router.ports).map(([outer, port]) => `add rule ip nat pre iifname wan udp dport ${outer} dnat to ${inner}:${port}`),
    ])
  }

  /** Sets the addresses that a host should have. New ones first, so that it is never without. */
  #configure(name: string): void {
    const { addresses, devices, router } = this.#host(name)
    for (const [network, device] of devices) {
      const wanted = addresses.filter((one) => networkOf(one) === network).map(textOf)
      const length = (address: string): number => (isIPv6(address) ? 64 : network !== SHARED ? 24 : router === undefined ? 8 : 16)
      const added = wanted.filter((address) => !device.set.includes(address))
      const removed = device.set.filter((address) => !wanted.includes(address))
      for (const address of added) this.#spaces.inside(name, `ip addr add ${address}/${length(address)} dev ${device.name}${isIPv6(address) ? ' nodad' : ''}`)
      for (const address of removed) this.#spaces.inside(name, `ip addr del ${address}/${length(address)} dev ${device.name}`)
      device.set = wanted
      if (router !== undefined && network === SHARED) this.#spaces.inside(name, `ip route replace default via ${gatewayOf(wanted[0] ?? '')}`)
    }
  }

  /** Sends what members send each other through a relay. */
  #delay([least, most]: readonly [number, number]): void {
    const addresses = [...this.#hosts.values()].map((host) => textOf(host.addresses[0] ?? ''))
    this.#spaces.add(RELAY)
    this.#spaces.plug(RELAY, 'eth0', SHARED)
    this.#spaces.inside(RELAY, `ip addr add ${RELAY_ADDRESS}/8 dev eth0`)
    this.#spaces.spawn(RELAY, 'relay.js', [least, most, RELAY_FIRST_PORT, ...addresses].map(String))
    const between = `udp sport ${MEMBER_PORT} udp dport ${MEMBER_PORT}`
    for (const name of this.#hosts.keys()) {
      this.#spaces.rules(name, [
        'add table ip relay',
        'add chain ip relay out { type nat hook output priority -100; }',
        'add chain ip relay in { type nat hook input priority 100; }',
        ...addresses.flatMap((address, index) => [
          `add rule ip relay out ip daddr ${address} ${between} dnat to ${RELAY_ADDRESS}:${RELAY_FIRST_PORT + index}`,
          `add rule ip relay in ip saddr ${RELAY_ADDRESS} udp sport ${RELAY_FIRST_PORT + index} snat to ${address}:${MEMBER_PORT}`,
        ]),
      ])
    }
  }

  /** Adds a rule about what arrives at a host. */
  #filter(name: string, rule: string): void {
    this.#spaces.rules(name, ['add table inet faults', 'add chain inet faults in { type filter hook input priority 0; }', `add rule inet faults in ${rule}`])
  }
}

function textOf(address: HostAddress): string {
  return typeof address === 'string' ? address : address.address
}

function networkOf(address: HostAddress): string {
  return typeof address === 'string' ? SHARED : address.network
}

/** The router's address on the side of its host. */
function gatewayOf(inner: string): string {
  return inner.replace(/\d+$/, '1')
}
