/** How long simulated members take to agree where packets are lost: on many changes at once, and on a single one. */
import { Simulation } from '../../../sim/index.ts'
import { type OrdinaryMetadata, ordinaryMetadata, ordinaryOptions, podName, podNames } from '../../ordinary.ts'
import { median } from './figures.ts'

export const LOSSES: readonly number[] = [0, 0.05, 0.2]

/** In their order: all start, one has new metadata, one vanishes, the others are parted in halves, and those are healed. */
export const CHANGES = ['start', 'update', 'vanished', 'halves', 'healed'] as const

type Change = (typeof CHANGES)[number]

/** Of each run. */
const UPDATES = 10
const REST_MS = 10_000

export interface AgreementRow {
  readonly loss: number
  /** Virtual milliseconds until all lists show it. */
  readonly medianMs: Readonly<Record<Change, number>>
  /** How often a running member was removed by one on its own side. */
  readonly removedAlive: number
}

/** `Simulator` may be the class of another release. */
export async function measureAgreement({ members, loss, seeds }: { readonly members: number; readonly loss: number; readonly seeds: number }, Simulator = Simulation): Promise<AgreementRow> {
  const timesMs: Record<Change, number[]> = { start: [], update: [], vanished: [], halves: [], healed: [] }
  const half = new Set(podNames(Math.floor(members / 2)))
  const [first, last] = [podName(0), podName(members - 1)]
  let removedAlive = 0
  for (let seed = 1; seed <= seeds; seed++) {
    await using sim = new Simulator<undefined, OrdinaryMetadata>({ seed, members: podNames(members), options: ordinaryOptions, checks: false, network: { latencyMs: [0.2, 1], loss } })
    sim.on('leave', (observer, { name }) => void (half.has(observer) === half.has(name) && sim.running.includes(name) && removedAlive++))
    // Not `converged()`: where a fifth of the packets is lost, somebody is a suspect at nearly all times.
    const time = async (change: Change, shows: (observer: string) => boolean): Promise<void> => {
      const [begunAt, waiting] = [sim.now, [...sim.running]]
      await sim.runUntil(() => {
        while (waiting.length > 0 && shows(waiting.at(-1) as string)) waiting.pop()
        return waiting.length === 0
      }, { withinMs: 120_000 })
      timesMs[change].push(sim.now - begunAt)
      await sim.run(change === 'update' ? REST_MS / UPDATES : REST_MS)
    }
    const sizeAt = (observer: string): number => sim.cluster(observer).size
    await sim.run(0)
    await time('start', (observer) => sizeAt(observer) === members)
    for (let version = 1; version <= UPDATES; version++) {
      void sim.cluster(first).setMetadata({ ...ordinaryMetadata(first), version: `3.0.${version}` })
      await time('update', (observer) => sim.cluster(observer).member(first)?.metadata.version === `3.0.${version}`)
    }
    sim.vanish(last)
    await time('vanished', (observer) => sim.cluster(observer).member(last) === undefined)
    sim.partition([...half])
    await time('halves', (observer) => sizeAt(observer) === (half.has(observer) ? half.size : members - 1 - half.size))
    sim.heal()
    await time('healed', (observer) => sizeAt(observer) === members - 1)
  }
  const medianMs = Object.fromEntries(CHANGES.map((change) => [change, median(timesMs[change])])) as Record<Change, number>
  return { loss, medianMs, removedAlive }
}
