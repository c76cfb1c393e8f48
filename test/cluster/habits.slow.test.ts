/** Calls that users make by habit, and that either work or say why not. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { ordinaryMetadata, ordinaryOptions, podNames } from '../ordinary.ts'

const [OWN, PEER, THIRD] = podNames(3)
const CUT = 'Ada 🎉'.slice(0, 5)

describe.each([false, true])('With thread: %s,', (thread) => {
  async function started(members = [OWN, PEER, THIRD]) {
    const sim = new Simulation({
      seed: 1,
      members,
      warm: true,
      options: (name) => ({ ...ordinaryOptions(name), thread }),
    })
    await sim.run(1234)
    const warnings = []
    const [own, peer] = members.map((name) => sim.cluster(name))
    own.on('warning', (warning) => warnings.push(warning))
    return { sim, own, peer, warnings }
  }

  describe('metadata', () => {
    it('keeps the changes of two handlers of one event', async () => {
      const { sim, own, peer } = await started()
      const seen = []
      for (const field of ['first', 'second']) {
        own.on('message', () => {
          void own.setMetadata({ ...own.self.metadata, [field]: true })
          seen.push(own.self.metadata[field], own.members().find(({ name }) => name === OWN).metadata[field])
        })
      }
      peer.send(OWN, 1)
      await sim.run(3000)
      expect(seen).toEqual([true, true, true, true])
      expect(peer.member(OWN).metadata).toEqual({ ...ordinaryMetadata(OWN), first: true, second: true })
    })

    it('stays as it is after leave() in the same event', async () => {
      const { sim, own, peer } = await started()
      const outcomes = []
      own.on('update', () => own.leave())
      own.on('update', async () => outcomes.push(own.state, await own.setMetadata({ late: true })))
      sim.vanish(THIRD)
      void peer.setMetadata({ stop: true })
      await sim.run(3000)
      expect([outcomes, own.state, own.self.metadata]).toEqual([
        ['running', undefined],
        'closed',
        ordinaryMetadata(OWN),
      ])
    })

    it('may still change when leave() aborts a job', async () => {
      const { sim, own, peer } = await started()
      let hasBegun = false
      own.lease('billing', { voters: [OWN] }).on('gain', ({ signal }) => {
        hasBegun = true
        signal.addEventListener('abort', () => void own.setMetadata({ isLeader: false }))
        return new Promise(() => {})
      })
      await sim.runUntil(() => hasBegun)
      void own.leave({ timeoutMs: 3000 })
      await sim.run(1234)
      expect(peer.member(OWN).metadata).toEqual({ isLeader: false })
    })
  })

  describe('values', () => {
    const given = { position: Math.round(-0.3), name: CUT, [CUT]: [-0, '🎉', '🎉'.slice(1)] }
    const plain = { position: 0, name: 'Ada \ufffd', 'Ada \ufffd': [0, '🎉', '\ufffd'] }

    it('may be -0 or half a surrogate pair in every feature', async () => {
      const { sim, own, peer, warnings } = await started([OWN, PEER])
      const got = {}
      peer.on('message', ({ how, data, reply }) => reply((got[how] = data)))
      peer.topic('t').subscribe((data) => (got.topic = data))
      await sim.run(500)
      own.presence.set('key', given)
      own.send(PEER, given)
      await sim.settle(Promise.all([own.setMetadata(given), own.topic('t').publish(given), own.broadcast(given)]))
      expect((await sim.settle(own.askAll(given).next())).value.data).toEqual(plain)
      expect(got).toEqual({ topic: given, send: given, broadcast: plain, ask: plain })
      for (const cluster of [own, peer])
        expect([cluster.member(OWN).metadata, cluster.presence.of(OWN).get('key')]).toEqual([plain, plain])
      expect(warnings).toEqual([])
    })

    it('may be a presence key with half a surrogate pair', async () => {
      const { sim, own, peer } = await started()
      for (const key of [CUT, 'Ada 🎉']) own.presence.set(key, true)
      await sim.run(500)
      const keysOf = (entries) => entries.map(({ key }) => key).sort()
      expect(keysOf(peer.presence.get(CUT))).toEqual(['Ada \ufffd'])
      expect(keysOf(peer.presence.find(CUT))).toEqual(['Ada 🎉', 'Ada \ufffd'])
      expect(own.presence.delete(CUT)).toBe(true)
    })
  })

  describe('waitFor() with a count as text', () => {
    const warning = (count) => ({
      code: 'ROLLCALL_OPTIONS',
      message: expect.stringContaining(`as in waitFor(${count})`),
    })
    const wait = (cluster, text, options) => void cluster.waitFor(text, options).catch(() => {})

    it('warns once, when that many members are listed', async () => {
      const { sim, own, warnings } = await started()
      for (const text of ['3', '3', '4']) wait(own, text)
      wait(own, '5', { timeoutMs: 10 })
      await sim.run(123)
      expect(warnings).toMatchObject([warning(3)])
      for (const name of ['fourth', 'fifth']) sim.add(name)
      await sim.run(130_000)
      expect(warnings).toMatchObject([warning(3), warning(4)])
    })

    it('stays quiet if members are named by numbers', async () => {
      const { sim, own, warnings } = await started([OWN, '0'])
      for (const text of ['1', '2']) wait(own, text)
      await sim.run(60_000)
      expect(warnings).toEqual([])
    })

    it.each([
      ['warns if nobody comes', undefined, [warning(1)]],
      ['stays quiet if that member comes', '1', []],
    ])('in a lone member %s', async (_, newcomer, expected) => {
      const { sim, own, warnings } = await started([OWN])
      wait(own, '1')
      await sim.run(4321)
      if (newcomer !== undefined) sim.add(newcomer)
      await sim.run(60_000)
      expect(warnings).toMatchObject(expected)
    })
  })

  it('send() warns once at a full queue, and that hides no warning of lost messages', async () => {
    const { sim, own, warnings } = await started()
    sim.vanish(PEER)
    const accepted = Array.from({ length: 93 }, () => own.send(PEER, new Uint8Array(1_000_000))).filter(Boolean)
    await sim.run(20_000)
    expect([accepted.length, own.stats().messaging.rejected]).toEqual([89, 4])
    expect(warnings.filter(({ code }) => code === 'ROLLCALL_OVERFLOW').map(({ message }) => message)).toEqual([
      expect.stringMatching(/^send\(\) has dropped a message to "checkout.*": its queue is full; /),
      expect.stringMatching(/^89 messages .* may not have arrived/),
    ])
  })
})
