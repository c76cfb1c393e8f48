/** Members may have names that cannot be written as a seed, such as `eu/api` or `7`. Virtual DNS gives those an alias. */
import { isIP } from 'node:net'
import { parseSeed, seedFault } from '../../src/runtime/seeds.ts'
import { splitList } from '../../src/input/list.ts'

/** A name that resolves to the host with this name and number, and is read as exactly one seed. */
export function dnsName(name: string, number: number): string {
  const isHostName = /^[\p{L}\p{N}_.-]+$/u.test(name) && isIP(name) === 0 && seedFault(name) === undefined
  return isHostName ? name : `host-${number}.sim.invalid`
}

/** Replaces a seed that is only valid as the name of one of these hosts with that host's alias. */
export function aliasSeed(seed: string, hosts: readonly string[]): string {
  const isValid = seedFault(seed) === undefined && splitList(seed)[0] === seed && isReadAsWritten(seed)
  return isValid || !hosts.includes(seed) ? seed : dnsName(seed, hosts.indexOf(seed))
}

/** False for a host whose name looks like a seed with a prefix or a mistake, such as `dns+a` or `$a`. */
function isReadAsWritten(text: string): boolean {
  const seed = parseSeed(text)
  return seed !== undefined && seed.mistake === undefined && text.startsWith(seed.host)
}

/** The host that an SRV name such as `_shop._udp.m0` leads to. */
export function srvTarget(name: string): string {
  return name.replace(/^_[^.]*\._[^.]*\./, '')
}
