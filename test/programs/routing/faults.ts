/** Breaks one backend in one way after another, while all routers get the same load. */
import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Mode } from './backend-process.ts'
import { startBackend } from './backends.ts'
import { INTERVAL_MS, type Reply, SteadyClient } from './client.ts'
import { setFirewall } from './firewall.ts'
import { BACKENDS, GOSSIP_PORTS, HTTP_PORT, MOST_LAG_MS, TIMEOUT_MS } from './layout.ts'
import { GATEWAY, hostOf, ROUTERS } from './routers.ts'

/** For each router and fault. They take 20 s. */
export const REQUESTS = 800

const VICTIM = BACKENDS[3]
const WORK_MS = 10
/** A request that succeeds later than this is slow. */
const SLOW_MS = 1000
/** Longer than a pool's longest backoff. */
const RECOVERY_LIMIT_MS = 40_000
/** So many requests in a row must succeed before a fault. They take as long as a router's timeout. */
const CLEAN_REQUESTS = 80

interface Fault {
  readonly signal?: 'SIGKILL' | 'SIGSTOP'
  /** An nftables expression for the packets that do not reach the backend. */
  readonly drop?: string
  readonly mode?: Mode
  /** How many requests the gateway may lose, if more than usual. */
  readonly mostFailed?: number
}

export const FAULTS: Readonly<Record<string, Fault>> = {
  killed: { signal: 'SIGKILL' },
  frozen: { signal: 'SIGSTOP' },
  silent: { drop: 'ip protocol { tcp, udp }' },
  // A security group has changed, and the connections from before have closed.
  stateful: { drop: 'ct state new', mode: 'no-keep-alive' },
  port: { drop: `tcp dport ${HTTP_PORT}` },
  mtu: { drop: 'meta length gt 1400' },
  hung: { mode: 'hung' },
  closed: { mode: 'closed' },
  // It answers 503 at once. Unlike a timeout, one error does not set it aside.
  unavailable: { mode: 'unavailable', mostFailed: 12 },
}

export interface Cost {
  readonly failed: number
  readonly slow: number
  /** From the repair to the backend's first reply through this router. */
  readonly recoverySeconds: number
}

/** Keys: fault, then router. */
export type Costs = Record<string, Record<string, Cost>>

export async function measureFaults(names: readonly string[], isGatewayOnly: boolean): Promise<Costs> {
  const routers = isGatewayOnly ? [GATEWAY] : Object.keys(ROUTERS)
  const start = (host: string) => startBackend(host, WORK_MS, isGatewayOnly ? [GOSSIP_PORTS.gateway] : undefined)
  setFirewall()
  const backends: ChildProcess[] = []
  for (const host of BACKENDS) backends.push(await start(host))
  let victim = backends[BACKENDS.indexOf(VICTIM)]
  for (const router of routers) ROUTERS[router](hostOf(router))
  const clients = routers.map((router) => new SteadyClient(hostOf(router)))

  const costs: Costs = {}
  for (const name of names) {
    await Promise.all(clients.map((client, index) => untilClean(client, routers[index])))
    const dueAt = performance.now() + REQUESTS * INTERVAL_MS
    const sending = Promise.all(clients.map((client) => client.next(REQUESTS)))
    // The requests that are open when the fault begins count too.
    await sleep(INTERVAL_MS)
    inject(FAULTS[name], victim)
    const replying = Promise.all((await sending).map((sent) => Promise.all(sent)))
    const lagMs = Math.round(performance.now() - dueAt)
    if (lagMs > MOST_LAG_MS) console.log(`NOTE the machine is too busy: under "${name}", the load ran ${lagMs} ms late`)
    // The fault lasts until its last request has ended, or has had the time to time out.
    await Promise.race([replying, sleep(TIMEOUT_MS)])
    if (FAULTS[name].signal === 'SIGKILL') victim = await start(VICTIM)
    else repair(FAULTS[name], victim)
    const recoveryMs = await Promise.all(clients.map((client) => client.msUntilReplyOf(VICTIM, RECOVERY_LIMIT_MS)))
    const replies = await replying
    const row = routers.map((router, index) => [router, costOf(replies[index], recoveryMs[index])] as const)
    costs[name] = Object.fromEntries(row)
    const cells = row.map(([, cost]) => `${cost.failed} + ${cost.slow} slow, ${cost.recoverySeconds.toFixed(1)} s`)
    console.error(`${name}: ${cells.join(' | ')}`)
  }
  return costs
}

/** Waits until the router uses all backends and loses nothing, so that no fault is charged for an earlier one. */
async function untilClean(client: SteadyClient, router: string): Promise<void> {
  const deadline = performance.now() + RECOVERY_LIMIT_MS
  for (;;) {
    const replies = await Promise.all(await client.next(CLEAN_REQUESTS))
    const used = new Set(replies.map(({ backend }) => backend))
    if (!used.has(undefined) && used.size === BACKENDS.length) return
    assert(performance.now() < deadline, `Without a fault, "${router}" loses requests or leaves out a backend.`)
  }
}

function inject({ signal, drop, mode }: Fault, victim: ChildProcess): void {
  if (signal !== undefined) victim.kill(signal)
  if (drop !== undefined) setFirewall(`ip daddr ${VICTIM} ${drop} drop`)
  if (mode !== undefined) victim.send(mode)
}

function repair({ signal, drop, mode }: Fault, victim: ChildProcess): void {
  if (signal === 'SIGSTOP') victim.kill('SIGCONT')
  if (drop !== undefined) setFirewall()
  if (mode !== undefined) victim.send('healthy' satisfies Mode)
}

function costOf(replies: readonly Reply[], recoveryMs: number): Cost {
  const answered = replies.filter(({ backend }) => backend !== undefined)
  return {
    failed: replies.length - answered.length,
    slow: answered.filter(({ ms }) => ms > SLOW_MS).length,
    recoverySeconds: recoveryMs / 1000,
  }
}
