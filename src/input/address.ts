/** Hosts and seeds: harmless decoration is removed, and what the resolver would misread is explained. */
import { redactCloudQueries } from './cloud-query.ts'
import { listFileText } from './keys.ts'
import { withoutComments } from './list.ts'
import { listOf, type Normalizer } from './normalize.ts'
import { unquote } from './text.ts'

const seedEntries = listOf((seed) => seed.replace(/^udp:\/\/([^/]+)\/?$/i, '$1'))

export const seedList: Normalizer = (value) => {
  const list = redactCloudQueries(Array.isArray(value) ? Array.from(value, listFileText) : listFileText(value))
  const texts = Array.isArray(list) ? Array.from(list, withoutUserinfo) : withoutUserinfo(list)
  // Such a line stays whole, so that validation refuses it, and none of its words is joined.
  const entriesOf = (text: unknown): unknown =>
    typeof text === 'string' && hasRemark(text)
      ? withoutComments(text)
          .split('\n')
          .flatMap((line) => (hasRemark(line) ? line.trim() : seedEntries(line)))
      : seedEntries(Array.isArray(texts) ? [text] : text)
  return Array.isArray(texts) ? texts.flatMap(entriesOf) : entriesOf(texts)
}

/** An entry, a semicolon between spaces, and the words up to the next separator. */
const SPACED_SEMICOLON = /(?<=([^\s,;|]{1,256})[ \t]{1,256};[ \t])[^,;|\n]*/g
const PLAIN_WORD = /^(?!localhost$)\p{L}+$/u

/**
 * Whether a semicolon seems to begin a comment, as in `10.0.0.1 ; was 10.0.0.2`, although it separates seeds. A single word may be a
 * host's name, unless it follows an IP address.
 */
export function hasRemark(text: string): boolean {
  if (!text.includes(';')) return false
  return withoutComments(text)
    .matchAll(SPACED_SEMICOLON)
    .some(([rest, before = '']) => {
      const words = rest.trim().split(/\s+/)
      return words.some((word) => PLAIN_WORD.test(word)) && (words.length > 1 || /^[\d.:]+$|^\[/.test(before))
    })
}

/** People do not escape a password, so it may contain the separators of a list, and reaches to the last `@`. */
const USERINFO = [
  String.raw`((?!udp:)[a-z][\w+.-]{0,31}://).{0,1024}@`,
  String.raw`(udp://)?[\w.%+-]{1,256}:(?!\d+[,;|"'])\S{0,1024}@`,
  String.raw`(udp://)?[^\s,;|"'[#/][^\s,;|]{0,1024}@`,
]
const WITH_USERINFO = new RegExp(String.raw`(?<=^|[\s,;|"'[])(?:${USERINFO.join('|')})`, 'gi')

/** Hides the credentials of a broker's URL, which is about to be refused as an address, and quoted. */
export function withoutUserinfo(value: unknown): unknown {
  return typeof value === 'string' && value.includes('@') ? value.replace(WITH_USERINFO, '$1$2$3***@') : value
}

/** Whether seeds are given as text, or as an array of texts, without any entry. */
export function isEmptySeedText(value: unknown): boolean {
  const isText = typeof listFileText(value) === 'string' || (Array.isArray(value) && value.length > 0)
  return isText && (seedList(value) as readonly unknown[]).length === 0
}

/** A host without padding, and an IPv6 address without brackets. */
export function bareHost(value: unknown): unknown {
  return typeof value === 'string' ? withoutUserinfo(unquote(value).replace(/^\[([\da-f]*:[^\]]*)\]$/i, '$1')) : value
}

const NUMBER = /^(?:\d+|0x[\da-f]+)$/i
/** Leading zeros mean octal to some resolvers, which makes no difference below 8. */
const OCTET = /^(?:0{0,2}[0-7]|[1-9]\d{0,2})$/

/**
 * Why a host is ambiguous, as `must …`; undefined if it is not. The system resolver reads `7001` as 0.0.27.89,
 * `10.0.1` as 10.0.0.1 and `010.0.0.1` as 8.0.0.1.
 */
export function hostAmbiguity(host: string): string | undefined {
  // The customary abbreviation of 0.0.0.0.
  if (host === '0') return undefined
  if (/^\d+$/.test(host)) return 'must name a host, such as 127.0.0.1, but looks like a port alone'
  if (/^::1:\d{4,5}$/.test(host)) return 'must not append a port to an IPv6 address without brackets, as in [::1]:7390'
  if (/^[^:]+:\d+$/.test(host)) return 'must not include a port, which has its own option'
  const parts = host.split('.')
  if (!parts.every((part) => NUMBER.test(part))) return undefined
  const isIpv4 = parts.length === 4 && parts.every((part) => OCTET.test(part) && Number(part) <= 255)
  return isIpv4 ? undefined : 'must write an IPv4 address as four decimal numbers from 0 to 255 without leading zeros'
}
