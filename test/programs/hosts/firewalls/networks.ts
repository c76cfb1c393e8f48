/** The same three hosts in the simulator and in network namespaces. Rules come between `a` and `b`, and `c` is their bridge. */
import '../../../../sim/node/index.ts'
import type { ChildProcess } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { type CutOptions, Simulation } from '../../../../sim/index.ts'
import { ordinaryOptions, podName } from '../../../ordinary.ts'
import type { Namespaces } from '../namespaces.ts'
import { request } from '../waiting.ts'
import { type Command, type Report, serve, SERVICE_PORT } from './service.ts'

export const HOSTS = ['a', 'b', 'c'] as const

export type Host = (typeof HOSTS)[number]

export interface Network {
  nowMs(): number
  wait(forMs: number): Promise<unknown>
  tell(host: Host, command: Command): Promise<Report>
  /** From `a` to `b`. */
  cut(options: CutOptions): void
  heal(): void
  /** A real network knows that only from the service's attempts since the last cut or heal. */
  reaches(from: Host, to: Host): boolean
}

export const addressOf = (host: Host): string => `10.0.0.${HOSTS.indexOf(host) + 1}`
export const memberOf = (host: Host): string => podName(HOSTS.indexOf(host))

function optionsOf(host: Host) {
  return { ...ordinaryOptions(memberOf(host)), name: memberOf(host), seeds: addressOf('c') }
}

export async function simulated<Result>(seed: number, play: (network: Network) => Promise<Result>): Promise<Result> {
  const sim = new Simulation({
    seed,
    members: HOSTS,
    options: (host) => optionsOf(host as Host),
    service: ({ cluster }) => ({ handle: serve(cluster) }),
  })
  try {
    await sim.run(1)
    return await play({
      nowMs: () => sim.now,
      wait: (forMs) => sim.run(forMs),
      tell: (host, command) => sim.call(host, ({ handle }) => handle(command)),
      cut: (options) => sim.cut(['a'], ['b'], options),
      heal: () => sim.heal(),
      reaches: (from, to) => sim.reaches(from, to),
    })
  } finally {
    await sim[Symbol.asyncDispose]()
  }
}

export function real(spaces: Namespaces): Network {
  const children = new Map(HOSTS.map((host) => [host, startHost(spaces, host)]))
  const replaceRules = (host: Host, rules: readonly string[]) => {
    spaces.rules(host, ['flush chain inet filter input', ...rules.map((rule) => `add rule inet filter input ${rule}`)])
    spaces.inside(host, 'nft reset counters')
  }
  return {
    nowMs: () => performance.now(),
    wait: sleep,
    tell: (host, command) => request(children.get(host) as ChildProcess, JSON.stringify(command)),
    cut(options) {
      replaceRules('a', options.both ? rulesAgainst('b', options) : [])
      replaceRules('b', rulesAgainst('a', options))
    },
    heal() {
      replaceRules('a', [])
      replaceRules('b', [])
    },
    reaches: (from, to) =>
      ['tcp', 'udp'].every((protocol) =>
        /packets [1-9]/.test(spaces.inside(to, `nft list counter inet filter ${protocol}_from_${from}`)),
      ),
  }
}

function rulesAgainst(sender: Host, { stateful, reject, protocol }: CutOptions): string[] {
  const protocols = protocol ?? (reject ? '{ tcp, udp }' : undefined)
  const match = protocols === undefined ? '' : `meta l4proto ${protocols}`
  const rule = `ip saddr ${addressOf(sender)} ${match} ${reject ? 'reject' : 'drop'}`
  return stateful ? ['ct state established,related accept', rule] : [rule]
}

/** The chain `admitted` counts the new flows that `input` lets through. It also turns connection tracking on. */
function startHost(spaces: Namespaces, host: Host): ChildProcess {
  spaces.add(host)
  spaces.plug(host, 'eth0', 'shared')
  spaces.inside(host, `ip addr add ${addressOf(host)}/24 dev eth0`)
  const counters = HOSTS.flatMap((sender) =>
    ['tcp', 'udp'].flatMap((protocol) => {
      const name = `${protocol}_from_${sender}`
      const match = `ct state new ip saddr ${addressOf(sender)} ${protocol} dport ${SERVICE_PORT}`
      return [`add counter inet filter ${name}`, `add rule inet filter admitted ${match} counter name ${name}`]
    }),
  )
  spaces.rules(host, [
    'add table inet filter',
    'add chain inet filter input { type filter hook input priority 0; }',
    'add chain inet filter admitted { type filter hook input priority 10; }',
    ...counters,
  ])
  return spaces.spawn(host, 'firewalls/host.js', [JSON.stringify(optionsOf(host))])
}
