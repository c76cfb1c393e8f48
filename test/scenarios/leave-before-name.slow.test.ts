/** A rescheduled member leaves while it still probes its predecessor's address (D3). */
import { expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { ordinaryOptions, podNames } from '../ordinary.ts'

const [PEER, HOLDER, SUCCESSOR, NEWCOMER] = podNames(4)

/** Returns during the successor's probe. The holder is stalled, and `reasons` has each leave under its name. */
async function probing() {
  const changes = { [SUCCESSOR]: { name: HOLDER }, [NEWCOMER]: { seeds: [SUCCESSOR] } }
  const options = (host) => ({ ...ordinaryOptions(host), seeds: [PEER], ...changes[host] })
  const sim = new Simulation({ seed: 1, members: [PEER, HOLDER], options })
  await sim.run(7919)
  const reasons = []
  sim.on('leave', (host, { name }, reason) => name === HOLDER && reasons.push([host, reason]))
  sim.pause(HOLDER, 701)
  sim.add(SUCCESSOR)
  await sim.run(113)
  expect(sim.cluster(SUCCESSOR).state).toBe('starting')
  return Object.assign(sim, { reasons })
}

it('D3 It leaves silently if no peer lists it, so the holder stays listed', async () => {
  await using sim = await probing()
  expect(await sim.settle(sim.cluster(SUCCESSOR).leave())).toEqual({ spread: true })
  await sim.run(9973)
  expect(sim.reasons).toEqual([])
})

it('D3 It says that its leave has not spread if a peer lists it already', async () => {
  await using sim = await probing()
  sim.add(NEWCOMER)
  await sim.runUntil(() => sim.cluster(SUCCESSOR).member(NEWCOMER) !== undefined, { withinMs: 101 })
  expect(await sim.settle(sim.cluster(SUCCESSOR).leave())).toEqual({ spread: false })
  await sim.run(9973)
  expect(sim.reasons).not.toContainEqual([NEWCOMER, 'left'])
})
