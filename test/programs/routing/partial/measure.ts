/** Plays one fault once. All routers get the same requests at the same moments, for the same backends. */
import assert from 'node:assert/strict'
import { cpus } from 'node:os'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { setTimeout as sleep } from 'node:timers/promises'
import { fork } from '../../../../sim/kernel/random.ts'
import type { Cluster } from '../../../../src/index.ts'
import { fraction } from '../../../../src/protocol/tools/random.ts'
import { loadFrom } from '../../../compatibility/builds.ts'
import { ordinaryOptions, podName } from '../../../ordinary.ts'
import { arrivalTimes, KEEP_FAILED_MS } from '../../bench/pool-load.ts'
import { eventually } from '../../hosts/waiting.ts'
import { get } from '../client.ts'
import { setFirewall } from '../firewall.ts'
import { GOSSIP_PORTS, MOST_LAG_MS, seedsAt, TIMEOUT_MS } from '../layout.ts'
import { startHaproxy, startNginx } from '../proxies.ts'
import { Backends, HOSTS } from './backends.ts'
import { OK, type Outcome, PARTIAL_FAULTS, type PartialFault, type Request, type Score, scoreOf } from './faults.ts'

const [CALLER, HAPROXY, NGINX] = ['127.0.2.1', '127.0.2.2', '127.0.2.3']
/** The load runs for so long before the fault. */
const WARM_UP_MS = 5000
const STALL_RESOLUTION_MS = 50

export const POOL = 'Pool'

/** Rejects if the request fails. */
type Router = (path: string, signal?: AbortSignal) => Promise<void>

export interface Conditions {
  /** The longest stall of the event loop that the caller and the backends share. */
  readonly stallMs: number
  /** The mean use of all the machine's cores, from 0 to 1. */
  readonly load: number
}

export interface PartialRun extends Conditions {
  /** Key: router. */
  readonly scores: Readonly<Record<string, Score>>
}

/** `root` is the folder of the build whose pool runs. */
export async function measurePartialFault(name: string, seed: number, root: string): Promise<PartialRun> {
  const fault = PARTIAL_FAULTS[name]
  const backends = new Backends()
  await backends.listen()
  const caller = await startMembers(root)
  const routers = Object.entries(startRouters(caller, fault))
  for (const [title, router] of routers) await untilAllAreUsed(title, router, backends)

  const random = fork(seed, name)
  const faultAt = performance.now() + WARM_UP_MS
  const sent = routers.map((): Promise<Outcome>[] => [])
  const watching = sleep(WARM_UP_MS).then(() => {
    if (fault.blocksGossip) setFirewall(...['saddr', 'daddr'].map((end) => `ip ${end} ${CALLER} ip protocol udp drop`))
    return watchConditions()
  })
  for (const atMs of arrivalTimes(random, fault.perSecond, -WARM_UP_MS, fault.seconds * 1000)) {
    const dueInMs = faultAt + atMs - performance.now()
    if (dueInMs > 0) await sleep(dueInMs)
    const request = { atMs, chance: fraction(random) }
    for (const [index, [, router]] of routers.entries()) sent[index].push(send(request, router, backends, fault))
  }
  const outcomes = await Promise.all(sent.map((requests) => Promise.all(requests)))
  const conditions = (await watching)()
  // A member that stalls removes its peers later.
  if (fault.blocksGossip && conditions.stallMs <= MOST_LAG_MS)
    assert.equal(caller.peers().length, 0, 'The firewall has not stopped the gossip.')

  const scores = outcomes.map((all) =>
    scoreOf(
      fault,
      all.filter(({ atMs }) => atMs >= 0),
    ),
  )
  return { ...conditions, scores: Object.fromEntries(routers.map(([title], index) => [title, scores[index]])) }
}

/** Resolves with the caller's member. */
async function startMembers(root: string): Promise<Cluster> {
  const Member: typeof Cluster = loadFrom(root).Cluster
  const port = GOSSIP_PORTS.pool
  const members = [CALLER, ...HOSTS].map((host, index) => {
    const name = podName(index)
    return new Member<unknown>({ ...ordinaryOptions(name), name, host, port, seeds: seedsAt(port) }).on(
      'warning',
      () => {},
    )
  })
  await Promise.all(members.map((member) => member.start()))
  return members[0]
}

function startRouters(caller: Cluster, { blocksGossip }: PartialFault): Record<string, Router> {
  const keepFailedMs = blocksGossip ? KEEP_FAILED_MS : undefined
  const pool = caller.pool<string>({
    endpoint: ({ host }) => host,
    timeoutMs: TIMEOUT_MS,
    keepFailedMs,
  })
  startHaproxy(HAPROXY, HOSTS, 'tuned')
  startNginx(NGINX, HOSTS)
  return {
    [POOL]: (path, signal) => pool.run((host, call) => get(host, path, call.signal), { signal }),
    'HAProxy, tuned': (path, signal) => get(HAPROXY, path, signal),
    nginx: (path, signal) => get(NGINX, path, signal),
  }
}

async function untilAllAreUsed(title: string, router: Router, backends: Backends): Promise<void> {
  const { path, visited } = backends.expect(() => OK)
  const usesAll = async (): Promise<boolean> => {
    await router(path).catch(() => {})
    return new Set(visited).size === HOSTS.length
  }
  assert(await eventually(usesAll), `Without a fault, "${title}" leaves out a backend.`)
}

/** Never rejects. */
async function send(request: Request, router: Router, backends: Backends, fault: PartialFault): Promise<Outcome> {
  const { path, visited } = backends.expect((backend) => (request.atMs < 0 ? OK : fault.reply(backend, request)))
  // Not AbortSignal.timeout(), whose reason tells a pool more than a client that has gone away does.
  const client = fault.giveUpMs === undefined ? undefined : new AbortController()
  const timer = client && setTimeout(() => client.abort(), fault.giveUpMs)
  const hasFailed = await router(path, client?.signal).then(
    () => false,
    () => true,
  )
  clearTimeout(timer)
  // No failure is hidden by a retry.
  return { ...request, backend: visited[0], isLost: hasFailed || visited.length > 1 }
}

/** Returns a function that stops it. */
function watchConditions(): () => Conditions {
  const idleMs = (): number => cpus().reduce((sum, { times }) => sum + times.idle, 0) / cpus().length
  const [beganAt, idleMsBefore] = [performance.now(), idleMs()]
  const delays = monitorEventLoopDelay({ resolution: STALL_RESOLUTION_MS })
  delays.enable()
  return () => {
    delays.disable()
    const load = 1 - (idleMs() - idleMsBefore) / (performance.now() - beganAt)
    return { stallMs: delays.max / 1e6 - STALL_RESOLUTION_MS, load }
  }
}
