/** Datagrams for tests: what members write can be read, and what is written members read. */
import { describe, expect, it } from 'vitest'
import { DatagramCodec, type DatagramOptions, type ForgedDatagram, Simulation } from '../../../sim/index.ts'

const KEY = new Uint8Array(32).fill(7)
const SENDER = { name: 'x', instance: '00000000deadbeef', incarnation: 1 }
const ADDRESS = { host: '10.0.0.9', port: 7390 }

describe('A codec of datagrams', () => {
  it('reads what members say, if it has the key and the name of the cluster', async () => {
    const sim = new Simulation({ seed: 1, members: 3, options: () => ({ cluster: 'shop', keys: [KEY] }) })
    const tape = sim.stranger().record()
    await sim.run(1000)
    const outcomes = (options: DatagramOptions): ReadonlySet<string> => {
      const codec = new DatagramCodec(options)
      return new Set(tape.datagrams.map(({ bytes }) => codec.decode(bytes)).map((read) => (read.ok ? 'read' : read.reason)))
    }
    expect(outcomes({ cluster: 'shop', keys: [KEY] })).toEqual(new Set(['read']))
    expect(outcomes({ cluster: 'shop', keys: [KEY] })).toEqual(new Set(['read']))
    expect(outcomes({ cluster: 'shop' })).toEqual(new Set(['sealed']))
    expect(outcomes({ cluster: 'shop', keys: [new Uint8Array(32)] })).toEqual(new Set(['seal']))
    expect(outcomes({ keys: [KEY] })).toEqual(new Set(['cluster']))
  })

  it.each([[undefined], [[KEY]]])('writes claims of each state with what is usual, as members read them (keys %#)', (keys) => {
    const codec = new DatagramCodec({ keys })
    const updates = (['alive', 'suspect', 'failed', 'left'] as const).map((state) => ({ claim: { ...SENDER, name: state, address: ADDRESS, state } }))
    const bytes = codec.encode({ sender: SENDER, message: { kind: 'gossip' }, updates })
    const read = codec.decode(bytes)
    expect(read).toMatchObject({ ok: true, packet: { sender: SENDER, message: { kind: 'gossip' }, updates: updates.map(({ claim }) => ({ claim, refused: false })) } })
    expect(read.ok && read.packet.updates.map(({ accuser }) => accuser)).toEqual([undefined, 'x', undefined, undefined])
    // What was read can be written again.
    expect(read.ok && codec.decode(codec.encode(read.packet))).toEqual(read)
  })

  const gossip = { sender: SENDER, message: { kind: 'gossip' } }

  it.each<readonly [unknown, string]>([
    [undefined, 'the datagram has a problem:\n  it must be an object with sender, message, updates; got undefined'],
    [{ ...gossip, sender: { ...SENDER, instance: 'me' } }, 'the datagram has a problem:\n  sender.instance must be 16 hexadecimal digits; got "me"'],
    [{ ...gossip, message: { kind: 'gosip' } }, 'the datagram must be one that members read'],
    [{ ...gossip, message: { kind: 'ping' } }, 'the datagram must be one that members read'],
    [{ ...gossip, updates: [{ claim: { ...SENDER, state: 'alive' } }] }, 'the datagram must be one that members read'],
  ])('refuses to write what no member would read: %j', (datagram, message) => {
    expect(() => new DatagramCodec().encode(datagram as ForgedDatagram)).toThrow(expect.objectContaining({ code: 'SIMULATION_OPTIONS', message: expect.stringContaining(message) as unknown }))
  })

  it.each<readonly [unknown, string]>([
    [{ key: KEY }, 'key is not an option'],
    [{ keys: { key: KEY } }, 'keys must be an array of at most 4 keys; got object'],
    [{ keys: ['AAAA'] }, 'keys[0] must be 32 random bytes, or those as base64 or hex text; got a text of 4 characters (for a new key, run "openssl rand -base64 32"; if it is a path, pass the contents of the file)'],
    [{ cluster: 7 }, 'cluster must be a string; got 7'],
  ])('refuses options that are %j, and prints no key', (options, message) => {
    expect(() => new DatagramCodec(options as DatagramOptions)).toThrow(expect.objectContaining({ code: 'SIMULATION_OPTIONS', message: expect.stringContaining(message) as unknown }))
    expect(() => new DatagramCodec(options as DatagramOptions)).not.toThrow(/7,7/)
  })
})
