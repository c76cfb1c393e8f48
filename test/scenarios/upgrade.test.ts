/**
 * A running cluster is upgraded, one member at a time, to a version whose format has a higher minor version: its datagrams have more
 * elements, its updates longer tails, and it sends kinds that the older one does not know.
 */
import { describe, expect, it } from 'vitest'
import { VirtualProcess } from '../../sim/process/process.ts'
import { Cluster } from '../../src/api/cluster.ts'
import { DEFAULT_PORT } from '../../src/runtime/seeds.ts'
import type { Address } from '../../src/protocol/types.ts'
import type { BindOptions, Transport, TransportHandlers } from '../../src/runtime/surroundings.ts'
import { uint16At } from '../../src/wire/bytes.ts'
import { writeChecksum } from '../../src/wire/header.ts'
import { DATAGRAM_LIMIT, HEADER_BYTES } from '../../src/wire/limits.ts'
import { pack, valueEnd } from '../../src/wire/msgpack.ts'
import { Town } from '../cluster/virtual-clusters.ts'

const [MINOR_AT, KIND_AT, FLAGS_AT, CHECKSUM_AT] = [3, 4, 5, 24]
const NEW = Uint8Array.from(pack({ zone: 'b', since: 17 }))
const NEW_KIND = 99

/** What the newer version sends in place of a datagram, or as well. */
function newer(bytes: Uint8Array): readonly Uint8Array[] {
  const bodyEnd = valueEnd(bytes, HEADER_BYTES, bytes.length, 32)
  const body = longer(bytes.subarray(HEADER_BYTES, bodyEnd))
  const parts = [bytes.subarray(0, HEADER_BYTES), body]
  for (let at = bodyEnd; at < bytes.length;) {
    const tailAt = at + 4 + uint16At(bytes, at)
    const end = tailAt + uint16At(bytes, at + 2)
    const tail = end === tailAt ? Uint8Array.of(0x92, 0, ...NEW) : longer(bytes.subarray(tailAt, end))
    parts.push(bytes.subarray(at, at + 2), Uint8Array.of(0, tail.length), bytes.subarray(at + 4, tailAt), tail)
    at = end
  }
  const upgraded = stamped(Buffer.concat(parts), bytes[KIND_AT] as number)
  const unknown = stamped(Buffer.concat([bytes.subarray(0, HEADER_BYTES), body]), NEW_KIND)
  return upgraded.length > DATAGRAM_LIMIT ? [bytes] : [upgraded, unknown]
}

/** An array of up to 14 elements with one more. */
function longer(array: Uint8Array): Uint8Array {
  return Uint8Array.of((array[0] as number) + 1, ...array.subarray(1), ...NEW)
}

function stamped(datagram: Buffer, kind: number): Uint8Array {
  datagram[MINOR_AT] = 1
  datagram[KIND_AT] = kind
  datagram[FLAGS_AT] = 0x80
  datagram.fill(0, CHECKSUM_AT, HEADER_BYTES)
  writeChecksum(datagram)
  return datagram
}

class NewerProcess extends VirtualProcess {
  override async bind(options: BindOptions, handlers: TransportHandlers): Promise<Transport> {
    const transport = await super.bind(options, handlers)
    return {
      bound: transport.bound,
      send: (to: Address, bytes: Uint8Array) => newer(bytes).forEach((each) => transport.send(to, each)),
      sendConnected: (to, bytes, refused) => newer(bytes).forEach((each) => transport.sendConnected(to, each, refused)),
      whenDrained: (then) => transport.whenDrained(then),
      close: () => transport.close(),
    }
  }
}

describe('A cluster that is upgraded one member at a time', () => {
  it('is whole at each step, and hears what each member says, old or new', async () => {
    const town = new Town()
    const names = ['a', 'b', 'c', 'd', 'e']
    const running = new Map<string, Cluster>()
    const start = async (name: string, isNewer: boolean, life: number): Promise<void> => {
      const { network } = town.world
      const machine = network.named(name) ?? network.add(name)
      const process = new (isNewer ? NewerProcess : VirtualProcess)(town.world, machine, life)
      const seeds = names.filter((other) => other !== name)
      const cluster = new Cluster({ name, port: DEFAULT_PORT, cluster: 'test', seeds, metadata: { version: isNewer ? 2 : 1 } }, process)
      running.set(name, cluster)
      await town.settled(cluster.start())
    }
    const seen = (cluster: Cluster): readonly string[] => cluster.members().map(({ name, metadata }) => `${name} ${JSON.stringify(metadata)}`)

    for (const name of names) town.world.network.add(name)
    for (const [index, name] of names.entries()) await start(name, false, index + 1)
    await town.run(2000)
    for (const [index, name] of names.entries()) {
      await town.settled((running.get(name) as Cluster).leave())
      await start(name, true, index + 10)
      await town.run(2000)
      const versions = names.map((each, other) => `${each} {"version":${other <= index ? 2 : 1}}`)
      for (const cluster of running.values()) expect(seen(cluster)).toEqual(versions)
      const speaker = running.get(names[(index + 2) % names.length] as string) as Cluster
      const before = speaker.self.metadata
      await town.settled(speaker.setMetadata({ said: index }))
      await town.run(1000)
      for (const cluster of running.values()) expect(cluster.member(speaker.self.name)?.metadata).toEqual({ said: index })
      await town.settled(speaker.setMetadata(before))
      await town.run(1000)
    }
    // The only datagrams that are not read are those of the new kind.
    for (const cluster of running.values()) {
      const { kind, ...others } = cluster.stats().received.dropped
      expect([kind > 0, Object.values(others).reduce((sum, count) => sum + count, 0)]).toEqual([true, 0])
    }
  })
})
