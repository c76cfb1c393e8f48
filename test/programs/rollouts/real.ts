/** Replaces real processes behind HAProxy, and waits as `rollout: { maxUnavailable: 1 }` does. */
import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { nextMessage } from '../../processes/launch.ts'
import { Namespaces } from '../hosts/namespaces.ts'
import { Clients } from './clients.ts'
import { Haproxy } from './haproxy.ts'
import type { Observation } from './observer.ts'
import { environmentOf, GRACE_MS, HOSTS, type Service, type Verdict } from './services.ts'

const OBSERVER = new URL('observer.js', import.meta.url)
const BALANCER = 'lb'
const SPACES = [...HOSTS, BALANCER]
/** Each host is replaced twice. */
const ORDER = [...HOSTS, ...HOSTS]
/** A container takes a moment to start. After a restart at once, peers would often see `replaced` before `failed`. */
const RESTART_MS = 3000
const STALL_MS = 60_000
/** Exit codes and signals. A supervisor reports an end by SIGTERM as 143. */
const CLEAN_ENDS = new Set([0, 143, 'SIGTERM'])

const addressOf = (space: string): string => `10.0.0.${SPACES.indexOf(space) + 1}`

/** `number` tells apart the rollouts that run at the same time. */
export async function realVerdict(project: string, service: Service, number: number): Promise<Verdict> {
  const spaces = new Namespaces(number)
  try {
    for (const space of SPACES) {
      spaces.add(space)
      spaces.plug(space, 'eth0', 'lan')
      spaces.inside(space, `ip addr add ${addressOf(space)}/24 dev eth0`)
    }
    const folder = mkdtempSync(join(project, 'run-'))
    await using haproxy = new Haproxy(spaces.nameOf(BALANCER), folder, HOSTS.map(addressOf))
    await haproxy.started()
    return await roll(haproxy, (host) => {
      const TMPDIR = join(folder, host)
      mkdirSync(TMPDIR, { recursive: true })
      const env = {
        ...environmentOf(service, host, HOSTS.map(addressOf)),
        TMPDIR,
        NODE_OPTIONS: `--import=${OBSERVER.href}`,
      }
      return spaces.spawn(host, pathToFileURL(join(project, service.entry)).href, [], env)
    })
  } finally {
    await spaces.close()
  }
}

/** Like a simulated run, it ends at a failed stop or a stall. */
async function roll(haproxy: Haproxy, spawn: (host: string) => ChildProcess): Promise<Verdict> {
  const reasons: Verdict['reasons'] = {}
  const children = new Map<string, ChildProcess>()

  function start(host: string): Promise<boolean> {
    const child = spawn(host).on('message', (observation: Observation) => {
      if (observation === 'peer failed') reasons['peers see failed'] ??= `first on ${host}`
    })
    children.set(host, child)
    return becomesReady(child, () => haproxy.isUp(addressOf(host)))
  }

  assert((await Promise.all(HOSTS.map(start))).every(Boolean), 'the first processes did not become ready')
  using clients = new Clients(haproxy.frontend)
  let stops = 0
  for (const host of ORDER) {
    const end = await stop(children.get(host))
    stops++
    if (!CLEAN_ENDS.has(end)) {
      reasons['failed stop'] = `${host} ended with ${end}`
      break
    }
    await sleep(RESTART_MS)
    if (!(await start(host))) {
      reasons['stalled rollout'] = `${host} was not ready after ${STALL_MS} ms`
      break
    }
  }
  const sent = await clients.finish()
  const { failures } = clients
  if (failures.length > 0) reasons['lost requests'] = `${failures.length}, first ${failures[0]}`
  // A copy, since peers also see the clean-up as failures.
  return { reasons: { ...reasons }, extent: `stops: ${stops}, requests: ${sent}` }
}

/** The process must pass a check itself, since HAProxy may not have noticed the end of the old one. */
async function becomesReady(child: ChildProcess, isUp: () => Promise<boolean>): Promise<boolean> {
  const deadline = performance.now() + STALL_MS
  if (!(await passesCheck(child))) return false
  while (!(await isUp())) {
    if (performance.now() > deadline) return false
    await sleep(250)
  }
  return true
}

/** Sends SIGTERM right after a check, when HAProxy takes longest to notice. Returns the exit code or signal. */
async function stop(child: ChildProcess): Promise<number | string> {
  assert(await passesCheck(child), 'a process that was ready passes no more checks')
  child.kill('SIGTERM')
  const grace = setTimeout(() => child.kill('SIGKILL'), GRACE_MS)
  const [code, signal] = await once(child, 'exit')
  clearTimeout(grace)
  return code ?? signal
}

/** Waits for the next successful health check. */
function passesCheck(child: ChildProcess): Promise<boolean> {
  const passed = nextMessage<Observation>(child, (observation) => observation === 'check passed')
  return Promise.race([passed.then(() => true), sleep(STALL_MS, false, { ref: false })])
}
