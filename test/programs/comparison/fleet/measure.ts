import { setTimeout as sleep } from 'node:timers/promises'
import type { Load } from '../figures.ts'
import { cpuOf } from '../linux.ts'
import type { Fleet } from './fleet.ts'
import { sent } from './network.ts'
import type { Result } from './report.ts'
import type { Settings } from './settings.ts'
import { Traffic, WINDOW_MS } from './traffic.ts'

const SAMPLE_MS = 250
const SAMPLES_PER_PROGRESS = 20

/** Runs `act`, and watches the cluster until it has settled or the wait is over. The wait begins after `faultMs`. */
export async function measure(
  fleet: Fleet,
  settings: Settings,
  phase: string,
  act: () => unknown,
  faultMs = 0,
): Promise<Result> {
  const { lists } = fleet
  const before = { load: fleet.load, harnessCpuMs: cpuOf(process.pid).ownMs }
  const beganAt = performance.now()
  let hasActed = false
  void Promise.resolve(act()).then(() => (hasActed = true))

  const traffic = new Traffic()
  let quietAt: number | undefined
  for (let sample = 1; ; sample++) {
    const [now, size] = [performance.now(), fleet.hosts.length]
    traffic.add(now, sent().packets)
    const windowAt = traffic.quietSince(settings.idleRate * size, lists.rightSince ?? Infinity)
    quietAt = windowAt === undefined ? undefined : (quietAt ?? windowAt)
    const giveUpAt = Math.max(beganAt + faultMs, fleet.lastStartAt) + settings.waitMs + WINDOW_MS
    if ((hasActed && quietAt !== undefined) || now > giveUpAt) break
    if (settings.progress && sample % SAMPLES_PER_PROGRESS === 0) {
      const rate = (traffic.rate / size).toFixed(1)
      console.error(`    ${phase}: ${size} members, ${rate} packets a second each, ${lists.wrongEntries} wrong entries`)
    }
    await sleep(SAMPLE_MS)
  }

  const { load, hosts } = fleet
  const each = (of: keyof Load): number => (load[of] - before.load[of]) / hosts.length
  const elapsed = (at: number): number => Math.max(0, Math.round(at - beganAt))
  return {
    phase,
    rightMs: lists.rightSince === undefined || !hasActed ? null : elapsed(lists.rightSince),
    quietMs: quietAt === undefined || !hasActed ? null : elapsed(quietAt),
    durationMs: elapsed(performance.now()),
    falseLeaves: lists.takeFalseLeaves(),
    cpuMs: each('cpuMs'),
    packets: each('packets'),
    bytes: each('bytes'),
    rate: traffic.rate / hosts.length,
    harnessCpuMs: cpuOf(process.pid).ownMs - before.harnessCpuMs,
    warnings: fleet.takeWarnings(),
  }
}
