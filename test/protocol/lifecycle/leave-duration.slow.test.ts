/** leave() ends when its work is done, however long its timeout is. */
import { afterEach, describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { sample } from '../../full.ts'
import { KEYS } from '../../features/topics/support.ts'

const FAULTS = {
  'a broken link': () => sim.cut(['m1'], ['m0']),
  'a crash': () => sim.crash('m1'),
  'a dead host': () => sim.vanish('m1'),
}

let sim

afterEach(() => sim[Symbol.asyncDispose]())

async function leaveAfter(members: number, options: object, fault: () => void, lastCalls = (_leaver) => {}) {
  sim = new Simulation({ seed: 1, members, warm: true, options: () => options })
  await sim.run(2345)
  fault()
  await sim.run(17)
  lastCalls(sim.cluster('m0'))
  const told: string[] = []
  sim.on('leave', (observer, { name }, reason) => name === 'm0' && told.push(`${observer} ${reason}`))
  const began = sim.now
  const { spread } = await sim.settle(sim.cluster('m0').leave({ timeoutMs: 30_000 }))
  const tookMs = sim.now - began
  await sim.run(100)
  const peers = sim.running.filter((name) => name !== 'm0')
  // An only peer that cannot be reached is removed during the flush.
  if (members > 2) expect(told.toSorted()).toEqual(peers.map((name) => `${name} left`))
  return { spread, tookMs }
}

describe.each(sample(KEYS))('A leave %s', (_title, options) => {
  describe.each(Object.entries(FAULTS))('just after %s', (title, fault) => {
    // A helper relays the ack across a broken link.
    const intervals = title === 'a broken link' ? 0 : 2

    it.each([3, 4])(`takes ${intervals} probe intervals among %i members`, async (members) => {
      const { spread, tookMs } = await leaveAfter(members, options, fault)
      expect([spread, Math.round(tookMs / 1000)]).toEqual([true, intervals])
    })

    it('gives up on its only peer after five', async () => {
      const { spread, tookMs } = await leaveAfter(2, options, fault)
      expect([spread, Math.round(tookMs / 1000)]).toEqual([false, 5])
    })

    it.each([2, 4])('gives up on its messages for that peer too, among %i members', async (members) => {
      const { tookMs } = await leaveAfter(members, options, fault, (leaver) => {
        leaver.send('m1', 1)
        leaver.presence.set('key', 1)
        void leaver.topic('t').publish(1)
        void leaver.broadcast(1)
        void leaver.ask('m1', 1).catch(() => {})
      })
      expect(tookMs).toBeLessThan(8000)
    })
  })
})
