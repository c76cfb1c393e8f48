/** Runs on paths that carry only small datagrams, at the public API. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { isSlice } from '../../../../src/wire/header.ts'
import { ordinaryOptions, podNames } from '../../../ordinary.ts'

const [A, B, C] = podNames(3)
const DATA = Buffer.alloc(100_000).map((_, index) => index % 251)

/** The latency is constant, since a path that reorders gets hardly any slices. */
async function started({ members = 2, options = {}, network = {} } = {}) {
  const sim = new Simulation({
    seed: 1,
    members: podNames(members),
    warm: true,
    options: (name) => ({ ...ordinaryOptions(name), ...options }),
    network: { latencyMs: 0.5, ...network },
  })
  await sim.run(1000)
  const seen = { trouble: [], slices: [], singles: 0, largest: 0 }
  for (const name of sim.hosts) sim.cluster(name).on('warning', ({ message }) => seen.trouble.push(message))
  sim.on('suspect', () => seen.trouble.push('a suspicion'))
  sim.on('packet', ({ from, to, bytes, kind }) => {
    seen.largest = Math.max(seen.largest, bytes.length)
    if (isSlice(bytes)) seen.slices.push({ from, to, kind, count: bytes[3], bytes: Uint8Array.from(bytes) })
    else if (from === A && bytes.length > 1000) seen.singles++
  })
  const method = (name) => sim.cluster(name).method('echo')
  method(B).handle((data) => data)
  /** Resolves with the time that the calls took. */
  async function echo(times, data = DATA) {
    const fromMs = sim.now
    for (let call = 0; call < times; call++) {
      const reply = await sim.settle(method(A).call(B, data, { timeoutMs: 60_000 }), { withinMs: 60_000 })
      expect(data.equals(reply)).toBe(true)
    }
    expect(seen.trouble).toEqual([])
    return sim.now - fromMs
  }
  return Object.assign(sim, { seen, echo })
}

const longestRun = (slices) => slices.reduce((longest, { count }) => Math.max(longest, count), 0)

describe.each([
  ['with keys', {}],
  ['without keys', { options: { keys: [] } }],
  ['with the thread', { options: { thread: true } }],
  ['among 50', { members: 50 }],
])('Long messages %s', (_title, setUp) => {
  it('travel in slices, which are small and each count as a datagram', async () => {
    await using sim = await started(setUp)
    await sim.echo(5)
    await sim.run(100)
    const { slices, singles, largest } = sim.seen
    const fromA = slices.filter(({ from }) => from === A).length
    expect(fromA).toBeGreaterThan(5 * singles)
    expect(new Set(slices.map(({ kind }) => kind))).toEqual(new Set(['stream']))
    expect(largest).toBeLessThanOrEqual(1232)
    const [a, b] = [A, B].map((name) => sim.cluster(name).stats())
    expect(a.sent.byKind.stream.packets).toBeGreaterThan(fromA + singles)
    expect(b.received.byKind.stream).toEqual(a.sent.byKind.stream)
    expect(a.streams.retransmissions).toBe(0)
  })
})

describe('Runs', () => {
  it('start short, grow while none is lost, and shrink under loss', async () => {
    await using sim = await started()
    const { slices } = sim.seen
    await sim.echo(1)
    expect(longestRun(slices.splice(0))).toBeLessThanOrEqual(4)
    await sim.echo(45)
    expect(longestRun(slices.splice(0))).toBeGreaterThan(28)
    sim.network({ latencyMs: 0.5, loss: 0.05 })
    await sim.echo(4)
    slices.length = 0
    await sim.echo(2)
    expect(slices).toEqual([])
  })

  it.each([
    ['lost', { loss: 0.005 }],
    ['duplicated', { duplication: 0.2 }],
    ['reordered', { reordering: { chance: 0.2, byMs: 0.05 } }],
  ])('arrive although slices are %s', async (_title, network) => {
    await using sim = await started({ network })
    await sim.echo(8)
    expect(sim.seen.slices.length).toBeGreaterThan(200)
  })

  it('end without a warning on a path that drops all slices, and return once it carries them', async () => {
    await using sim = await started()
    let drops = true
    sim.on('packet', ({ bytes }) => (drops && isSlice(bytes) ? 'drop' : 'pass'))
    await sim.echo(20)
    expect(sim.seen.slices.splice(0).filter(({ from }) => from === A).length).toBeLessThan(sim.seen.singles / 25)
    drops = false
    await sim.echo(30)
    expect(sim.seen.slices.length).toBeGreaterThan(500)
  })

  it('end on a slow uplink', async () => {
    await using sim = await started()
    sim.uplink(A, { bytesPerSecond: 300_000 })
    await sim.echo(5)
    expect(sim.seen.slices.filter(({ from }) => from === A).length).toBeLessThan(sim.seen.singles / 2)
  })

  it('take no relay', async () => {
    await using sim = await started({ members: 3 })
    await sim.echo(2)
    sim.cut([A], [B])
    sim.cut([B], [A])
    await sim.echo(2)
    expect(sim.cluster(C).stats().streams.forwarded).toBeGreaterThan(300)
    expect(sim.seen.slices.filter(({ to }) => to === C)).toEqual([])
  })

  it('are not the end of a message on a lossy path, so that a lost slice costs no probe timeout', async () => {
    await using sim = await started()
    const short = DATA.subarray(0, 4000)
    await sim.echo(10)
    let losses = 0
    sim.on('packet', ({ bytes }) => (isSlice(bytes) && losses-- > 0 ? 'drop' : 'pass'))
    losses = 1
    expect(await sim.echo(1, short)).toBeGreaterThan(25)
    losses = 1
    expect(await sim.echo(1, short)).toBeLessThan(10)
    expect(losses).toBeLessThanOrEqual(0)
  })

  it('count each slice against the credit of a stalled receiver', async () => {
    await using sim = await started()
    await sim.echo(10)
    sim.pause(B, 200)
    Object.assign(sim.seen, { slices: [], singles: 0 })
    sim.cluster(B).on('message', () => {})
    sim.cluster(A).send(B, Buffer.alloc(1e6))
    await sim.run(20)
    expect(sim.seen.slices.length).toBeGreaterThan(16)
    expect(sim.seen.slices.length + sim.seen.singles).toBeLessThanOrEqual(64)
  })
})

describe('A slice is dropped', () => {
  const dropped = (sim) => sim.cluster(B).stats().received.dropped.slice

  it("without the token, even from its peer's address", async () => {
    await using sim = await started()
    await sim.echo(1)
    const { bytes } = sim.seen.slices.find(({ to }) => to === B)
    sim.stranger().send(B, bytes.with(11, bytes[11] ^ 1), { from: sim.cluster(A).self.address })
    await sim.echo(1)
    expect(dropped(sim)).toBe(1)
  })

  it('some time after its peer has left', async () => {
    await using sim = await started()
    await sim.echo(1)
    const { bytes } = sim.seen.slices.find(({ to }) => to === B)
    await sim.settle(sim.cluster(A).leave())
    await sim.run(30_000)
    sim.stranger().send(B, bytes)
    await sim.run(100)
    expect(dropped(sim)).toBe(1)
  })
})
