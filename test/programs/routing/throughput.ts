/** Saturates the two gateways in turn, in front of backends that reply at once. */
import assert from 'node:assert/strict'
import { cpuOf } from '../comparison/linux.ts'
import { eventually } from '../hosts/waiting.ts'
import { startBackend } from './backends.ts'
import { post } from './client.ts'
import { BACKENDS } from './layout.ts'
import { GATEWAY, hostOf, OLD_GATEWAY, ROUTERS } from './routers.ts'

const CONNECTIONS = 32
const WARM_UP_MS = 5000
const PAIRS = 16
const ROUND_MS = 1500

interface Rate {
  readonly perSecond: number
  /** The gateway's own, for each request. */
  readonly cpuMicros: number
}

/** Key: router. */
export type Pair = Record<string, Rate>

export async function measureThroughput(): Promise<Pair[]> {
  for (const host of BACKENDS) await startBackend(host, 0)
  const gateways = [OLD_GATEWAY, GATEWAY].map((name) => ({ name, pid: ROUTERS[name](hostOf(name)).pid }))
  for (const { name, pid } of gateways) {
    const used = new Set<string | undefined>()
    const usesAll = async () => {
      used.add((await post(hostOf(name))).backend)
      return BACKENDS.every((backend) => used.has(backend))
    }
    assert(await eventually(usesAll), `"${name}" did not find all backends.`)
    await saturate(name, pid, WARM_UP_MS)
  }

  const pairs: Pair[] = []
  while (pairs.length < PAIRS) {
    const pair: Pair = {}
    for (const { name, pid } of gateways) pair[name] = await saturate(name, pid, ROUND_MS)
    pairs.push(pair)
    // Neither always goes first.
    gateways.reverse()
  }
  return pairs
}

async function saturate(router: string, pid: number | undefined, ms: number): Promise<Rate> {
  const [host, beganAt, cpuMsBefore] = [hostOf(router), performance.now(), cpuOf(pid).ownMs]
  let requests = 0
  const keepBusy = async () => {
    for (; performance.now() - beganAt < ms; requests++)
      assert((await post(host)).backend !== undefined, `"${router}" lost a request without a fault.`)
  }
  await Promise.all(Array.from({ length: CONNECTIONS }, keepBusy))
  return {
    perSecond: (1000 * requests) / (performance.now() - beganAt),
    cpuMicros: (1000 * (cpuOf(pid).ownMs - cpuMsBefore)) / requests,
  }
}
