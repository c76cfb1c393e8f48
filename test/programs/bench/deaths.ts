/** How long it takes until all others know of a death, in the simulator with all its checks. */
import { Simulation } from '../../../sim/index.ts'
import { Dice } from '../../../sim/scenario/dice.ts'
import { ordinaryOptions, podName, podNames } from '../../ordinary.ts'
import { type Spread, spread } from './figures.ts'

/** How a member dies. `probed`: as `killed`, and 20 ms later the service of one other member asks for it. */
export type Death = 'ended' | 'killed' | 'probed' | 'vanished'

export interface DeathsOptions {
  readonly members: number
  readonly death: Death
  /** Default: `lan`. */
  readonly profile?: 'fast'
  /** The share of packets lost. Default: 0. */
  readonly loss?: number
  readonly deaths: number
  readonly seed: number
  /** Services say more to all, all the time, than the cluster can carry. */
  readonly talking: boolean
}

/** With the times until the last of the others has told its service. */
export interface DeathsRow extends DeathsOptions, Spread {
  /** How often somebody removed a member whose process ran. */
  readonly removedAlive: number
}

/** What each case promises: rows of the table in `src/docs/internals/benchmarks.md`. */
const DEATHS: readonly Omit<DeathsOptions, 'deaths' | 'seed' | 'talking'>[] = [
  { members: 64, death: 'ended' },
  { members: 8, death: 'killed' },
  { members: 64, death: 'killed' },
  { members: 500, death: 'killed' },
  { members: 64, death: 'probed' },
  { members: 128, death: 'vanished' },
  { members: 2, death: 'killed' },
  { members: 64, death: 'vanished', profile: 'fast', loss: 0.05 },
]

/** The most members whose services all talk in a measurement: 64 that do cost as much as thousands that do not. */
const MOST_TALKING = 64

/** The cases; with `talking`, those that can be measured with it, each without and with it. */
export function deathsCases(talking: boolean): readonly Omit<DeathsOptions, 'deaths' | 'seed'>[] {
  if (!talking) return DEATHS.map((row) => ({ ...row, talking }))
  return DEATHS.filter(({ members, profile }) => members <= MOST_TALKING && profile === undefined).flatMap((row) => [false, true].map((talks) => ({ ...row, talking: talks })))
}

/** Fifty a second: about twice what 64 members can carry. */
const TALK_MS = 20
const LONG = 'x'.repeat(800)

/** One member after the other dies, at any moment of the others' rounds, and comes back. */
export async function measureDeaths(options: DeathsOptions): Promise<DeathsRow> {
  const { members, death, deaths, seed, talking, profile, loss } = options
  const dice = new Dice(seed, 'deaths')
  await using sim = new Simulation({ seed, members: podNames(members), warm: true, network: { latencyMs: [0.2, 1], loss }, options: (name) => ({ ...ordinaryOptions(name), profile }) })
  const untold = new Set<string>()
  let victim = ''
  let removedAlive = 0
  sim.on('leave', (observer, { name }, reason) => {
    if (name === victim) untold.delete(observer)
    else if (reason === 'failed') removedAlive++
  })
  const tookMs: number[] = []
  const talk = (): void => {
    sim.cluster(dice.one(sim.running)).broadcast(LONG).catch(() => {})
    sim.at(sim.now + TALK_MS, talk)
  }
  if (talking) sim.at(0, talk)
  await sim.run(5000)
  for (let count = 0; count < deaths; count++) {
    // The only victim of two needs time to regain its ICMP errors, which the previous death has used up.
    await sim.run(dice.whole(1000, 3000) + (members === 2 ? 10_000 : 0))
    // The survivor of two is always the same one: what one death teaches it must not delay the next.
    victim = podName(members === 2 ? 1 : dice.whole(0, members - 1))
    for (const name of sim.running) if (name !== victim) untold.add(name)
    const diedAt = sim.now
    if (death === 'ended') sim.exit(victim)
    else if (death === 'vanished') sim.vanish(victim)
    else sim.crash(victim)
    if (death === 'probed') {
      const about = victim
      const [asker] = untold
      sim.at(sim.now + 20, () => void sim.cluster(asker as string).probe(about))
    }
    await sim.runUntil(() => untold.size === 0, { withinMs: 120_000 })
    tookMs.push(sim.now - diedAt)
    sim.restart(victim)
    await sim.runUntil(() => sim.converged(), { withinMs: 60_000 })
  }
  return { ...options, ...spread(tookMs), removedAlive }
}
