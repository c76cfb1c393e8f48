/** Who hears what is said to all, and when, in the simulator. */
import { Simulation } from '../../../sim/index.ts'
import { Dice } from '../../../sim/scenario/dice.ts'
import type { Cluster } from '../../../src/index.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'
import { type Spread, spread } from './figures.ts'
import { startReal } from './sockets.ts'
import { type Turn, warmUpInTurns } from './warm-up.ts'

export interface BroadcastsOptions {
  readonly members: number
  readonly loss: number
  /** How many are said, by members drawn at random. */
  readonly broadcasts: number
}

/** With the times until the last member has heard. */
export interface BroadcastsRow extends BroadcastsOptions, Spread {
  /** Deliveries that never came, and those that came again. */
  readonly missed: number
  readonly repeated: number
  /** That a member sends for each broadcast of anybody. */
  readonly packets: number
}

/** Far below what the cluster can carry. */
const SPACING_MS = 100
/** Longer than it takes to find what is missing. */
const REPAIR_MS = 30_000

export const BROADCASTS: readonly Omit<BroadcastsOptions, 'broadcasts'>[] = [8, 64, 500].flatMap((members) => [0, 0.05, 0.2].map((loss) => ({ members, loss })))

export async function measureBroadcasts(options: BroadcastsOptions): Promise<BroadcastsRow> {
  const { members, loss, broadcasts } = options
  const dice = new Dice(members, 'broadcasts')
  await using sim = new Simulation({ seed: 1, members: podNames(members), options: ordinaryOptions, warm: true, checks: false, network: { latencyMs: [0.2, 1], loss } })
  await sim.run(2000)
  /** Index: number of the broadcast. */
  const [said, heard, last]: [number[], number[], number[]] = [[], [], []]
  let repeated = 0
  for (const name of sim.running) {
    const known = new Set<number>()
    sim.cluster(name).on('message', ({ data }) => {
      const number = data as number
      if (known.has(number)) repeated++
      known.add(number)
      heard[number] = (heard[number] ?? 0) + 1
      last[number] = sim.now - (said[number] as number)
    })
  }
  for (let number = 0; number < broadcasts; number++) {
    said[number] = sim.now
    sim.cluster(dice.one(sim.running)).broadcast(number).catch(() => {})
    await sim.run(SPACING_MS)
  }
  await sim.run(REPAIR_MS)
  const sent = sim.running.reduce((sum, name) => sum + sim.cluster(name).stats().sent.byKind.broadcast.packets, 0)
  const missed = broadcasts * (members - 1) - heard.reduce((sum, count) => sum + count, 0) + repeated
  return { ...options, missed, repeated, ...spread(last), packets: sent / members / broadcasts }
}

/** The same with real sockets: so many members in this process, on loopback. Milliseconds until the last has heard, in the median. */
export async function measureRealBroadcasts(members: number, broadcasts: number, nowMs: () => number): Promise<number> {
  const clusters = await startReal(members)
  try {
    let said = 0
    const timeOne = async (): Promise<number> => {
      const number = said++
      const speaker = clusters[number % members] as Cluster
      const others = clusters.filter((cluster) => cluster !== speaker)
      const heard = others.map((cluster) => new Promise<void>((resolve) => cluster.once('message', () => resolve())))
      const saidAt = nowMs()
      await Promise.all([speaker.broadcast(number), ...heard])
      return nowMs() - saidAt
    }
    const turnOf = async (calls: number): Promise<Turn> => {
      const tookMs: number[] = []
      while (tookMs.length < calls) tookMs.push(await timeOne())
      return { calls, cost: spread(tookMs).medianMs }
    }
    await warmUpInTurns([() => turnOf(10)])
    return (await turnOf(broadcasts)).cost
  } finally {
    await Promise.all(clusters.map((cluster) => cluster.close()))
  }
}
