/**
 * Deployments with a surge: a pod's successor starts on a new host while its predecessor still runs, and waits for the name.
 * Every member is a seed, so the pods that start meanwhile find the successor.
 */
import { Dice } from '../../sim/scenario/dice.ts'
import { profileSettings } from '../../src/protocol/settings/settings.ts'
import { podName } from '../ordinary.ts'

/** The host whose number is higher by this has the same pod. */
const SUCCESSOR = 100

export const nameOf = (host: string) => podName(Number(host.slice(1)) % SUCCESSOR)

export function successionScenario(seed: number, profile) {
  const dice = new Dice(seed, 'successions')
  const { probeIntervalMs } = profileSettings(profile)
  const members = dice.whole(3, 6)
  const steps = []
  let hosts = members
  let atMs = 0
  const indices = dice.shuffled(Array.from({ length: members }, (_, index) => index))
  for (const index of indices.slice(0, dice.whole(1, 2))) {
    atMs += dice.whole(3 * probeIntervalMs, 6 * probeIntervalMs)
    const waitMs = dice.whole(probeIntervalMs, 10 * probeIntervalMs)
    steps.push({ atMs, do: 'add', host: `m${SUCCESSOR + index}` })
    const others = Array.from({ length: dice.whole(1, 2) }, () => atMs + dice.whole(1, waitMs))
    for (const startMs of others.toSorted((one, other) => one - other))
      steps.push({ atMs: startMs, do: 'add', host: `m${hosts++}` })
    steps.push({ atMs: (atMs += waitMs), do: dice.one(['leave', 'leave', 'crash', 'vanish']), host: `m${index}` })
  }
  const added = steps.filter((step) => step.do === 'add').map(({ host }) => host)
  const seeds = [...indices.map((index) => `m${index}`), ...added]
  return { seed, members, steps, options: Object.fromEntries(seeds.map((host) => [host, { seeds }])) }
}
