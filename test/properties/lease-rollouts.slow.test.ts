import { expect, it } from 'vitest'
import { checkProperty } from '../../sim/index.ts'
import { IS_FULL } from '../full.ts'
import { ordinaryOptions, podName } from '../ordinary.ts'

const voters = [0, 1, 2].map((index) => podName(index))
const runs = IS_FULL ? 200 : 4

it('A lease keeps a majority of voting members through rollouts', { timeout: 1_200_000 }, async ({ signal }) => {
  let hadMajority
  function keepsMajority(sim) {
    const hasMajority = sim.running.filter((host) => sim.services.get(host)?.isVoting).length >= 2
    hadMajority ||= hasMajority
    return hasMajority || !hadMajority
  }
  const coverage = await checkProperty({
    signal,
    runs,
    members: voters,
    faults: ['deploy'],
    sealed: false,
    options: (host) => ordinaryOptions(host),
    service: ({ cluster }) => cluster.lease('billing', { voters }),
    rollout: { maxUnavailable: 1, ready: (sim, host) => sim.service(host).isVoting },
    onSimulation: () => (hadMajority = false),
    invariants: { keepsMajority },
    finally: { hadMajority: () => hadMajority },
  })
  expect(coverage.faults.deploy).toBe(runs)
})
