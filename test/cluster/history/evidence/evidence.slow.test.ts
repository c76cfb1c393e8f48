import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { newRing } from '../../../../src/cluster/keys.ts'
import { resolveOptions } from '../../../../src/cluster/options.ts'
import { REPLIES_PER_SECOND } from '../../../../src/cluster/history/evidence/layer.ts'
import { KINDS } from '../../../../src/api/layers.ts'
import { WireCodec } from '../../../../src/wire/codec.ts'
import { askWhy, hostOf, OPERATOR, OPERATOR_OPTIONS } from '../../../programs/why/ask.ts'

const KEY = Buffer.alloc(32, 'why').toString('base64')
const OTHER_KEY = Buffer.alloc(32, 'not').toString('base64')
const SENDER = { name: 'why', instance: '0123456789abcdef', incarnation: 1 }

async function started(members, options = {}, seed = 7) {
  const sim = new Simulation({ seed, members, options: (name) => (name === OPERATOR ? OPERATOR_OPTIONS : options) })
  await sim.runUntil(() => sim.converged(), { withinMs: 10_000 })
  sim.add(OPERATOR)
  return sim
}

/** Requests to m0 from a host that is no member. */
function requester(sim, key, address) {
  const stranger = sim.stranger(address)
  const ring = newRing(resolveOptions({ keys: key }), sim.surroundingsOf(OPERATOR))
  const codec = new WireCodec({ cluster: 'default', ring, kinds: KINDS })
  const targetInstance = sim.cluster('m0').self.instance
  const request = { kind: 'evidence-request', sequence: 1, targetInstance, name: '', host: '', offset: 0 }
  const send = (more = {}) => {
    const bytes = codec.encode({ sender: SENDER, message: { ...request, paddingBytes: 1000, ...more }, updates: [] })
    stranger.send('m0', bytes)
    return bytes
  }
  return { stranger, send }
}

async function flap(sim, name, times) {
  for (let time = 0; time < times; time++) {
    sim.exit(name)
    await sim.run(130)
    sim.restart(name)
    await sim.run(1170)
  }
}

describe('A request for evidence', () => {
  it.each([undefined, KEY])('draws no more bytes than it has', async (key) => {
    await using sim = await started(3, { keys: key })
    await flap(sim, 'm2', 17)
    const { stranger, send } = requester(sim, key)
    for (const paddingBytes of [0, 17, 90, 400, 1100]) {
      const before = stranger.inbox.bytes
      const { length } = send({ paddingBytes })
      await sim.run(50)
      expect(stranger.inbox.bytes - before).toBeLessThanOrEqual(length)
    }
    expect(stranger.inbox.datagrams.at(-1).bytes.length).toBeGreaterThan(800)
  })

  it.each([
    ['without the key', undefined, '10.0.9.9', {}, 0],
    ['with another key', OTHER_KEY, '10.0.9.9', {}, 0],
    ['from outside allow', KEY, '10.77.0.1', {}, 0],
    ['for another instance', KEY, '10.0.9.9', { targetInstance: SENDER.instance }, 0],
    ['that is in order', KEY, '10.0.9.9', {}, 1],
    ['beyond the end', KEY, '10.0.9.9', { offset: 0xffff_ffff }, 1],
  ])('%s gets the right number of replies', async (_, key, address, more, replies) => {
    await using sim = await started(2, { keys: KEY, allow: ['10.0.0.0/16'] })
    const { stranger, send } = requester(sim, key, address)
    send(more)
    await sim.run(500)
    expect(stranger.inbox.packets).toBe(replies)
  })

  it('is rate-limited', async () => {
    await using sim = await started(2)
    const { stranger, send } = requester(sim)
    for (let count = 0; count < 4 * REPLIES_PER_SECOND; count++) send()
    await sim.run(500)
    expect(stranger.inbox.packets).toBeLessThanOrEqual(REPLIES_PER_SECOND)
    expect(stranger.inbox.packets).toBeGreaterThan(REPLIES_PER_SECOND / 2)
  })

  it('is answered while the service is blocked', async () => {
    await using sim = await started(3, { thread: true })
    sim.exit('m2')
    sim.blockService('m0', 20_000)
    await sim.run(2300)
    const { survey } = await askWhy(sim, 'm2', ['m0'])
    expect(survey.accounts.find(({ name }) => name === 'm0').observations).toMatchObject([{ cause: 'exited' }])
    expect((await askWhy(sim, 'm0', ['m1'])).text).toContain('m0 is listed, but its event loop is blocked.')
  })
})

describe('A survey', () => {
  it('reads several pages, despite loss and a step of the wall clock', async () => {
    await using sim = await started(3)
    await flap(sim, 'm2', 40)
    sim.leapWallClock('m0', -7_654_321)
    sim.network({ loss: 0.1 })
    const { findings } = await askWhy(sim, 'm2', ['m0', 'm1'])
    expect(findings.map(({ byPeers }) => byPeers.length)).toEqual(Array.from({ length: 40 }, () => 2))
  })

  it('is not held up by a frozen seed', async () => {
    await using sim = await started(4)
    sim.pause('m0', 60_000)
    await sim.run(9100)
    const { tookMs, cause, survey } = await askWhy(sim, 'm0', ['m0', 'm1'])
    expect([cause, survey.silent]).toEqual(['no-reply', [`${hostOf(sim, 'm0')}:7390`]])
    expect(tookMs).toBeLessThan(2000)
  })

  it('usually finds the member that accuses healthy peers, and never names another', async () => {
    const named = []
    for (let seed = 1; seed <= 10; seed++) {
      await using sim = await started(6, {}, seed)
      for (const name of ['m0', 'm1', 'm2', 'm3', 'm4']) sim.link(name, 'm5', { loss: 0.6 })
      await sim.run(120_000)
      const { sickAccuser } = await askWhy(sim, 'm1', ['m0'])
      if (sickAccuser !== undefined) named.push(sickAccuser.name)
    }
    expect(new Set(named)).toEqual(new Set(['m5']))
    expect(named.length).toBeGreaterThanOrEqual(7)
  })
})
