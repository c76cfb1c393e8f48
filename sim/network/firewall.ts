/** The rules that a cut can put into the input chain of a host, and what they do to a packet. */
import { type Fields, flag, oneOf, optional } from '../../src/input/checks.ts'

/** Turns a cut into a firewall rule on the receiving hosts. Without options, a cut drops every packet in one direction. */
export interface CutOptions {
  /** Also blocks the links from `to` to `from`. Default: false. */
  readonly both?: boolean | undefined
  /**
   * Blocks only new flows, as a security group does. Replies and established flows pass. As on Linux, an idle UDP flow expires
   * after 30 s, or after 120 s if it had a reply and was still in use after 2 s. Default: false.
   */
  readonly stateful?: boolean | undefined
  /** Answers with ICMP port unreachable, within the host's rate limit. Default: false. */
  readonly reject?: boolean | undefined
  /** Blocks only this protocol. Default: all. */
  readonly protocol?: 'tcp' | 'udp' | undefined
}

export const CUT_PROTOCOLS = ['tcp', 'udp'] as const

export const CUT_FIELDS: Fields = {
  both: optional(flag),
  stateful: optional(flag),
  reject: optional(flag),
  protocol: optional(oneOf(CUT_PROTOCOLS)),
}

export type FirewallRule = Omit<CutOptions, 'both'>

export type Protocol = 'tcp' | 'udp' | 'icmp'

/** Undefined lets the packet pass. */
export type FirewallVerdict = 'drop' | 'reject' | undefined

/** Whether a cut does anything else than drop every packet. */
export function isFirewall({ stateful, reject, protocol }: FirewallRule): boolean {
  return stateful === true || reject === true || protocol !== undefined
}

/** The options that are set, in a fixed order: `both`, `stateful`, `reject`, and `tcp` or `udp`. */
export function cutWords(options: CutOptions): readonly string[] {
  const flags = (['both', 'stateful', 'reject'] as const).filter((name) => options[name] === true)
  return options.protocol === undefined ? flags : [...flags, options.protocol]
}

/** A packet must pass every rule. If one drops it and another rejects it, it is dropped. */
export function verdictOf(rules: readonly FirewallRule[], protocol: Protocol, isEstablished: boolean): FirewallVerdict {
  const matching = rules.filter((rule) => covers(rule, protocol) && !(rule.stateful && isEstablished))
  if (matching.length === 0) return undefined
  return matching.every(({ reject }) => reject) ? 'reject' : 'drop'
}

/** A rule that rejects leaves ICMP alone. Otherwise two such rules would discard each other's errors, and act like a drop. */
function covers(rule: FirewallRule, protocol: Protocol): boolean {
  return protocol === 'icmp'
    ? rule.protocol === undefined && rule.reject !== true
    : (rule.protocol ?? protocol) === protocol
}
