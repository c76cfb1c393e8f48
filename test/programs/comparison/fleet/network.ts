/** One network namespace for each host, on two bridges that a trunk connects. */
import { execFileSync } from 'node:child_process'
import { existsSync, writeFileSync } from 'node:fs'
import { receivedBy } from '../linux.ts'

const DISABLE_IPV6 = '/proc/sys/net/ipv6/conf/default/disable_ipv6'
const UNUSED_MAC = '02:00:00:00:ff:ff'

export const sideOf = (host: number): number => host % 2
export const addressOf = (host: number): string => `10.9.0.${host + 1}`
const macOf = (host: number): string => `02:00:00:00:00:${(host + 1).toString(16).padStart(2, '0')}`

/** The argument with which `nsenter` runs a command on a host. */
export const namespaceOf = (host: number): string => `--net=/run/netns/host${host}`

function batch(tool: 'ip' | 'bridge', lines: readonly string[], args: readonly string[] = []): void {
  execFileSync(tool, [...args, '-batch', '-'], { input: `${lines.join('\n')}\n` })
}

/** Neighbours and forwarding are static, as on a routed network: flooding ARP to every namespace would use up the CPU. */
export function createNetwork(hosts: readonly number[]): void {
  execFileSync('mount', ['--no-mtab', '-t', 'tmpfs', 'none', '/run'])
  if (existsSync(DISABLE_IPV6)) writeFileSync(DISABLE_IPV6, '1')
  batch('ip', [
    'link add trunk0 type veth peer name trunk1',
    ...[0, 1].flatMap((side) => [`link add side${side} up type bridge`, `link set trunk${side} master side${side} up`]),
    ...hosts.flatMap((host) => [
      `netns add host${host}`,
      `link add port${host} master side${sideOf(host)} up type veth peer name eth0 address ${macOf(host)} netns host${host}`,
    ]),
  ])
  batch(
    'bridge',
    hosts.flatMap((host) => [
      `fdb add ${macOf(host)} dev port${host} master static`,
      `fdb add ${macOf(host)} dev trunk${1 - sideOf(host)} master static`,
      `link set dev port${host} flood off`,
    ]),
  )
  const links = ['link set lo up', 'link set eth0 addrgenmode none', 'link set eth0 up']
  const neighbours = hosts.map((host) => `neigh add ${addressOf(host)} lladdr ${macOf(host)} dev eth0`)
  for (const host of hosts) {
    batch('ip', [...links, `addr add ${addressOf(host)}/24 dev eth0`, ...neighbours], ['-netns', `host${host}`])
  }
}

export function setTrunk(state: 'up' | 'down'): void {
  batch('ip', [`link set trunk0 ${state}`])
}

/** Sets the links between those of `hosts` that are on different sides. Lost packets still count as sent. */
export function setCrossLinks(hosts: readonly number[], state: 'up' | 'down'): void {
  for (const host of hosts) {
    const neighbours = hosts
      .filter((peer) => sideOf(peer) !== sideOf(host))
      .map((peer) => `neigh replace ${addressOf(peer)} lladdr ${state === 'up' ? macOf(peer) : UNUSED_MAC} dev eth0`)
    batch('ip', neighbours, ['-netns', `host${host}`])
  }
}

export function unplug(hosts: readonly number[]): void {
  batch(
    'ip',
    hosts.map((host) => `link set port${host} down`),
  )
}

/** What all hosts have sent so far, whether it arrived or not. */
export const sent = (): ReturnType<typeof receivedBy> => receivedBy('port')
