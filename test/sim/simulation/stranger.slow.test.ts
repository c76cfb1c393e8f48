/** A stranger in a simulation: it hears, records and sends what it likes, and alone changes nothing. */
import { describe, expect, it } from 'vitest'
import { DatagramCodec, type ForgedDatagram, Simulation, type SimulationOptions } from '../../../sim/index.ts'
import { Tape } from '../../../sim/simulation/stranger.ts'

const SOMEWHERE = { host: '10.0.0.1', port: 7390 }
const SENDER = { name: 'x', instance: '00000000deadbeef', incarnation: 1 }

async function whole(options: Partial<SimulationOptions> = {}): Promise<Simulation> {
  const sim = new Simulation({ seed: 2, members: 4, ...options })
  await sim.runUntil(() => sim.converged(), { withinMs: 10_000 })
  return sim
}

/** A ping that a member answers, whoever sends it. */
function pingFor(sim: Simulation, name: string): ForgedDatagram {
  const targetInstance = sim.cluster(name).self.instance
  return { sender: SENDER, message: { kind: 'ping', sequence: 7, target: name, targetInstance, digest: { sum: 0, count: 0, quietMs: 0 } } }
}

describe('A stranger', () => {
  it('sends to members, and hears what they answer', async () => {
    const sim = await whole()
    const [stranger, codec] = [sim.stranger(), new DatagramCodec()]
    stranger.send('m1', codec.encode(pingFor(sim, 'm1')))
    await sim.run(1)
    const [answer] = stranger.inbox.datagrams
    expect(answer).toMatchObject({ from: '10.0.0.2:7390', to: `${stranger.address}:7390`, kind: 'ack' })
    expect(answer && codec.decode(answer.bytes)).toMatchObject({ ok: true, packet: { sender: { name: 'm1' }, message: { kind: 'ack', sequence: 7 } } })
    expect(stranger.sent).toEqual({ packets: 1, bytes: codec.encode(pingFor(sim, 'm1')).length })
  })

  it('sends in the name of any address, and that gets the answer', async () => {
    const sim = await whole()
    const [stranger, victim] = [sim.stranger(), sim.stranger('203.0.113.9')]
    stranger.send('10.0.0.2:7390', new DatagramCodec().encode(pingFor(sim, 'm1')), { from: '203.0.113.9:53' })
    await sim.run(1)
    expect([stranger.inbox.packets, victim.inbox.packets]).toEqual([0, 1])
    expect(victim.inbox.datagrams[0]?.to).toBe('203.0.113.9:53')
    expect(victim.inbox.bytes).toBe(victim.inbox.datagrams[0]?.bytes.length)
  })

  it('is kept out by no partition, no loss and no packet handler', async () => {
    const sim = await whole()
    const stranger = sim.stranger()
    sim.partition(['m0'], ['m1', 'm2', 'm3'])
    sim.network({ loss: 1 })
    sim.on('packet', () => 'drop')
    stranger.send('m1', new DatagramCodec().encode(pingFor(sim, 'm1')))
    await sim.run(1)
    expect(stranger.inbox.packets).toBe(1)
  })

  it('records the datagrams between the hosts that it names, from when it begins until it stops', async () => {
    const sim = await whole()
    const stranger = sim.stranger()
    const sent: string[] = []
    sim.on('datagram', (from, to, bytes) => {
      if (from === 'm1' && to !== 'm0') sent.push(`${sim.now} ${Buffer.from(bytes).toString('hex')}`)
    })
    const [all, some] = [stranger.record(), stranger.record({ from: ['m1'], to: ['m2', 'm3'] })]
    await sim.run(5000)
    expect(some.datagrams.map(({ atMs, bytes }) => `${atMs} ${Buffer.from(bytes).toString('hex')}`)).toEqual(sent)
    expect(new Set(some.datagrams.map(({ from, to }) => `${from} ${to}`))).toEqual(new Set(['10.0.0.2:7390 10.0.0.3:7390', '10.0.0.2:7390 10.0.0.4:7390']))
    expect(all.packets).toBeGreaterThan(some.packets)
    some.stop()
    const before = [all.packets, some.packets]
    await sim.run(5000)
    expect([all.packets > (before[0] as number), some.packets]).toEqual([true, before[1]])
  })

  it('can send back at once what it records, before the true answer comes', async () => {
    const sim = await whole({ members: 2 })
    const stranger = sim.stranger()
    const senders: string[] = []
    sim.add('late')
    stranger.record({ from: ['late'] }).onDatagram(({ kind, from, bytes }) => {
      if (kind === 'hello') stranger.send(from, bytes)
    })
    sim.on('datagram', (from, to) => to === 'late' && senders.push(from))
    await sim.run(100)
    expect([senders[0], senders.includes('m0')]).toEqual([stranger.address, true])
  })

  it('changes nothing as long as it only listens', async () => {
    const linesOf = async (isWatched: boolean): Promise<readonly string[]> => {
      const sim = new Simulation({ seed: 4, members: 3, network: { loss: 0.1 } })
      const lines: string[] = []
      if (isWatched) sim.stranger().record()
      sim.on('trace', (line) => lines.push(line))
      await sim.run(500)
      sim.add('m9')
      sim.crash('m1')
      await sim.run(1000)
      return [...lines, ...Array.from(sim.draws, String)]
    }
    expect(await linesOf(true)).toEqual(await linesOf(false))
  })

  it('can be where a member was before, and a member whose address it takes gets another', async () => {
    const sim = await whole()
    sim.vanish('m3')
    const stranger = sim.stranger('10.0.0.4')
    await sim.run(5000)
    expect(stranger.inbox.packets).toBeGreaterThan(0)
    sim.restart('m3')
    await sim.runUntil(() => sim.converged(), { withinMs: 10_000 })
    expect(sim.cluster('m3').self.host).not.toBe('10.0.0.4')
  })

  it('reaches a host behind a router where a port leads inwards, and there alone', async () => {
    const sim = new Simulation({ seed: 2, members: 4, options: (name) => (name === 'm3' ? { advertise: { host: '203.0.113.3' } } : {}) })
    sim.translate('m3', '203.0.113.3', { 7390: 7390 })
    await sim.runUntil(() => sim.converged(), { withinMs: 10_000 })
    const stranger = sim.stranger()
    const ping = new DatagramCodec().encode(pingFor(sim, 'm3'))
    for (const to of ['10.0.0.4', '203.0.113.3:7391', '203.0.113.3', 'm3']) stranger.send(to, ping)
    await sim.run(1)
    expect(stranger.inbox.datagrams.map(({ from }) => from)).toEqual(['203.0.113.3:7390', '203.0.113.3:7390'])
  })

  it('cannot speak in the name of a balancer to that balancer, which would send answers elsewhere from then on', async () => {
    const sim = await whole()
    const [stranger, codec] = [sim.stranger(), new DatagramCodec()]
    sim.forward('10.96.0.7', ['m1'])
    const received = sim.cluster('m1').stats().received.byKind.ping.packets
    stranger.send('10.96.0.7:7390', codec.encode(pingFor(sim, 'm1')), { from: '10.96.0.7:7390' })
    await sim.run(1)
    expect(sim.cluster('m1').stats().received.byKind.ping.packets).toBe(received)
  })

  it('fails the run if a handler of it throws, like other code of the test', async () => {
    const sim = new Simulation({ seed: 1, members: 2 })
    sim.stranger().record().onDatagram(() => {
      throw new Error('no')
    })
    await expect(sim.run(1000)).rejects.toMatchObject({ code: 'SIMULATION_UNCAUGHT' })
  })
})

