/** What `why` is asked about: a member's name, the host name in a default name, or an address with or without a port. */
import { isIP, SocketAddress } from 'node:net'
import { hostOf } from '../../cluster/history/evidence/codec.ts'
import { addressText } from '../../protocol/types.ts'
import { isName } from '../../wire/text.ts'

export interface Subject {
  /** As it was typed. A member's name may look like an address, so this is always tried. */
  readonly name: string
  readonly host?: string
  /** As `host:port`, if a port was given. */
  readonly address?: string
  /** A member has this very name, so it is not taken for a host name. */
  readonly isExact?: boolean
}

/** Undefined if the text can be neither. */
export function parseSubject(text: string): Subject | undefined {
  const name = text.trim().normalize()
  if (!isName(name)) return undefined
  const [, written = name, port] = /^\[(.+)\](?::(\d+))?$/.exec(name) ?? /^([^:]+):(\d+)$/.exec(name) ?? []
  const version = isIP(written)
  if (version === 0) return { name }
  const isCanonical = version === 4 || written.includes('%')
  const host = isCanonical ? written : new SocketAddress({ address: written, family: 'ipv6' }).address
  return port === undefined ? { name, host } : { name, host, address: addressText({ host, port: Number(port) }) }
}

/** A chosen name such as `web-000001` looks like a default name, but says nothing about the member `web`. */
export function narrowed(subject: Subject, members: readonly { readonly name: string }[]): Subject {
  return { ...subject, isExact: members.some(({ name }) => name === subject.name) }
}

export function isAbout(
  subject: Subject,
  { name, address }: { readonly name: string; readonly address?: string | undefined },
): boolean {
  if (name === subject.name || (subject.isExact !== true && hostNameOf(name) === subject.name)) return true
  if (address === undefined) return false
  return subject.address === undefined ? hostOf(address) === subject.host : address === subject.address
}

/** A default name is the host name and a suffix that changes with each process. Undefined for other names. */
export function hostNameOf(name: string): string | undefined {
  return /^(.+)-[\da-f]{6}$/.exec(name)?.[1]
}