describe('A tape', () => {
  it('keeps the first 65,536 datagrams, and counts all', () => {
    const [tape, bytes] = [new Tape((then) => then(), () => {}), Uint8Array.of(7)]
    for (let atMs = 0; atMs < 65_540; atMs++) tape.add(atMs, SOMEWHERE, SOMEWHERE, bytes)
    expect([tape.datagrams.length, tape.datagrams.at(-1)?.atMs, tape.packets, tape.bytes]).toEqual([65_536, 65_535, 65_540, 65_540])
  })
})

describe('What a stranger is told to do', () => {
  const sim = new Simulation({ seed: 1, members: 2 })
  const stranger = sim.stranger()
  const place = 'must be an address such as "10.0.0.1:7390", or the name of a host'

  it.each<readonly [what: string, call: () => unknown, code: string, message: string]>([
    ['an address of no host', () => sim.stranger('m0'), 'SIMULATION_OPTIONS', 'the arguments of stranger have a problem:\n  address must be the IP address of a host, in canonical form; got "m0"'],
    ['a port beyond all', () => stranger.send('m0:99999', new Uint8Array()), 'SIMULATION_OPTIONS', `the arguments of send have a problem:\n  to ${place}; got "m0:99999"`],
    ['a host that is not there', () => stranger.send('m7', new Uint8Array()), 'SIMULATION_HOST', 'there is no host named "m7"'],
    ['a text', () => stranger.send('m0', 'hello' as unknown as Uint8Array), 'SIMULATION_OPTIONS', 'the arguments of send have a problem:\n  bytes must be a Uint8Array of at most 65507 bytes; got "hello"'],
    ['one host that is no array', () => stranger.record({ from: 'm0' as unknown as string[] }), 'SIMULATION_OPTIONS', 'the arguments of record have a problem:\n  links.from must be an array of names of hosts; got "m0"'],
    ['no handler', () => stranger.inbox.onDatagram(undefined as never), 'SIMULATION_OPTIONS', 'the arguments of onDatagram have a problem:\n  handler must be a function; got undefined'],
  ])('is refused if that is %s', (_what, call, code, message) => {
    expect(call).toThrow(expect.objectContaining({ name: 'SimulationError', code, message }))
  })

  it('is refused after the end', async () => {
    const over = new Simulation({ seed: 1, members: 1 })
    const late = over.stranger()
    await over[Symbol.asyncDispose]()
    expect(() => late.send('m0', new Uint8Array())).toThrow(expect.objectContaining({ code: 'SIMULATION_STATE' }))
    expect(() => over.stranger()).toThrow(expect.objectContaining({ code: 'SIMULATION_STATE' }))
  })
})
